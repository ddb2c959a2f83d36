using Baton.Core.Api;
using Baton.Core.Audit;
using Baton.Core.Cluster;
using Baton.Core.Replication;
using Baton.Node.Cluster;

namespace Baton.Node.Tests.Cluster;

public sealed class ClusterFeaturesTests
{
    private static readonly ClusterState Upgraded = Join(ClusterState.Empty("a"), "n1", isCurrent: true);
    private static readonly ClusterState Mixed = Join(Upgraded, "old", isCurrent: false);

    [Fact]
    public async Task A_check_sees_an_upgrade_and_an_older_node_that_the_cached_state_lacks()
    {
        Assert.Null(await CheckAsync(cached: Mixed, stored: Join(Mixed, "old", isCurrent: true)));
        Assert.Equal(ApiErrorCode.Conflict, (await CheckAsync(cached: Upgraded, stored: Mixed))?.Code);
    }

    [Fact]
    public async Task While_the_state_is_unreadable_a_cached_yes_stands_and_a_cached_no_is_retriable()
    {
        Assert.Null(await CheckAsync(cached: Upgraded, stored: null));
        Assert.Equal(ApiErrorCode.Unavailable, (await CheckAsync(cached: Mixed, stored: null))?.Code);
    }

    [Fact]
    public void The_join_response_gives_the_level_only_until_a_state_with_that_join_is_cached()
    {
        var cluster = new StoredState();
        var features = new ClusterFeatures(cluster);
        Assert.False(features.Supports(Feature.SplitBlocks));

        features.OnJoined(new JoinNodeResponse("n1", Incarnation: 2, []) { ServesConsumerProtocol = true });
        Assert.True(features.Supports(Feature.SplitBlocks));

        cluster.Known = Mixed;
        Assert.True(features.Supports(Feature.SplitBlocks));

        cluster.Known = Join(Mixed, "n1", isCurrent: true);
        Assert.False(features.Supports(Feature.SplitBlocks));
    }

    private static Task<ApiError?> CheckAsync(ClusterState cached, ClusterState? stored) =>
        new ClusterFeatures(new StoredState { Known = cached, Stored = stored }).CheckAsync(Feature.Users, default);

    private static ClusterState Join(ClusterState state, string nodeId, bool isCurrent) => ClusterMembership.Join(
        state, nodeId, new Uri($"http://{nodeId}"), null, null, knowsJournal: isCurrent, knowsConsumerProtocol: isCurrent).State;

    private sealed class StoredState : ICluster
    {
        public ClusterState? Known { get; set; }

        /// <summary>Null if it cannot be read.</summary>
        public ClusterState? Stored { get; init; }

        public Task<ClusterState> StateAsync(CancellationToken ct) =>
            Task.FromResult(Stored ?? throw new ControlPlaneException("no response", null));

        public Task<RouteView> RouteAsync(CancellationToken ct) => throw new NotSupportedException();

        public Task<HeartbeatResponse> BeatAsync(HeartbeatRequest beat, CancellationToken ct) => throw new NotSupportedException();

        public Task<IReadOnlyList<Assignment>> AssignmentsAsync(long incarnation, CancellationToken ct) =>
            throw new NotSupportedException();

        public Task<TopologyView> TopologyAsync(CancellationToken ct) => throw new NotSupportedException();

        public Task<ReplicateConfiguration?> ReplicateConfigurationAsync(CancellationToken ct) => throw new NotSupportedException();

        public Task AddToTimelineAsync(ChangeEntry entry, CancellationToken ct) => throw new NotSupportedException();
    }
}
