using System.Text;
using Baton.Core.Pairs.Status;
using Baton.DevHost.Clusters;
using Baton.DevHost.Mirror;
using Baton.DevHost.Tests.Mirror;
using Baton.ReleasedData;
using Confluent.Kafka;
using static Baton.ReleasedData.PairWithWitness;

namespace Baton.DevHost.Tests.ReleasedData;

/// <summary>Today's programs on the data of 799176bb: the promoted cluster b, its secondary a, and their witness.</summary>
public sealed class ReleasedPairWithWitness() : ReleasedPair("799176bb", FirstPort + 5)
{
    private LocalWitness? _witness;

    /// <summary>What a reported before b was started, and so from its own storage.</summary>
    public MirrorStatus? StatusOfAWithoutB { get; private set; }

    public RawMember Member => Fact<RawMember>(MemberFact);

    public IReadOnlyList<RawProducer> Producers => Fact<List<RawProducer>>(ProducersFact);

    public IReadOnlyList<long> UnknownProducerIds => Fact<List<long>>(UnknownProducersFact);

    /// <summary>The cluster has all that b had. Tests begin the values that they add with "new".</summary>
    public async Task AssertRecordsAsync(LocalCluster cluster)
    {
        foreach (var partition in PairWithWitness.Partitions)
        {
            var read = await KafkaPair.ReadAsync(cluster, partition, IsolationLevel.ReadCommitted);
            Assert.Equal(Recorded(B, partition), read.Where(r => !r.Value!.StartsWith("new", StringComparison.Ordinal)));
        }

        var large = Assert.Single(new Clients($"{cluster.Kafka}").ReadAll(Large.Topic, configure: c => c.CheckCrcs = true));
        Assert.Equal(new string('x', LargeBytes), Encoding.UTF8.GetString(large.Message.Value!));
    }

    /// <summary>Each producer's last batch keeps its offset when it is sent again, and its next one is appended.</summary>
    public async Task AssertProducersContinueAsync(LocalCluster cluster)
    {
        Assert.NotEmpty(Producers);
        foreach (var producer in Producers)
        {
            Assert.Equal(producer, await producer.SendAgainAsync(cluster));
            var next = await producer.SendNextAsync(cluster, $"new, after {producer.Value}");
            Assert.Equal(next, await next.SendAgainAsync(cluster));

            var read = await KafkaPair.ReadAsync(cluster, Orders);
            Assert.Equal(producer.Offset, Assert.Single(read, r => r.Value == producer.Value).Offset);
            Assert.Equal(next.Offset, Assert.Single(read, r => r.Value == next.Value).Offset);
        }
    }

    public override async ValueTask DisposeAsync()
    {
        if (_witness is not null)
        {
            await _witness.DisposeAsync();
        }

        await base.DisposeAsync();
    }

    protected override async Task<LocalCluster[]> StartAsync(LocalMachine machine)
    {
        _witness = await StartWitnessAsync(Folder);
        var a = await StartAAsync(machine);
        await MirrorClient.UntilAsync("a reports its status", async () => (StatusOfAWithoutB = await a.MirrorAsync()).Cut is not null);
        return [a, await StartBAsync(machine)];
    }
}
