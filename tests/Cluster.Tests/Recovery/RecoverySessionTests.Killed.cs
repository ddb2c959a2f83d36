using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Recovery;

namespace Baton.Cluster.Tests.Recovery;

/// <content>Sessions whose node, leader or control plane is killed while they run.</content>
public sealed partial class RecoverySessionTests
{
    private static readonly TimeSpan PhaseInterval = TimeSpan.FromMilliseconds(10);

    public static TheoryData<int> Seeds => [.. Enumerable.Range(1, 12)];

    // The control plane learns of a node's death by the next step of the session or by the node's join, whichever comes first.
    [Theory]
    [InlineData(true, "^session_invalidated: epoch_advanced_to_")]
    [ExtraData(false, "^(session_invalidated: endpoint_changed|catchup_progress_failed|completion_rejected)")]
    public Task A_catch_up_whose_leader_or_node_dies_ends_and_another_session_follows(bool ofLeader, string ending) =>
        RunAsync(async channel =>
        {
            // A session may complete before the kill can affect it.
            RecoveryEvent? ended = null;
            for (var attempt = 0; attempt < 10 && ended is null or { Event: "completed" }; attempt++)
            {
                ended = await KillDuringCatchUpAsync(channel, ofLeader);
            }

            Assert.Matches(ending, $"{ended?.Event}: {ended?.Detail}");
        });

    [Theory, Tier(Tier.Nightly)]
    [MemberData(nameof(Seeds))]
    public Task A_session_whose_control_plane_and_nodes_are_killed_at_any_moment_ends_with_whole_replicas(int seed) =>
        TestCluster.RunAsync(Plan with { Seed = seed }, async cluster =>
        {
            var (channel, random) = (await ReplicatedChannel.CreateAsync(cluster, "a-ch0", copies: 3), cluster.Random);
            await channel.UntilFollowedAsync(await channel.WriteAsync(10));
            var (leader, node) = (await channel.LeaderAsync(), (await channel.ReplicasAsync())[random.Next(2)]);
            var before = await channel.LastSessionAsync(node);
            node.KillForNow();
            await channel.AddForeignRecordsAsync(node, random.Next(1, 2_000));
            var last = await channel.WriteAsync(random.Next(1, 4_000));
            var crash = cluster.CrashControlPlaneAsync(cluster.A, nth: seed, takesEffect: random.Next(2) == 0);
            node.Start();
            SessionPhase[] phases = [SessionPhase.Init, SessionPhase.Connecting, SessionPhase.Handshake, SessionPhase.Catchup];
            await Task.WhenAll(
                random.Next(5) > 0 ? KillAtAsync(node, phases[random.Next(phases.Length)]) : Task.CompletedTask,
                random.Next(4) == 0 ? KillAtAsync(leader, SessionPhase.Connecting) : Task.CompletedTask,
                crash);

            await channel.EndedAfterAsync(before, node);
            await channel.UntilFollowedAsync(await channel.WriteAsync(1));
            await channel.UntilInSyncAsync();
            await AssertReplicasAsync(channel, last);

            async Task KillAtAsync(Server victim, SessionPhase phase)
            {
                await UntilPhaseAsync(channel, node, before, phase);
                victim.KillForNow();
                await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
                victim.Start();
            }
        });

    /// <summary>Returns how the session ended; null if that was before the kill.</summary>
    private static async Task<RecoveryEvent?> KillDuringCatchUpAsync(ReplicatedChannel channel, bool ofLeader)
    {
        await channel.UntilFollowedAsync(await channel.WriteAsync(10));
        var (leader, node) = (await channel.LeaderAsync(), (await channel.ReplicasAsync())[0]);
        var before = await channel.LastSessionAsync(node);
        node.KillForNow();
        await channel.AddForeignRecordsAsync(node, 30);
        var last = await channel.WriteAsync(5_000);
        node.Start();
        var session = await UntilPhaseAsync(channel, node, before, SessionPhase.Catchup);

        var victim = ofLeader ? leader : node;
        victim.KillForNow();
        await channel.Region.StartNodeAsync(victim);

        await channel.UntilInSyncAsync();
        await AssertReplicasAsync(channel, last);
        return (await channel.EndedAfterAsync(before, node)).Find(e => e.SessionId == session?.Id && e.EndsSession);
    }

    private static async Task AssertReplicasAsync(ReplicatedChannel channel, long through)
    {
        foreach (var replica in await channel.ReplicasAsync())
        {
            await channel.AssertCopyAsync(replica, through);
        }
    }

    /// <summary>Waits until a session after <paramref name="before"/> has reached that phase. Returns null if it has ended.</summary>
    private static async Task<RecoverySession?> UntilPhaseAsync(ReplicatedChannel channel, Server node, long before, SessionPhase phase)
    {
        RecoverySession? session = null;
        await channel.Cluster.EventuallyAsync($"a session of {node} reaches {phase}", HasReachedAsync, PhaseInterval);
        return session;

        async Task<bool> HasReachedAsync()
        {
            var latest = (await channel.RecoveriesAsync()).Find(r => r.ReplicaId == node.Host)?.Session;
            session = latest is { IsActive: true } && latest.Id > before ? latest : null;
            return session is null
                ? (await channel.EventsAsync(node)).Exists(e => e.SessionId > before && e.EndsSession)
                : session.Phase >= phase;
        }
    }
}
