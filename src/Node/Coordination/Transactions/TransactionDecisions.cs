using Baton.Core.Coordination.Transactions;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Protection;
using Baton.Core.Pairs.Roles;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;
using Baton.Edge.Limits;
using Baton.Node.Cluster;
using Baton.Node.Metadata.Store;
using BitFaster.Caching.Lru;

namespace Baton.Node.Coordination.Transactions;

/// <summary>Runs the rules of <see cref="TransactionCoordinator"/> on the metadata, and says when a decision is safe to tell.</summary>
internal sealed class TransactionDecisions(MetadataStore store, MirrorRole role, LimitMonitor limits, TimeProvider time)
{
    /// <summary>Less than a gateway's attempt timeout.</summary>
    public static readonly TimeSpan LongestWait = TimeSpan.FromMilliseconds(1_500);

    private const int MaxRememberedGroups = 10_000;

    /// <summary>
    /// The group that each producer last added. Its next transactions get it together with their partitions, so that AddOffsetsToTxn has
    /// nothing to write. A group without offsets has no effect on a transaction.
    /// </summary>
    public ClassicLru<ProducerIdentity, string> LastGroups { get; } = new(MaxRememberedGroups);

    /// <summary>Null once transactions are coordinated here. After a promotion it waits a while for their recovery.</summary>
    public async ValueTask<ApiError?> CheckAsync(CancellationToken ct)
    {
        if (store.CheckRole() is { } refusal)
        {
            return refusal;
        }

        if (!await store.WaitCachedAsync(state => state.IsRecovered(), LongestWait, ct))
        {
            return new ApiError(ApiErrorCode.Unavailable, "the promotion has not checked every partition's transactions yet");
        }

        return null;
    }

    /// <summary>Whether a transaction of the cached state has its completion queued, or durable by now.</summary>
    public bool IsComplete(long txnId) => !store.Queued.Transactions.ById.ContainsKey(txnId);

    /// <summary>The cached state with the queued completions. EndTxn does not wait for those, and no read may contradict it.</summary>
    public async Task<MetadataState> ReadCompletedAsync()
    {
        if (store.Cached.Transactions.ById.Keys.Any(IsComplete))
        {
            await store.FlushAsync();
        }

        return store.Cached;
    }

    /// <summary>Decides under the log's lock, and returns when the decision and the state that it rests on are safe.</summary>
    /// <param name="decide">The rule.</param>
    /// <param name="ct">Ends the waits, but not a write that is queued.</param>
    /// <param name="waitsForLag">See <see cref="MetadataWrite.WaitsForLag"/>.</param>
    /// <param name="roomFor">See <see cref="MetadataWrite.RoomFor"/>.</param>
    /// <returns>The decision, and the state that it was made on.</returns>
    /// <exception cref="ApiException">As a metadata write.</exception>
    public async Task<(TransactionDecision Decision, MetadataState State)> DecideAsync(
        Func<TransactionCoordinator, MetadataState, TransactionDecision> decide,
        CancellationToken ct,
        bool waitsForLag = false,
        IReadOnlyList<MetadataCommand>? roomFor = null)
    {
        var (decision, confirming) = (TransactionDecision.Of(TransactionError.None), Task.CompletedTask);
        var write = MetadataWrite.Decided(Decide) with { WaitsForLag = waitsForLag, RoomFor = roomFor ?? [], WhenQueued = Confirm };
        var written = await store.WriteAsync(write, ct);
        ThrowIfSyncEnded(written.Before);
        await confirming;
        return (decision, written.Before);

        // Only a write would tell a replaced leader that its state is old. The check runs while earlier writes are in flight.
        void Confirm()
        {
            if (decision is { Commands.Count: 0, Error: not TransactionError.ConcurrentTransactions })
            {
                confirming = store.ReadConfirmedAsync(Confirmation.Leader, ct);
            }
        }

        IReadOnlyList<MetadataCommand> Decide(MetadataState head)
        {
            if (!head.IsRecovered())
            {
                throw MirrorAccess.Changing.ToException();
            }

            decision = decide(new TransactionCoordinator(head, time.GetUtcNow()), head);
            return decision.Commands;
        }
    }

    /// <summary>
    /// Decides a request that counts against limits. One that finds a table of the cluster full gets POLICY_VIOLATION, and one that exceeds
    /// another limit gets <paramref name="ifTooLarge"/>.
    /// </summary>
    /// <exception cref="ApiException">As a metadata write.</exception>
    public async Task<(TransactionDecision Decision, MetadataState State)> DecideWithinLimitsAsync(
        string transactionalId,
        Func<TransactionCoordinator, MetadataState, TransactionDecision> decide,
        CancellationToken ct,
        IReadOnlyList<MetadataCommand>? roomFor = null,
        TransactionError ifTooLarge = TransactionError.PolicyViolation)
    {
        try
        {
            return await DecideAsync(Decide, ct, roomFor: roomFor);
        }
        catch (ApiException e) when (e.Error.Limit is { } limit)
        {
            limits.Rejected(limit, $"a request of transactional id {Names.Shown(transactionalId)}");
            return (TransactionDecision.Of(IdleState.Tables.Contains(limit) ? TransactionError.PolicyViolation : ifTooLarge), store.Cached);
        }

        TransactionDecision Decide(TransactionCoordinator rules, MetadataState head)
        {
            var decision = decide(rules, head);
            foreach (var (limit, used) in decision.Usage)
            {
                limits.Observe(limit, used);
            }

            if (decision.Exceeded is { } exceeded)
            {
                throw new ApiException(ApiError.InvalidArgument($"the limit {exceeded.Name} is reached") with { Limit = exceeded });
            }

            return decision;
        }
    }

    /// <summary>Whether a request succeeds on the durable state without a command. Then it need not wait for queued writes.</summary>
    /// <exception cref="ApiException">As a confirmed read.</exception>
    public async Task<bool> IsDoneAsync(Func<TransactionCoordinator, TransactionDecision> decide, CancellationToken ct)
    {
        var state = store.Cached;
        if (!state.IsRecovered() || decide(new(state, time.GetUtcNow())) is not { Error: TransactionError.None, Commands: [] })
        {
            return false;
        }

        await store.ReadConfirmedAsync(Confirmation.Leader | Confirmation.Replicated, ct);
        ThrowIfSyncEnded(state);
        return true;
    }

    // The wait for the secondaries has ended without them. The retry is decided under the fence.
    private void ThrowIfSyncEnded(MetadataState decidedOn)
    {
        if (role.Sync is { Phase: SyncPhase.Unconfirmed } sync && sync != decidedOn.Mirror?.Sync)
        {
            throw new ApiException(ApiErrorCode.Unavailable, "RPO 0 was switched off during the request");
        }
    }
}
