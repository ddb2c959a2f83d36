using System.Collections.Concurrent;
using Baton.Core.Api;
using Baton.Core.Cluster;
using Baton.Core.Metadata;
using Baton.Core.Status;
using Baton.Core.Transactions;
using Baton.Edge.Jobs;
using Baton.Node.Channels;
using Baton.Node.Metadata;
using Baton.Node.Mirror;

namespace Baton.Node.Transactions;

/// <summary>
/// The coordinator's work that no client asks for: markers, timeouts, and the recovery after a forced promotion. It runs on
/// the metadata leader, and keeps nothing that the next one needs. <see cref="TransactionCoordinator"/> has the crash table.
/// </summary>
internal sealed partial class TransactionFinisher(
    ChannelTable channels,
    MetadataCopy copy,
    MetadataWriter writer,
    CoordinatorLog coordinator,
    PartitionCalls partitions,
    MirrorRole role,
    TimeProvider time,
    ILogger<TransactionFinisher> log) : IJobSource
{
    private static readonly TimeSpan SweepEvery = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RecoveryBackoff = TimeSpan.FromMilliseconds(100);

    /// <summary>How long partitions are retried before the failure is logged. The next sweep begins again.</summary>
    private static readonly TimeSpan RetryFor = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly Dictionary<(LedChannel Led, long TxnId), Task> _finishing = [];

    /// <summary>Why the last attempt at a transaction failed. The sweep drops those that are no longer due.</summary>
    private readonly ConcurrentDictionary<long, string> _failures = new();

    /// <summary>Writes a decided transaction's markers, or aborts one that has timed out. It never fails; the sweep tries again.</summary>
    public Task FinishAsync(LedChannel led, long txnId)
    {
        lock (_gate)
        {
            if (!_finishing.TryGetValue((led, txnId), out var finishing))
            {
                _finishing[(led, txnId)] = finishing = Task.Run(RunAsync);
            }

            return finishing;
        }

        async Task RunAsync()
        {
            await TryFinishAsync(led, txnId);
            lock (_gate)
            {
                _finishing.Remove((led, txnId));
            }
        }
    }

    /// <summary>
    /// Writes the commit markers that partitions of unmirrored topics still lack. A cluster does it before it becomes a secondary, whose
    /// metadata will not have those partitions any more.
    /// </summary>
    public async Task FinishUnmirroredAsync(MetadataState own, CancellationToken ct)
    {
        foreach (var commit in own.Transactions.ById.Values.Where(t => t.Phase == TransactionPhase.Committing))
        {
            var unmirrored = commit.Only(topic => !IsMirrored(own, topic));
            await partitions.CallAsync(Keys(unmirrored), new([], commit.TxnId, commit.ProducerId, Commit: true), RetryFor, ct);
        }
    }

    public IEnumerable<Job> Jobs() =>
    [
        new("transaction-completion", "Check the leaders of the transaction's partitions. Committed reads wait for it.", RunAsync)
        {
            Interval = TimeSpan.Zero,
            Scope = () => MetadataTerm.Of(channels),
        },
    ];

    private async Task RunAsync(JobRun run)
    {
        if (channels.Find(MetadataChannel.Name) is not { } led)
        {
            return;
        }

        if (NeedsRecovery(copy.State))
        {
            run.NextAfter = RecoveryBackoff;
            await RecoverAsync(led, run.Token);
            run.NextAfter = NeedsRecovery(copy.State) ? RecoveryBackoff : TimeSpan.Zero;
            return;
        }

        HashSet<long> due = copy.State is { Transactions.LastId: > 0 } state && role.CheckGroups() is null
            ? [.. state.Transactions.ById.Values.Where(IsDue).Select(t => t.TxnId)]
            : [];
        foreach (var txnId in due)
        {
            _ = FinishAsync(led, txnId);
        }

        await copy.WaitAsync(NeedsRecovery, SweepEvery, run.Token);
        run.NextAfter = TimeSpan.Zero;
        foreach (var (txnId, reason) in _failures)
        {
            if (due.Contains(txnId))
            {
                run.Fail($"transaction {txnId}: {reason}");
            }
            else
            {
                _failures.TryRemove(txnId, out _);
            }
        }
    }

    private static bool NeedsRecovery(MetadataState state) => state.Mirror is { IsCopy: false } && !state.IsRecovered();

    private static IEnumerable<PartitionKey> Keys(KafkaTransaction transaction) => transaction.Partitions.Select(p => p.Key);

    private bool IsMirrored(MetadataState state, string topic) =>
        state.Topics.TryGetValue(topic, out var known) && role.Mirror?.Topics!.Matches(known) == true;

    private bool IsDue(KafkaTransaction transaction) =>
        transaction.Phase != TransactionPhase.Ongoing || transaction.ExpiresAt <= time.GetUtcNow();

    private async Task MarkAndCompleteAsync(LedChannel led, long txnId)
    {
        if (copy.State.Transactions.ById.GetValueOrDefault(txnId) is { Phase: TransactionPhase.Ongoing } open && IsDue(open)
            && (await coordinator.DecideAsync(led, (rules, _) => rules.Expire(txnId), default)).Decision.Commands.Count > 0)
        {
            LogTimedOut(log, txnId, Names.Shown(open.TransactionalId));
        }

        var state = copy.State;
        if (state.Transactions.ById.GetValueOrDefault(txnId) is not { Phase: not TransactionPhase.Ongoing } decided
            || led.Metadata!.IsComplete(txnId))
        {
            return;
        }

        // Under RPO 0 no marker may reach a secondary before the decision does.
        await writer.ConfirmSecondariesAsync(led, state.LastLsn);
        var request = new PartitionsRequest([], txnId, decided.ProducerId, decided.Phase == TransactionPhase.Committing);
        await partitions.CallAsync(decided.NeedsMarkers ? Keys(decided) : [], request, RetryFor, default);

        // It shares a write with the producer's next transaction. If it is lost, so is that, and the next leader repeats the markers.
        await led.QueueAsync(head => TransactionCompletion.Complete(head, txnId));
    }

    private async Task RecoverAsync(LedChannel led, CancellationToken ct)
    {
        // Nothing else changes transactions meanwhile. The role is checked first, so that a cluster which has lost it waits.
        var state = await led.MetadataHeadAsync();
        if (!NeedsRecovery(state) || role.CheckGroups() is not null)
        {
            return;
        }

        var mirrored = from topic in state.Topics.Values
                       where state.Mirror!.Topics.Matches(topic)
                       from partition in Enumerable.Range(0, topic.PartitionCount)
                       select new PartitionKey(topic.Name, partition);
        var found = await partitions.CallAsync(mirrored, new([], SinceTxnId: TransactionRecovery.SinceTxnId(state)), RetryFor, ct);
        var recovery = new TransactionRecovery(await led.MetadataHeadAsync(), found);
        foreach (var torn in recovery.Torn)
        {
            LogTorn(log, torn.TxnId, Names.Shown(torn.TransactionalId ?? "unknown"), torn.ProducerId, torn.Reason);
        }

        foreach (var batch in MetadataBatches.Of(recovery.Commands(time.GetUtcNow())))
        {
            await led.DecideAsync(head => head.Mirror?.Epoch == state.Mirror!.Epoch && NeedsRecovery(head) ? batch : []);
        }
    }

    private async Task TryFinishAsync(LedChannel led, long txnId)
    {
        try
        {
            await MarkAndCompleteAsync(led, txnId);
            _failures.TryRemove(txnId, out _);
        }
        catch (Exception e)
        {
            // The next leader, or the next sweep, begins again from the metadata.
            var isExpected = led.Ended || e is OperationCanceledException || role.CheckGroups() is not null;
            var level = isExpected || _failures.ContainsKey(txnId) ? LogLevel.Debug : LogLevel.Warning;
            LogFailed(log, level, e is ApiException ? null : e, txnId, e.Message);
            if (!isExpected)
            {
                _failures[txnId] = JobHealth.ReasonOf(e);
            }
        }
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "Aborted transaction {TxnId} of {TransactionalId}, which timed out")]
    private static partial void LogTimedOut(ILogger log, long txnId, string transactionalId);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The promotion may have torn transaction {TxnId} of {TransactionalId} (producer {ProducerId}): {Reason}")]
    private static partial void LogTorn(ILogger log, long txnId, string transactionalId, long producerId, string reason);

    [LoggerMessage(Message = "Failed to finish transaction {TxnId}, retrying: {Reason}")]
    private static partial void LogFailed(ILogger log, LogLevel level, Exception? exception, long txnId, string reason);
}
