using Baton.Core.Metadata;
using Baton.Core.Tests.Metadata;
using Baton.Core.Transactions;
using static Baton.Core.Tests.Transactions.TestCoordinator;

namespace Baton.Core.Tests.Transactions;

/// <summary>Forced promotions of a secondary whose metadata, or whose recovery, stops after any command.</summary>
public sealed class TransactionRecoveryTests
{
    private static readonly PartitionTransactions Empty = new(0, 0, MirroredLsn: 0, 0);

    private readonly TestCoordinator _a = new();

    [Fact]
    public void A_commit_behind_a_lost_one_is_aborted_wherever_the_recovery_is_interrupted()
    {
        var who = _a.Init();
        _a.Commit(who, 1, Out0);
        var arrived = Open(_a.Commit(who, 2, Out1), who, 2);
        var promoted = Promoted(_a.Secondary());

        Assert.All(Prefixes(promoted, Recovery(promoted, Empty, arrived).Commands).SkipLast(1), interrupted =>
        {
            var recovered = Recovered(interrupted, Empty, arrived);
            Assert.Empty(recovered.Transactions.ById);
            Assert.Equal((0, 0), (OffsetOf(recovered), recovered.Transactions.Recovery.TornCount));
        });
    }

    [Fact]
    public void A_commit_has_all_its_offsets_or_is_aborted_wherever_its_sync_is_interrupted()
    {
        var (who, secondary) = (_a.Init(), _a.Secondary());
        var txnId = _a.Commit(who, 5, Out0, inputs: 60);

        var commits = Prefixes(secondary, _a.SyncOf(secondary)).Select(half =>
        {
            var recovered = Recovered(Promoted(half), Open(txnId, who, 5), Empty);
            var isCommitted = recovered.Transactions.ById.ContainsKey(txnId);
            Assert.All(Enumerable.Range(0, 60), p => Assert.Equal(isCommitted ? 5 : 0, OffsetOf(recovered, p)));
            return isCommitted;
        });

        Assert.Equal([false, true], commits.Distinct());
    }

    [Fact]
    public void A_commit_that_the_primary_has_forgotten_is_named_until_its_offsets_have_arrived()
    {
        var (who, secondary) = (_a.Init(), _a.Secondary());
        var txnId = _a.Commit(who, 5, Out0);
        _a.Write(TransactionCompletion.Forget(_a.State, _ => 6));

        var outcomes = Prefixes(secondary, _a.SyncOf(secondary)).Select(half => Recovered(Promoted(half), Marked(txnId, who), Empty))
            .Select(recovered => (OffsetOf(recovered), recovered.Transactions.Recovery.TornCount));

        Assert.Equal([(0L, 1), (5L, 1), (5L, 0)], outcomes.Distinct());
    }

    [Fact]
    public void A_commit_without_its_decision_does_not_take_back_a_later_ones_offset()
    {
        var (first, second) = (_a.Init(), _a.Init("y"));
        _a.Begin(first, 5, [Out0]);
        var secondary = _a.Secondary();
        var (out0, out1) = (Marked(_a.Commit(first, 5, Out0), first), Marked(_a.Commit(second, 8, Out1), second));
        _a.Write(TransactionCompletion.Forget(_a.State, _ => 9));

        Assert.All(
            Prefixes(secondary, _a.SyncOf(secondary)).Select(half => Recovered(Promoted(half), out0, out1)),
            state => Assert.True(OffsetOf(state) == 8 || state.Transactions.Recovery.Torn.Any(t => t.TransactionalId == "y")));
    }

    [Fact]
    public void A_former_primary_with_higher_ids_names_a_commit_whose_decision_it_lacks()
    {
        var ahead = new TestCoordinator { Now = _a.Now.AddHours(1) };
        ahead.Init();
        var who = _a.Init();
        var secondary = ahead.State.With(_a.SyncOf(ahead.State));
        var txnId = _a.Commit(who, 5, Out0);

        var recovered = Recovered(Promoted(secondary), Marked(txnId, who), Empty);

        Assert.Equal(("x", txnId), recovered.Transactions.Recovery.Torn.Select(t => (t.TransactionalId, t.TxnId)).Single());
    }

    [Fact]
    public void Offsets_of_lost_commits_are_undone_in_the_order_of_their_decisions()
    {
        var (first, second) = (_a.Init(), _a.Init("y"));
        _a.Begin(second, 2, [Out1]);
        _a.Commit(first, 1, Out0);
        _a.Commit(second, 2, Out1);

        var recovered = Recovered(Promoted(_a.Secondary()), Empty, Empty);

        Assert.Equal((0, 0), (OffsetOf(recovered), recovered.Transactions.Recovery.TornCount));
    }

    [Fact]
    public void Lost_commits_that_were_merged_around_another_producers_are_named_and_leave_its_offset()
    {
        var (lost, other) = (_a.Init(), _a.Init("y"));
        for (var offset = 1; offset <= TransactionCompletion.MaxKeptCommits + 2; offset++)
        {
            _a.Commit(offset == 9 ? other : lost, offset, offset == 9 ? Out1 : Out0);
        }

        _a.Write(TransactionCompletion.Forget(_a.State, p => p == Out1 ? 10 : 0));

        var recovered = Recovered(Promoted(_a.Secondary()), Empty, Empty with { MirroredLsn = 10 });

        Assert.Equal("x", Assert.Single(recovered.Transactions.Recovery.Torn).TransactionalId);
        Assert.True(OffsetOf(recovered) >= 9);
    }

    [Fact]
    public void The_parts_of_an_interrupted_merge_share_its_outcome()
    {
        var who = _a.Init();
        _a.Commit(who, 1, Out0);
        var arrived = Open(_a.Commit(who, 2, Out1), who, 2);
        for (var offset = 3; offset <= TransactionCompletion.MaxKeptCommits + 1; offset++)
        {
            _a.Commit(who, offset, Out0);
        }

        foreach (var half in Prefixes(_a.State, [.. TransactionCompletion.Forget(_a.State, _ => 0)]))
        {
            var recovered = Recovered(Promoted(new TestCoordinator { State = half }.Secondary()), Empty with { MirroredLsn = 1 }, arrived);

            var isNamed = recovered.Transactions.Recovery.TornCount > 0;
            Assert.Equal(recovered.Transactions.ById.IsEmpty ? 0 : 2, isNamed ? 0 : OffsetOf(recovered));
        }
    }

    [Fact]
    public void A_producer_id_that_was_replaced_after_one_promotion_stays_fenced_after_the_next()
    {
        var zombie = _a.Init();
        _a.State = Recovered(Promoted(_a.Secondary()), Empty, Empty);
        var current = _a.Init();

        _a.State = Recovered(_a.State.With(new SetMirrorState(_a.State.Mirror! with { Epoch = 8, HighestEpoch = 8 })), Empty, Empty);

        Assert.Equal(TransactionError.InvalidProducerIdMapping, _a.Rules.End(zombie, commit: false, null, _a.Version).Error);
        Assert.Equal(TransactionError.ProducerFenced, _a.Rules.Init(zombie, 1_000, 99, _a.Version).Error);
        Assert.Equal(TransactionError.UnknownProducerId, _a.Rules.Find(current, out _));
    }

    private static PartitionTransactions Open(long txnId, ProducerIdentity who, long lsn) =>
        Empty with { MirroredLsn = lsn, Open = [new(txnId, who.ProducerId, lsn, lsn)] };

    private static PartitionTransactions Marked(long txnId, ProducerIdentity who) =>
        Empty with { MirroredLsn = 6, LastCommits = [new(who.ProducerId, txnId)] };

    private static IEnumerable<MetadataState> Prefixes(MetadataState state, IReadOnlyList<MetadataCommand> commands) =>
        Enumerable.Range(0, commands.Count + 1).Select(count => state.With(commands.Take(count)));

    private static MetadataState Promoted(MetadataState secondary) =>
        secondary.With(new SetMirrorState(secondary.Mirror! with { Source = null, Epoch = 1, HighestEpoch = 1 }));

    private static TransactionRecovery Recovery(MetadataState state, PartitionTransactions out0, PartitionTransactions out1) =>
        new(state, new Dictionary<PartitionKey, PartitionTransactions> { [Out0] = out0, [Out1] = out1 });

    private static MetadataState Recovered(MetadataState state, PartitionTransactions out0, PartitionTransactions out1) =>
        state.With(Recovery(state, out0, out1).Commands);
}
