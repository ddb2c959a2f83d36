using Baton.Core.Metadata;
using Baton.Core.Pairs.Roles;

namespace Baton.Core.Coordination.Transactions;

/// <summary>
/// Finds the response to a <see cref="PastTransactionsRequest"/> in a replay of the metadata log. A partition cannot tell whether a
/// transaction had offsets, and the metadata forgets a transaction once it is complete. What the replay does not show is left out.
/// </summary>
public sealed class PastTransactionSearch(PastTransactionsRequest request)
{
    private readonly SortedSet<long> _pending = [.. request.TxnIds];
    private readonly List<PastTransaction> _found = [];

    /// <summary>What the replay has shown so far.</summary>
    public IReadOnlyList<PastTransaction> Found => _found;

    /// <summary>Whether the rest of the log can add nothing.</summary>
    public bool IsDone => _pending.Count == 0;

    /// <summary>Whether a replay from <paramref name="state"/> misses nothing. It then holds for the states before that too.</summary>
    public bool CanStartAt(MetadataState state) =>
        request.Epoch is { } epoch ? EpochOf(state) <= epoch : state.Transactions.LastId < _pending.Min;

    /// <summary>Takes the log's next command, with the state before it.</summary>
    public void Visit(MetadataState state, MetadataCommand command)
    {
        if (request.Epoch is { } epoch)
        {
            if (command is SetMirrorState { State: var next } && next.Epoch > epoch)
            {
                VisitEpochChange(state, next, epoch);
            }
        }
        else if (command is DecideTransaction { Commit: true } commit
            && state.Transactions.ById.TryGetValue(commit.TxnId, out var transaction)
            && _pending.Remove(commit.TxnId))
        {
            VisitCommit(state, transaction);
        }
    }

    private static long EpochOf(MetadataState state) => state.Mirror?.Epoch ?? 0;

    // No other cluster reads an unmirrored topic again. So of a transaction with both kinds of input, nobody can tell which records return.
    private void VisitCommit(MetadataState state, KafkaTransaction transaction)
    {
        var mirrored = transaction.Offsets.Count(o => state.Mirror?.Topics.Matches(MirrorAccess.KafkaNameOf(o.Topic, state)) == true);
        if (mirrored == 0 || mirrored == transaction.Offsets.Count)
        {
            _found.Add(new PastTransaction(transaction.TxnId, EpochOf(state), HasOffsets: mirrored > 0));
        }
    }

    private void VisitEpochChange(MetadataState state, MirrorState next, long epoch)
    {
        // Otherwise the history begins too late, or another cluster was promoted.
        if (EpochOf(state) <= epoch && !next.IsCopy)
        {
            var wasMirroring = state.Mirror is { IsCopy: true } && EpochOf(state) == epoch;
            var table = wasMirroring ? state.Transactions : CoordinatorState.Empty;

            // Without a cut, a commit marker that has arrived in any partition commits an ongoing transaction too.
            var certain = _pending.Where(
                id => next.Promotion is not null || table.ById.GetValueOrDefault(id) is not { IsCommit: false, Offsets.Count: > 0 });
            _found.AddRange(certain.Select(id => new PastTransaction(id, epoch, HasOffsets: table.IsDecided(id))));
        }

        _pending.Clear();
    }
}
