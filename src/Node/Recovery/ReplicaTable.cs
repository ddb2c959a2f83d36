using System.Collections.Concurrent;
using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Recovery;
using Baton.Node.Cluster;
using Baton.Node.Log.Channels;
using Baton.Storage.Replicas;

namespace Baton.Node.Recovery;

/// <summary>
/// The channels that this node follows. A follower that has stopped stays here, closed, until its channel is deleted: its log has one
/// owner at a time, however fast assignments change.
/// </summary>
internal sealed class ReplicaTable(FollowerLoops loops, ChannelTable channels, ICluster cluster) : IDisposable
{
    private readonly ConcurrentDictionary<string, Follower> _followers = new(StringComparer.Ordinal);

    // Keeps a replica from being assigned while it is deleted.
    private readonly Lock _assigning = new();

    /// <summary>The records of all replicas.</summary>
    public ReplicaStore Store => loops.Store;

    /// <inheritdoc cref="FollowerLoops.Messages"/>
    public long Messages => loops.Messages;

    /// <inheritdoc cref="Follower.VerifiedTerm"/>
    public long? VerifiedTerm(string channel) => _followers.GetValueOrDefault(channel)?.VerifiedTerm;

    /// <summary>The channel, if this node follows it.</summary>
    public Follower? Find(string channel) => _followers.TryGetValue(channel, out var follower) && follower.Assigned ? follower : null;

    /// <summary>Everything followed now, in order.</summary>
    public IReadOnlyList<Follower> Followed() => [.. _followers.Values.Where(f => f.Assigned).OrderBy(f => f.Channel, StringComparer.Ordinal)];

    /// <summary>Begins to follow, behind the caller's back, what the assignments say that this node should, and stops what they no longer say. Waits for nothing.</summary>
    /// <param name="assignments">What this node should own now.</param>
    /// <param name="clientsWaitElsewhere">Whether another node has reported that.</param>
    public void Follow(IReadOnlyList<Assignment> assignments, bool clientsWaitElsewhere = false)
    {
        // A led channel may become a replica, and a new node gets its part of the cluster's replicas in steps.
        Store.ExpectedLogs = Math.Max(assignments.Count(a => !MetadataChannel.Is(a.Channel)), ReplicasPerNode());
        var assigned = new HashSet<string>(StringComparer.Ordinal);
        var left = new RecoveryPace(channels.ClientsWait || clientsWaitElsewhere).AssignmentsPerHeartbeat;
        foreach (var assignment in assignments.Where(a => string.Equals(a.Role, Assignments.Replica, StringComparison.Ordinal)))
        {
            assigned.Add(assignment.Channel);
            lock (_assigning)
            {
                if (_followers.GetOrAdd(assignment.Channel, channel => new Follower(channel, loops)).Assign(assignment) && --left == 0)
                {
                    return;
                }
            }
        }

        foreach (var follower in _followers.Values.Where(f => !assigned.Contains(f.Channel)))
        {
            if (follower.Assign(null) && --left == 0)
            {
                return;
            }
        }
    }

    /// <summary>
    /// Releases the stopped followers of deleted channels. <c>UnwantedCopies</c> deletes their files. The caller is also the only
    /// caller of <see cref="Follow"/>, so a released follower gets no assignment.
    /// </summary>
    public void ForgetDeleted(ClusterState state)
    {
        foreach (var (channel, follower) in _followers)
        {
            if (!state.Channels.ContainsKey(channel) && follower.IsStopped)
            {
                // Not disposed: a request may still wait for its lock, and it holds no timer or handle.
                _followers.TryRemove(channel, out _);
            }
        }
    }

    /// <summary>What a heartbeat says of each channel followed, but for those led meanwhile. Waits for nothing.</summary>
    public IReadOnlyList<HeartbeatChannel> Heartbeats() => [.. Followed().Where(f => channels.Find(f.Channel) is null).Select(f => f.Heartbeat())];

    /// <summary>The channels in the store that this node neither follows nor leads.</summary>
    public IReadOnlyList<string> Left() =>
        [.. Store.Logs.Select(log => log.Channel).Where(c => Find(c) is null && channels.Find(c) is null)];

    /// <summary>Deletes a replica. False if this node follows the channel.</summary>
    public bool TryDelete(string channel)
    {
        lock (_assigning)
        {
            var isUnused = _followers.GetValueOrDefault(channel) is null or { IsStopped: true };
            if (isUnused)
            {
                Store.Delete(channel);
            }

            return isUnused;
        }
    }

    /// <summary>Stops following everything, and keeps what is on the disk.</summary>
    public Task CloseAllAsync() => Task.WhenAll(_followers.Values.Select(f => f.CloseAsync()));

    public void Dispose()
    {
        foreach (var follower in _followers.Values)
        {
            follower.Dispose();
        }
    }

    private int ReplicasPerNode() => cluster.Known is { } state
        ? state.Channels.Values.Sum(c => c.Replicas.Count) / Math.Max(1, state.Nodes.Values.Count(n => n.IsCandidate))
        : 0;
}
