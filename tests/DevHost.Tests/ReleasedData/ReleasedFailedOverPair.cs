using Azure.Data.Tables;
using Baton.Core.Cluster;
using Baton.Core.Pairs.Roles;
using Baton.DevHost.Clusters;
using Baton.DevHost.Mirror;
using Baton.ReleasedData;
using Baton.Storage.Cluster;
using static Baton.ReleasedData.FailedOverPair;

namespace Baton.DevHost.Tests.ReleasedData;

/// <summary>Today's programs on the data of 8e89aab5: cluster b just after a failover, its secondary a, and their witness.</summary>
public sealed class ReleasedFailedOverPair() : ReleasedPair("8e89aab5", FirstPort + 5)
{
    private LocalWitness? _witness;

    public RawMember Member => Fact<RawMember>(MemberFact);

    public SentBatch ProducerOfDrafts => Fact<SentBatch>(ProducerOfDraftsFact);

    public long SuccessorEpoch => Fact<long>(SuccessorEpochFact);

    /// <summary>The cluster state of b, read before any program could rewrite it.</summary>
    public ClusterState StoredStateOfB { get; private set; } = null!;

    /// <summary>The role of a, read at the same time.</summary>
    public PairRole? StoredRoleOfA { get; private set; }

    /// <summary>The cluster has all that b had. Tests begin the values that they add with "new".</summary>
    public async Task AssertRecordsAsync(LocalCluster cluster)
    {
        foreach (var partition in FailedOverPair.Partitions)
        {
            var read = await KafkaPair.ReadAsync(cluster, partition);
            Assert.Equal(Recorded(B, partition), read.Where(r => !r.Value!.StartsWith("new", StringComparison.Ordinal)));
        }
    }

    /// <summary>A new producer without idempotence writes once, and each stored idempotent one continues.</summary>
    public async Task AssertProducersContinueAsync(LocalCluster cluster)
    {
        var offset = await ProducePlainAsync(cluster, "new, plain");
        Assert.Equal(offset, Assert.Single(await KafkaPair.ReadAsync(cluster, Orders), r => r.Value == "new, plain").Offset);

        var producers = Fact<List<SentBatch>>(ProducersFact);
        Assert.NotEmpty(producers);
        foreach (var last in producers)
        {
            await ProducerAssert.ContinuesAsync(cluster, last);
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
        var states = new TableClient(machine.StorageConnectionString("b"), TableNames.ClusterState);
        StoredStateOfB = (await ClusterStateRow.ReadAsync(states, "b", default)).State;
        var roles = new TableClient(machine.StorageConnectionString("a"), TableNames.ReplicateConfig);
        StoredRoleOfA = (await StandingRow.ReadAsync(roles, "a", default)).Role;

        // The witness comes last, so that a cannot promote itself while b is still starting.
        var clusters = await StartPairAsync(machine, nodesOfB: 2);
        _witness = await StartWitnessAsync(Folder);
        await Mirroring.ProtectedAsync(clusters[1], clusters[0], default);
        return clusters;
    }
}
