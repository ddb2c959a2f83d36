using Baton.Core.Cluster;
using Baton.Node.Broadcasts;
using Baton.Node.Leadership;
using Baton.Node.Metadata;
using Baton.Node.Mirror;
using Baton.Node.Repair;
using Baton.Node.Replication;
using Baton.Node.Retention;
using Baton.Node.Settings;
using Baton.Node.Status;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Journals;
using Microsoft.Extensions.Options;

namespace Baton.Node.Channels;

/// <summary>Takes a channel over: fences its log at the new term, recovers its state from the newest snapshot and the records behind it, and owes again every ack that may not have been taken.</summary>
internal sealed partial class ChannelOpener(
    WalStore store,
    ControlPlaneClient controlPlane,
    AckTurns ackTurns,
    LeaderHints hints,
    HeardStanding heard,
    MirrorRole mirror,
    IPeerRoles peers,
    TopicPolicies policies,
    CleanupLimits cleanup,
    NodeMetrics metrics,
    SnapshotTurns snapshotTurns,
    MetadataCopy metadataCopy,
    NodeJournal journal,
    OpeningHolds holds,
    IOptions<NodeSettings> node,
    IOptions<ClusterSettings> cluster,
    TimeProvider time,
    Random random,
    ILogger<LedChannel> log)
{
    private readonly ChannelSurroundings _around = new(
        time,
        metrics,
        hints,
        heard,
        mirror,
        peers,
        policies,
        cleanup,
        TimeSpan.FromMilliseconds(node.Value.AckFlushTimeoutMs),
        node.Value.SnapshotEveryRecords,
        snapshotTurns,
        log);

    /// <summary>Every node knows the journal, so channels enter it when they are next opened. None ever leaves it.</summary>
    public bool UsesJournal { get; set; }

    /// <summary>The join in flight. A command to open can overtake its response, which says where channels are opened.</summary>
    public Task Joining { get; set; } = Task.CompletedTask;

    /// <summary>What a request gets that came to the wrong node.</summary>
    public Core.Api.ApiException NotLeader(string channel) => _around.NotLeader(channel);

    /// <summary>Drops what is kept about a deleted channel.</summary>
    public void Forget(string channel) => store.ReadFailures.Forget(channel);

    /// <summary>The channel, led by this node.</summary>
    /// <exception cref="WalTermRefusedException">The log has seen this term or a higher one.</exception>
    /// <exception cref="WalDamagedException">The log cannot be read.</exception>
    /// <exception cref="InvalidDataException">The log holds what the rules cannot follow.</exception>
    public async Task<LedChannel> OpenAsync(string channel, long term, CancellationToken withdrawn)
    {
        await Joining;
        await holds.PassAsync(channel, term, withdrawn);

        // It may have been repaired since, here or by another node.
        store.ReadFailures.Forget(channel);
        var started = time.GetTimestamp();
        var recovery = new ChannelRecovery(cluster.Value.Id, channel, log) { OpenedAt = time.GetUtcNow() };
        var replay = recovery.Replay with { Resume = recovery.Metadata is null ? null : held => recovery.Resume(metadataCopy, held) };
        var writer = await ClaimAsync(channel, term, replay, withdrawn);
        var machine = recovery.Machine;
        recovery.Sizes.Keep([.. machine.OpenTransactions.Select(t => t.TxnId)]);
        var acks = new BroadcastAcks(channel, controlPlane, ackTurns, time, random, log);
        var metadata = recovery.Metadata is { } state ? new LedMetadata(state, metadataCopy) : null;
        var led = new LedChannel(recovery, writer, store, acks, _around, metadata);

        // Before the start: this creates the channel's counters, and an expired transaction is aborted at once.
        metrics.Opened(channel, recovery.Records, time.GetElapsedTime(started));
        led.Start(recovery);
        LogOpened(log, channel, term, machine.LastLsn, recovery.SnapshotLsn, recovery.Records, machine.Role, machine.OpenTransactions.Count, recovery.Owed.Count, (long)time.GetElapsedTime(started).TotalMilliseconds);
        return led;
    }

    private async Task<IWalWriter> ClaimAsync(string channel, long term, WalReplay replay, CancellationToken withdrawn)
    {
        try
        {
            return await TryOpenOwnLogAsync(channel, term, replay) ?? await journal.OpenAsync(channel, term, replay, withdrawn);
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            metrics.OpenFailed(refused: e is WalTermRefusedException);
            throw;
        }
    }

    /// <summary>Null where the channel belongs in the journal. The metadata never does, because all nodes read it.</summary>
    private async Task<IWalWriter?> TryOpenOwnLogAsync(string channel, long term, WalReplay replay)
    {
        try
        {
            return UsesJournal && channel != MetadataChannel.Name
                ? null
                : await store.OpenAsync(channel, term, node.Value.Id, replay, CancellationToken.None);
        }
        catch (WalJournalledException)
        {
            return null;
        }
    }

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "Channel {Channel} opened at term {Term} with last LSN {LastLsn}, from the snapshot at LSN {SnapshotLsn} and {Records} "
            + "records: role {Role}, {OpenTransactions} open transactions, {OwedAcks} pending acks, {ElapsedMs} ms")]
    private static partial void LogOpened(ILogger log, string channel, long term, long lastLsn, long snapshotLsn, int records, Core.Replication.ClusterRole role, int openTransactions, int owedAcks, long elapsedMs);
}
