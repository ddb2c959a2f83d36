using Baton.Core.Cluster;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;
using Baton.Edge.Naming;
using Baton.Node.Log.Channels.Opening;
using Baton.Node.Runtime;
using Baton.Node.Runtime.Settings;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Journals;
using Baton.Storage.Wal.Takeover;
using Microsoft.Extensions.Options;

namespace Baton.Node.Log.Channels;

/// <summary>
/// Takes over a channel. The opener fences the log at the new term. It recovers the state from the newest snapshot and the records after
/// it. Every ack that may not have been delivered is pending again.
/// </summary>
internal sealed partial class ChannelOpener(
    ChannelDependencies shared, NodeJournal journal, OpeningHolds holds, KnownNames names, IOptions<ClusterSettings> cluster)
{
    /// <summary>The join in flight. An open command can overtake the join's response, which the metadata replica must see first.</summary>
    public Task Joining { get; set; } = Task.CompletedTask;

    /// <inheritdoc cref="NodeJournal.OpeningsWaiting"/>
    public int Waiting => journal.OpeningsWaiting;

    /// <summary>The error for a request that reached the wrong node.</summary>
    public ApiException NotLeader(string channel) => shared.Log.NotLeader(channel);

    /// <summary>Drops the recorded read failures of a deleted channel.</summary>
    public void Forget(string channel) => shared.Store.ReadFailures.Forget(channel);

    /// <summary>An empty state of a channel, for an opening or for the standby.</summary>
    public ChannelRecovery NewRecovery(string channel) =>
        new(cluster.Value.Id, channel, shared.Logger) { OpenedAt = shared.Time.GetUtcNow() };

    /// <summary>Opens the channel with this node as its leader.</summary>
    /// <exception cref="WalTermRefusedException">The log has seen this term or a higher one.</exception>
    /// <exception cref="WalDamagedException">The log cannot be read.</exception>
    /// <exception cref="InvalidDataException">The log holds records that the state machine cannot apply.</exception>
    public async Task<LedChannel> OpenAsync(string channel, long term, CancellationToken withdrawn)
    {
        await Joining;
        await holds.PassAsync(channel, term, withdrawn);

        // This node or another may have repaired the log since a read failed.
        shared.Store.ReadFailures.Forget(channel);
        var started = shared.Time.GetTimestamp();
        var writer = await ClaimAsync(channel, term, withdrawn);
        var recovery = (ChannelRecovery)writer.Restored!;
        await OutlastLeaseAsync(channel, term, started);
        var machine = recovery.Machine;
        recovery.Sizes.Keep([.. machine.OpenTransactions.Select(t => t.TxnId)]);
        var led = await LeadAsync(recovery, writer);

        // This call creates the channel's counters. It comes before Resume, which aborts an expired transaction at once.
        shared.Metrics.Opened(channel, recovery.Records, shared.Time.GetElapsedTime(started));
        led.Resume(recovery);
        var last = names.PositionOf(channel, machine.LastLsn);
        var snapshot = names.PositionOf(channel, recovery.SnapshotLsn);
        LogOpened(
            shared.Logger, channel, term, last, snapshot, recovery.Records, machine.Role,
            machine.OpenTransactions.Count, recovery.Owed.Count, (long)shared.Time.GetElapsedTime(started).TotalMilliseconds);
        return led;
    }

    // The cluster state had this term before the opening began, so the previous leader has got no lease since.
    private Task OutlastLeaseAsync(string channel, long term, long began) => term > 1 && channel != MetadataChannel.Name
        ? Waits.UntilElapsedAsync(began, ReadLease.OfTerm.Wait, shared.Time)
        : Task.CompletedTask;

    private async Task<LedChannel> LeadAsync(ChannelRecovery recovery, JournalledWriter writer)
    {
        try
        {
            return new LedChannel(recovery, writer, shared);
        }
        catch (InvalidDataException)
        {
            await writer.DisposeAsync();
            throw;
        }
    }

    private async Task<JournalledWriter> ClaimAsync(string channel, long term, CancellationToken withdrawn)
    {
        var recovery = NewRecovery(channel);
        var replay = recovery.Replay with { Resume = recovery.Metadata is null ? null : held => recovery.Resume(shared.Metadata, held) };
        try
        {
            return await journal.OpenAsync(channel, term, replay, withdrawn);
        }
        catch (Exception e) when (e is not OperationCanceledException)
        {
            shared.Metrics.OpenFailed(refused: e is WalTermRefusedException);
            throw;
        }
    }

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "Channel {Channel} opened at term {Term} with last {Last}, from the snapshot at {Snapshot} and {Records} "
            + "records: role {Role}, {OpenTransactions} open transactions, {OwedAcks} pending acks, {ElapsedMs} ms")]
    private static partial void LogOpened(
        ILogger log, string channel, long term, ShownPosition last, ShownPosition snapshot, int records, ClusterRole role,
        int openTransactions, int owedAcks, long elapsedMs);
}
