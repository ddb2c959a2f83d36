using System.Text;
using Baton.Core.Log.Producers;
using Baton.Simulation.Tests.Clusters;
using Baton.Simulation.Tests.DataPath;
using Baton.Simulation.Tests.Transactions;

namespace Baton.Simulation.Tests.Clients;

/// <summary>An idempotent producer with up to five batches in flight. It sends again from the first unacknowledged one.</summary>
internal sealed class PipelinedProducer(World world, Flow flow)
{
    private readonly Connection _connection = new(world);
    private readonly long _id = world.NewId();
    private readonly List<Produced?> _responses = [];

    public async Task RunAsync()
    {
        for (; !world.IsCalm; await world.Actor.Sleep(1, 150))
        {
            _responses.AddRange(new Produced?[world.Scheduler.Random.Next(2, 6)]);
            await _connection.RetryAsync(SendWindowAsync);
        }

        // A promotion with loss gives a batch that is sent again a second place.
        foreach (var (earlier, later) in _responses.Zip(_responses.Skip(1)))
        {
            var isInOrder = earlier!.LastLsn < later!.LastLsn || earlier.ClusterEpoch != later.ClusterEpoch;
            world.Check(Invariant.BatchesKeepTheirOrder, isInOrder, () => $"the batch at {later.LastLsn} overtook {earlier.LastLsn}");
        }
    }

    private async Task<Produced?> SendWindowAsync(Region region)
    {
        var first = _responses.IndexOf(null);
        var sends = Enumerable.Range(first, _responses.Count - first).Select(sequence => SendAsync(region, sequence, sequence > first));
        await Task.WhenAll(sends);
        return _responses.Contains(null) ? null : _responses[^1];
    }

    private async Task SendAsync(Region region, int sequence, bool isPipelined)
    {
        var payload = flow.Payload([], sequence);
        var batch = new KafkaBatch(Encoding.UTF8.GetBytes(payload), 1, new(_id, 0, sequence)) { IsPipelined = isPipelined };
        if (world.Fault == PlantedFault.PipelineIsReordered)
        {
            await _connection.Gateway.Sleep(0, 2);
        }

        if (await new ProduceClient(world, _connection.Gateway, region, flow.Partition).SendAsync(batch) is { } produced)
        {
            world.Check(Invariant.NoErrorWithoutLoss, produced.Error is null, () => $"{payload}: {produced.Error!.Detail}");
            world.Rules.Acknowledged.Add((payload, produced.ClusterEpoch));
            _responses[sequence] = produced;
        }
    }
}
