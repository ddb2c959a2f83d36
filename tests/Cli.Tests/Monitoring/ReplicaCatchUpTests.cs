extern alias cli;

using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Configuration;
using cli::Baton.Cli.Monitoring.Status;
using Microsoft.Extensions.Time.Testing;

namespace Baton.Cli.Tests.Monitoring;

/// <summary>Which replicas <c>status</c> waits for.</summary>
public sealed class ReplicaCatchUpTests
{
    [Theory]
    [InlineData(null, 0, true)]
    [InlineData(FollowState.CatchingUp, 5, true)]
    [InlineData(FollowState.Disconnected, 5, false)]
    [InlineData(FollowState.Diverged, 5, false)]
    public void A_replica_that_is_catching_up_is_waited_for_and_one_that_fell_out_of_sync_is_not(
        FollowState? following, long flushedLsn, bool waits)
    {
        var topology = TopologyWith(new("n2", ReplicaMode.Sync, default, flushedLsn, following));

        Assert.Equal(waits ? ["ch"] : [], new ReplicaCatchUp().Observe(topology));
    }

    [Fact]
    public void A_new_replica_that_stays_behind_is_no_longer_waited_for()
    {
        var (time, replicas) = (new FakeTimeProvider(), new ReplicaCatchUp());
        using var terminal = new Terminal(time: time);
        var topology = TopologyWith(new("n2", ReplicaMode.Sync, ReplicaProgress.CatchingUp, 0, FollowState.Following));
        Assert.Equal(["ch"], replicas.Observe(topology));

        time.Advance(ServiceStatus.SettleTime);

        Assert.Empty(replicas.Observe(topology));
    }

    private static TopologyView TopologyWith(ReplicaView replica) =>
        new("a", 1, ClusterRole.Standalone, [], [new("ch", "n1", 1, [replica], ChannelAvailability.Online)]);
}
