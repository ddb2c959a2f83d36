using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Monitoring.Audit;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime.Errors;
using Baton.Node.Cluster;
using Microsoft.Extensions.Logging.Abstractions;

namespace Baton.Node.Tests.Metadata;

public sealed class MetadataLeaderTests
{
    [Theory]
    [InlineData(2, 0)]
    [InlineData(1, 2)]
    public async Task The_route_is_polled_until_the_missed_leader_responds_at_its_term(long respondsAt, int polls)
    {
        var cluster = new CountedRoutes();
        var leader = new MetadataLeader(cluster, TestMachine.Time, NullLogger<MetadataLeader>.Instance);
        var known = new LeaderHint("node-2", new Uri("http://node-2.invalid"), Term: 2);
        leader.Hear(known);

        leader.Missed(known);
        leader.Responded(known with { Term = respondsAt });
        await TestMachine.AdvanceAsync(TimeSpan.FromMilliseconds(500));

        Assert.Equal(polls, cluster.Reads);
    }

    private sealed class CountedRoutes : ICluster
    {
        public int Reads { get; private set; }

        public ClusterState? Known => null;

        public Task<RouteView> RouteAsync(CancellationToken ct) => throw new NotSupportedException();

        public Task<HeartbeatResponse> BeatAsync(HeartbeatRequest beat, CancellationToken ct) => throw new NotSupportedException();

        public Task<IReadOnlyList<Assignment>> AssignmentsAsync(long incarnation, CancellationToken ct) =>
            throw new NotSupportedException();

        public Task<ClusterState> StateAsync(CancellationToken ct) => Task.FromResult(ClusterState.Empty("a") with { Version = ++Reads });

        public Task<TopologyView> TopologyAsync(CancellationToken ct) => throw new NotSupportedException();

        public Task<ReplicateConfiguration?> ReplicateConfigurationAsync(CancellationToken ct) => throw new NotSupportedException();

        public Task AddToTimelineAsync(ChangeEntry entry, CancellationToken ct) => throw new NotSupportedException();
    }
}
