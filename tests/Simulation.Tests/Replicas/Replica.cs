using Baton.Core.Api;
using Baton.Core.Cluster;
using Baton.Core.Recovery;
using Baton.Simulation.Tests.Clusters;

namespace Baton.Simulation.Tests.Replicas;

/// <summary>A node's replica of <see cref="Recovery.Log"/>. It holds the marks of records, and counts records, not LSNs.</summary>
internal sealed class Replica(World world, Node node)
{
    private Assignment? _assignment;
    private FollowState _state = FollowState.Disconnected;

    public List<RecordMark> Disk { get; private set; } = [];

    /// <summary>The latest step of a recovery session that it has accepted.</summary>
    public long Step { get; set; }

    public ReplicaPosition Position => new(Disk.Count, Disk.LastOrDefault());

    public IEnumerable<HeartbeatChannel> Accounts =>
        _assignment is { } a ? [new HeartbeatChannel(a.Channel, a.Term, Assignments.Replica, Disk.Count, Disk.Count, State: _state)] : [];

    /// <summary>How many records of the replicated channel are durable at this leader.</summary>
    public static int CountOf(LedChannel led) =>
        led.Ledger == led.Node.Region.Recovery.Log ? led.Ledger.Entries.Count(e => e.Lsn <= led.DurableLsn) : 0;

    /// <summary>Takes over the disk of the node's last process. Its tail may be lost, or may come from another log.</summary>
    public void Inherit(Replica before)
    {
        var damaged = world.Scheduler.Chance(40) ? 0 : world.Scheduler.Random.Next(before.Disk.Count + 1);
        var foreign = Enumerable.Repeat(new RecordMark(1, -1), world.Scheduler.Chance(50) ? damaged : 0);
        Disk = [.. before.Disk.SkipLast(damaged), .. foreign];
    }

    public void Follow(Assignment? assignment)
    {
        _assignment = assignment;
        if (assignment is not null)
        {
            world.Scheduler.Start(FetchAsync());
        }
    }

    public void CopyThrough(long count)
    {
        while (Disk.Count < count)
        {
            Disk.Add(node.Region.Recovery.MarkAt(Disk.Count + 1)!);
        }
    }

    private async Task FetchAsync()
    {
        var recovery = node.Region.Recovery;
        var history = await recovery.ReadHistoryAsync(node.Actor, term: null);
        _state = history is null ? FollowState.Disconnected
            : Position.SharesLineage(recovery.MarkAt(Disk.Count)) ? FollowState.Following
            : FollowState.Diverged;
        if (_state == FollowState.Following)
        {
            CopyThrough(Math.Min(history!.CommittedLsn, Disk.Count + world.Scheduler.Random.Next(1, 20)));
        }
    }
}
