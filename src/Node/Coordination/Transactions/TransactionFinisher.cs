using System.Collections.Concurrent;
using Baton.Core.Coordination.Transactions;
using Baton.Core.Metadata;
using Baton.Core.Monitoring.Status;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;
using Baton.Edge.Jobs;
using Baton.Node.Cluster;
using Baton.Node.Metadata.Store;
using Baton.Storage.Wal.Takeover;

namespace Baton.Node.Coordination.Transactions;

/// <summary>
/// The coordinator's work that no client asks for: markers, timeouts, and the recovery after a forced promotion. It runs on
/// the metadata leader, and keeps nothing that the next one needs. <see cref="TransactionCoordinator"/> has the crash table.
/// <para>
/// Until the markers are written, OffsetFetch with <c>require_stable</c> gets UNSTABLE_OFFSET_COMMIT.
/// </para>
/// </summary>
internal sealed partial class TransactionFinisher(
    MetadataStore store,
    TransactionDecisions decisions,
    PartitionCalls partitions,
    NodeJournal journal,
    MirrorRole role,
    TimeProvider time,
    ILogger<TransactionFinisher> log)
{
    private static readonly TimeSpan SweepEvery = TimeSpan.FromSeconds(1);
    private static readonly TimeSpan RecoveryBackoff = TimeSpan.FromMilliseconds(100);

    /// <summary>How long partitions are retried before the failure is logged. The next sweep begins again.</summary>
    private static readonly TimeSpan RetryFor = TimeSpan.FromSeconds(10);

    private readonly Lock _gate = new();
    private readonly Dictionary<long, Task> _finishing = [];

    /// <summary>Why the last attempt at a transaction failed. The sweep drops those that are no longer due.</summary>
    private readonly ConcurrentDictionary<long, string> _failures = new();

    /// <summary>Waits a while for a producer's decided or timed-out transaction. False if that is still not complete.</summary>
    public async Task<bool> FinishPreviousAsync(string transactionalId, CancellationToken ct)
    {
        if (Previous() is { } previous)
        {
            await FinishAsync(previous.TxnId).WaitAsync(TransactionDecisions.LongestWait, time, ct)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }

        return Previous() is null;

        KafkaTransaction? Previous()
        {
            var table = store.Cached.Transactions;
            if (!table.Producers.TryGetValue(transactionalId, out var producer) || table.OpenOf(producer) is not { } open)
            {
                return null;
            }

            return (open.NeedsMarkers || MustAbort(open)) && !decisions.IsComplete(open.TxnId) ? open : null;
        }
    }

    /// <summary>
    /// Whether a promotion may still undo a commit to a topic with RPO 0. Such a transaction is completed only when none would.
    /// </summary>
    /// <param name="transactionalId">Its producer.</param>
    /// <param name="decidedOn">The state on which EndTxn was decided.</param>
    public bool AwaitsSecondaries(string transactionalId, MetadataState decidedOn)
    {
        var table = decidedOn.Transactions;
        if (!table.Producers.TryGetValue(transactionalId, out var producer) || table.OpenOf(producer) is not { } commit)
        {
            return false;
        }

        // A cluster that has become a secondary has its successor's transactions. If the whole pair has RPO 0, the decision has waited.
        var now = role.Snapshot();
        var judged = now.IsCopy ? now with { Metadata = decidedOn } : now;
        var hasWaited = decidedOn.Mirror?.Sync is { Waits: true } && judged.HasRpoZero(topics: []);
        return !hasWaited && judged.HasRpoZero(decidedOn.TopicsOf(commit)) && (now.IsCopy || !decisions.IsComplete(commit.TxnId));
    }

    /// <summary>Writes a decided transaction's markers, or aborts one that has timed out. It never fails; the sweep tries again.</summary>
    public Task FinishAsync(long txnId)
    {
        lock (_gate)
        {
            if (!_finishing.TryGetValue(txnId, out var finishing))
            {
                _finishing[txnId] = finishing = Task.Run(RunAsync);
            }

            return finishing;
        }

        async Task RunAsync()
        {
            await TryFinishAsync(txnId);
            lock (_gate)
            {
                _finishing.Remove(txnId);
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

    /// <summary>One sweep: recovers after a promotion, or finishes the transactions that are due.</summary>
    public async Task RunAsync(JobRun run)
    {
        if (NeedsRecovery(store.Cached))
        {
            run.NextAfter = RecoveryBackoff;
            await RecoverAsync(run.Token);
            run.NextAfter = NeedsRecovery(store.Cached) ? RecoveryBackoff : TimeSpan.Zero;
            return;
        }

        HashSet<long> due = store.Cached is { Transactions.LastId: > 0 } state && store.CheckRole() is null
            ? [.. state.Transactions.ById.Values.Where(IsDue).Select(t => t.TxnId)]
            : [];
        foreach (var txnId in due)
        {
            _ = FinishAsync(txnId);
        }

        await store.WaitCachedAsync(NeedsRecovery, SweepEvery, run.Token);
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

    private bool IsDue(KafkaTransaction transaction) => transaction.Phase != TransactionPhase.Ongoing || MustAbort(transaction);

    private bool MustAbort(KafkaTransaction open) => new TransactionCoordinator(store.Cached, time.GetUtcNow()).MustAbort(open);

    private async Task MarkAndCompleteAsync(long txnId)
    {
        if (store.Cached.Transactions.ById.GetValueOrDefault(txnId) is { Phase: TransactionPhase.Ongoing } open && IsDue(open)
            && (await decisions.DecideAsync((rules, _) => rules.Expire(txnId), default)).Decision.Commands.Count > 0)
        {
            var reason = open.ExpiresAt <= time.GetUtcNow() ? "timed out" : "was open on a topic that a restore has replaced";
            LogAborted(log, txnId, Names.Shown(open.TransactionalId), reason);
        }

        var state = store.Cached;
        if (state.Transactions.ById.GetValueOrDefault(txnId) is not { Phase: not TransactionPhase.Ongoing } decided
            || decisions.IsComplete(txnId))
        {
            return;
        }

        // Under RPO 0 no marker may reach a secondary before the decision does.
        await store.ReadConfirmedAsync(Confirmation.Replicated, CancellationToken.None);
        var request = new PartitionsRequest([], txnId, decided.ProducerId, decided.Phase == TransactionPhase.Committing);
        await partitions.CallAsync(decided.NeedsMarkers ? Keys(decided) : [], request, RetryFor, default);

        // After the markers, so that readers of the transaction's other topics go on without the secondary.
        var topics = request.Commit == true ? state.TopicsOf(decided) : [];
        await store.WaitUntilKeptAsync(state.LastLsn, role.Snapshot(), topics, CancellationToken.None);

        // It shares a write with the producer's next transaction. If it is lost, so is that, and the next leader repeats the markers.
        journal.Defer();
        var completion = MetadataWrite.Decided(head => TransactionCompletion.Complete(head, txnId));
        await store.WriteAsync(completion with { Level = WriteLevel.Queued }, CancellationToken.None);
    }

    private async Task RecoverAsync(CancellationToken ct)
    {
        // Nothing else changes transactions meanwhile. The role is checked first, so that a cluster which has lost it waits.
        var state = await store.ReadQueuedAsync();
        if (!NeedsRecovery(state) || store.CheckRole() is not null)
        {
            return;
        }

        var mirrored = from topic in state.Topics.Values
                       where state.Mirror!.Topics.Matches(topic)
                       from partition in Enumerable.Range(0, topic.PartitionCount)
                       select new PartitionKey(topic.Name, partition);
        var found = await partitions.CallAsync(mirrored, new([], SinceTxnId: TransactionRecovery.SinceTxnId(state)), RetryFor, ct);
        var recovery = new TransactionRecovery(await store.ReadQueuedAsync(), found);
        foreach (var torn in recovery.Torn)
        {
            LogTorn(log, torn.TxnId, Names.Shown(torn.TransactionalId ?? "unknown"), torn.ProducerId, torn.Reason);
        }

        foreach (var batch in MetadataBatches.Of(recovery.Commands(time.GetUtcNow())))
        {
            var write = MetadataWrite.Decided(head => head.Mirror?.Epoch == state.Mirror!.Epoch && NeedsRecovery(head) ? batch : []);
            await store.WriteAsync(write with { Level = WriteLevel.Durable }, ct);
        }
    }

    private async Task TryFinishAsync(long txnId)
    {
        try
        {
            await MarkAndCompleteAsync(txnId);
            _failures.TryRemove(txnId, out _);
        }
        catch (Exception e)
        {
            // The next leader, or the next sweep, begins again from the metadata.
            var isExpected = store.Ended || e is OperationCanceledException || store.CheckRole() is not null;
            var level = isExpected || _failures.ContainsKey(txnId) ? LogLevel.Debug : LogLevel.Warning;
            LogFailed(log, level, e is ApiException ? null : e, txnId, e.Message);
            if (!isExpected)
            {
                _failures[txnId] = JobHealth.ReasonOf(e);
            }
        }
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "Aborted transaction {TxnId} of {TransactionalId}, which {Reason}")]
    private static partial void LogAborted(ILogger log, long txnId, string transactionalId, string reason);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "The promotion may have torn transaction {TxnId} of {TransactionalId} (producer {ProducerId}): {Reason}")]
    private static partial void LogTorn(ILogger log, long txnId, string transactionalId, long producerId, string reason);

    [LoggerMessage(Message = "Failed to finish transaction {TxnId}, retrying: {Reason}")]
    private static partial void LogFailed(ILogger log, LogLevel level, Exception? exception, long txnId, string reason);
}
