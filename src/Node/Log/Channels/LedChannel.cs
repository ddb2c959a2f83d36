using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Configuration;
using Baton.Node.Log.Channels.Opening;
using Baton.Node.Log.Partitions;
using Baton.Node.Log.PChannels;
using Baton.Node.Metadata;
using Baton.Node.Pairs.Protection;
using Baton.Node.Recovery.Feed;
using Baton.Storage.Wal.Journals;

namespace Baton.Node.Log.Channels;

/// <summary>
/// A channel that this node leads: a <see cref="ChannelLog"/> and what is on top of it. <c>__metadata</c> has a <see cref="MetadataLog"/>.
/// Every other channel has a <see cref="Partitions.Partition"/> and a <see cref="PChannels.PChannel"/>, because a node may open it before
/// it knows its topic. This class only puts them together, starts and stops them.
/// </summary>
internal sealed class LedChannel : IAsyncDisposable
{
    private readonly ChannelDependencies _dependencies;
    private readonly ExpiryWatch? _expiry;

    /// <exception cref="InvalidDataException">The log has a record of a later term.</exception>
    public LedChannel(ChannelRecovery recovery, JournalledWriter storage, ChannelDependencies dependencies)
    {
        var (role, time) = (dependencies.Role, dependencies.Time);
        _dependencies = dependencies;
        Log = new ChannelLog(recovery.Machine, recovery.LastRecord.Term, recovery.Index, storage, dependencies.Log);
        Mirror = new ChannelMirror(Log, recovery.Pending, role, dependencies.Peers, time);
        Replicas = new LeaderFeed(Log, recovery.LastRecord, dependencies.Policies, time);
        History = new LeaderHistory(Log, Replicas, dependencies.Store);
        List<IChannelObserver> observers = [new ChannelTelemetry(Name, Term, dependencies), Mirror, Replicas];
        if (recovery.Metadata is { } state)
        {
            Metadata = new MetadataLog(Log, Mirror, Replicas, new(Mirror.Secondaries, role, time), state, dependencies.Metadata);
            observers.Insert(0, Metadata);
        }
        else
        {
            var writes = new WritePolicy(Log, Mirror, role, dependencies.Admission, dependencies.Imports, dependencies.Logger);
            var ackFlushTimeout = TimeSpan.FromMilliseconds(dependencies.Settings.AckFlushTimeoutMs);
            Partition = new Partition(Log, Mirror, writes, (recovery.Ends, recovery.Aborts), WriteSnapshotAsync, dependencies.Cleanup);
            PChannel = new PChannel(Partition, recovery.Sizes, dependencies.StartAcks(Name), ackFlushTimeout, time);
            _expiry = new ExpiryWatch(new TransactionExpiry(Partition, role).RunAsync, time);

            // Before the mirror, which lifts a promotion's cut: by then the readers must know the transactions that the gap reopens.
            observers.InsertRange(0, [.. PChannel.Observers, _expiry, .. Partition.Observers]);
        }

        Snapshots = new ChannelSnapshots(this, dependencies);
        Log.Start([.. observers, Snapshots], Replicas);
    }

    public string Name => Log.Name;

    /// <inheritdoc cref="ChannelLog.Term"/>
    public long Term => Log.Term;

    public ChannelLog Log { get; }

    /// <summary>Its role in mirroring.</summary>
    public ChannelMirror Mirror { get; }

    /// <summary>The replicas that follow it.</summary>
    public LeaderFeed Replicas { get; }

    /// <summary>What replicas and recovery sessions read of its log.</summary>
    public LeaderHistory History { get; }

    public ChannelSnapshots Snapshots { get; }

    /// <summary>Null for <c>__metadata</c>.</summary>
    public Partition? Partition { get; }

    /// <summary>Null for <c>__metadata</c>.</summary>
    public PChannel? PChannel { get; }

    /// <summary>Null unless it is <c>__metadata</c>.</summary>
    public MetadataLog? Metadata { get; }

    /// <summary>The status of a channel that this node does not lead.</summary>
    public static ChannelStatus NotLed(string channel) => new(channel, "none", 0, 0, 0, ClusterRole.Standalone, null, [], 0);

    /// <summary>Starts what the previous leader has left: pending acks, open transactions, and a snapshot after a long replay.</summary>
    public void Resume(ChannelRecovery recovery)
    {
        foreach (var ack in recovery.Owed)
        {
            PChannel?.Acks.Add(ack);
        }

        Snapshots.Begin(recovery);
        if (Log.Machine.TimeToExpiry(Log.Now) is not null || Log.Machine.OpenKafkaTransactions.Count > 0)
        {
            _expiry?.Begun();
        }
    }

    /// <summary>The channel's heartbeat entry. It avoids the log's lock, which a configuration change holds during its write.</summary>
    public HeartbeatChannel Heartbeat()
    {
        var heartbeat = new HeartbeatChannel(Name, Term, Assignments.Leader, Log.LastDurableLsn, Log.ConfirmedLsn);
        return PChannel?.AddTo(heartbeat) ?? heartbeat;
    }

    /// <summary>It waits only for the log's lock, so an operator gets it while storage is slow.</summary>
    public Task<ChannelStatus> StatusAsync(Func<ChannelStatus>? ifEnded = null) => Log.LockedAsync(ReadStatus, ifEnded);

    /// <summary>Stops serving, lets the requests in flight get their responses, and releases the log.</summary>
    public async ValueTask DisposeAsync()
    {
        Log.Close();
        if (PChannel is not null)
        {
            await PChannel.Cdc.DisposeAsync();
        }

        await Snapshots.DisposeAsync();
        if (_expiry is not null)
        {
            await _expiry.DisposeAsync();
        }

        await Log.DisposeAsync();
        if (PChannel is not null)
        {
            await PChannel.Acks.DisposeAsync();
        }
    }

    private ChannelStatus ReadStatus()
    {
        var (machine, durableLsn) = (Log.Machine, Log.LastDurableLsn);

        // The machine is ahead of storage: what it confirms may not be durable yet.
        var confirmedLsn = durableLsn == machine.LastLsn ? machine.LastConfirmedLsn : Log.ConfirmedLsn;
        return new ChannelStatus(
            Name, Assignments.Leader, Term, durableLsn, machine.LastTimeTick, machine.Role, machine.Checkpoint,
            [.. machine.OpenTransactions.Select(t => t.TxnId)], confirmedLsn, Replicas.Status())
        {
            IsUnused = machine.IsUnused ? true : null,
        };
    }

    private async Task WriteSnapshotAsync(CancellationToken ct)
    {
        using var slot = await _dependencies.SnapshotTurns.TakeAsync(ct);
        await Snapshots.WriteAsync(ct);
    }
}
