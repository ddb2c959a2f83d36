using System.Text;
using Baton.Core.Log.Producers;

namespace Baton.Simulation.Tests.Clients;

/// <summary>A producer of one flow, without transactions. It retries a batch until that is acknowledged.</summary>
internal sealed class IdempotentProducer(World world, Connection connection, Flow flow)
{
    private readonly long _id = world.NewId();
    private int _sequence;

    public async Task SendAsync(IEnumerable<string> items)
    {
        var payload = flow.Payload(items, world.NewId());
        var batch = new KafkaBatch(Encoding.UTF8.GetBytes(payload), world.Workload.NextBatchSize(), new(_id, 0, _sequence));
        _sequence += batch.Count;
        var produced = await connection.RetryAsync(region => connection.ProduceAsync(region, flow.Partition, () => batch, sentIn: null));
        if (produced is not null)
        {
            world.Check(Invariant.NoErrorWithoutLoss, produced.Error is null, () => $"{payload}: {produced.Error!.Detail}");
            world.Rules.Acknowledged.Add((payload, produced.ClusterEpoch));
        }
    }
}
