using Baton.Core.Coordination.Transactions;
using Baton.Core.Log.Wal;
using Baton.Core.Metadata;
using Baton.Simulation.Tests.Clients;
using Baton.Simulation.Tests.Clusters;

namespace Baton.Simulation.Tests.Transactions;

/// <summary>Compares what clients were told with what readers get.</summary>
internal sealed class TransactionRules(World world)
{
    private readonly List<ClientTransaction> _transactions = [];

    /// <summary>The epoch that the last promotion with loss began.</summary>
    private long _keptFromEpoch;

    /// <summary>The least that a promotion of this run has guaranteed.</summary>
    public Guarantee Weakest { get; private set; }

    /// <summary>The acknowledged batches outside transactions.</summary>
    public List<(string Payload, long ClusterEpoch)> Acknowledged { get; } = [];

    public List<(Entry Batch, long ClusterEpoch)> Read { get; } = [];

    /// <summary>The fence of the last end of RPO 0 that the secondary did not hear of in time; 0 for none.</summary>
    public long LastFenceId { get; set; }

    /// <summary>A group member has moved to a promoted cluster before its old coordinator could tell it of that fence.</summary>
    public bool HasUnawareMember { get; set; }

    /// <summary>The first error of a producer that neither a timeout nor another producer explains.</summary>
    public string? FirstError { get; set; }

    public void Promoted(long epoch, Guarantee guarantee)
    {
        world.Note($"guarantee {guarantee}")?.Add($"epoch {epoch}");
        Weakest = guarantee > Weakest ? guarantee : Weakest;
        _keptFromEpoch = guarantee == Guarantee.Lossless ? _keptFromEpoch : epoch;
    }

    public ClientTransaction Begin(ProducerIdentity who)
    {
        _transactions.Add(new ClientTransaction(_transactions.Count, who));
        return _transactions[^1];
    }

    /// <summary>A log only grows until its tail is void, so this covers every earlier read of it.</summary>
    public void CheckReads(Region region)
    {
        var readable = Readable(region);
        foreach (var transaction in _transactions.Where(t => !t.HasAskedToCommit))
        {
            Check(Invariant.NoAbortedRead, !transaction.Batches.Exists(readable.Contains), () => $"{transaction} is readable at {region}");
        }
    }

    /// <summary>Checks the primary once nothing is open.</summary>
    public void CheckOutcomes(Region primary)
    {
        var readable = Readable(primary);
        foreach (var t in _transactions)
        {
            var (count, isFinal) = (t.Batches.Count(readable.Contains), t.EndedInEpoch >= _keptFromEpoch);
            var isAborted = !t.HasAskedToCommit || (t.Committed == false && Weakest == Guarantee.Lossless);
            Check(Invariant.NoAbortedRead, !isAborted || count == 0, () => $"{t} was aborted, and is readable");
            Check(Invariant.WholeOrAbsent, count == 0 || count == t.Batches.Count || Weakest == Guarantee.None, () => $"{t} is torn");
            Check(Invariant.CommitIsKept, t.Committed != true || count == t.Batches.Count || !isFinal, () => $"{t} is lost");
        }

        foreach (var (payload, epoch) in Acknowledged)
        {
            Check(Invariant.WriteIsKept, epoch < _keptFromEpoch || readable.Contains(payload), () => $"{payload} is lost");
        }

        var kept = primary.Partitions.SelectMany(p => p.Committed()).ToHashSet();
        foreach (var (batch, epoch) in Read)
        {
            Check(Invariant.ReadIsKept, epoch < _keptFromEpoch || kept.Contains(batch), () => $"{batch.Text} was read at {batch.Lsn}");
        }

        var mayFail = Weakest != Guarantee.Lossless || LastFenceId != 0;
        Check(Invariant.NoErrorWithoutLoss, mayFail || FirstError is null, () => FirstError!);
        foreach (var p in primary.Partitions)
        {
            // An end of 0 means that a void tail has made it unknown.
            var last = p.Live.LastOrDefault(
                e => e.Record is { Type: WalRecordType.KafkaBatch } or { Type: WalRecordType.TxnRollback, TxnBeginLsn: > 0 })?.Lsn ?? 0;
            var isAtEnd = p.Machine.LastConfirmedLsn == p.Machine.LastLsn && p.Ends.Committed == p.Ends.All
                && (p.Ends.All == last || (p.Ends.All == 0 && p.Machine.Voids.Count > 0));
            Check(Invariant.NothingHangs, isAtEnd, () => $"{p} is stable through {p.Ends.Committed}, and its last message is {last}");
        }
    }

    public void CheckEqual(Region primary, Region secondary)
    {
        foreach (var (original, copy) in primary.Partitions.Zip(secondary.Partitions))
        {
            var isEqual = Records(original).SequenceEqual(Records(copy))
                && original.Machine.OpenKafkaTransactions.SequenceEqual(copy.Machine.OpenKafkaTransactions);
            Check(Invariant.CopiesAreEqual, isEqual, () => $"{copy} differs from {original}");
        }

        var (theirs, own) = (primary.Metadata.State, secondary.Metadata.State);
        Check(
            Invariant.CopiesAreEqual,
            theirs.Transactions.Producers.Values.SequenceEqual(own.Transactions.Producers.Values)
                && theirs.Transactions.ById.Values.SequenceEqual(own.Transactions.ById.Values)
                && Offsets(theirs).SequenceEqual(Offsets(own)),
            () => $"the metadata of {secondary} differs");

        static IEnumerable<long> Offsets(MetadataState state) =>
            state.Groups.Keys.SelectMany(group => World.PartitionKeys.Select(key => World.OffsetOf(state, group, key.Partition)));

        static IEnumerable<Entry> Records(Ledger partition) => partition.Live.Where(e => e.Record.Type != WalRecordType.Gap);
    }

    private void Check(Invariant invariant, bool holds, Func<string> detail) => world.Check(invariant, holds, detail);

    private static HashSet<string> Readable(Region region) => [.. region.Partitions.SelectMany(p => p.Committed()).Select(e => e.Text)];
}
