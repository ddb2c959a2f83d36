using Baton.Core.Coordination.Transactions;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Protection;
using Baton.Core.Promotion;
using Baton.Core.Tests.Metadata;
using static Baton.Core.Tests.Coordination.Transactions.TestCoordinator;

namespace Baton.Core.Tests.Coordination.Transactions;

/// <summary>Forced promotions of a secondary whose metadata, or whose recovery, stops after any command.</summary>
public sealed class TransactionRecoveryTests
{
    private static readonly PartitionTransactions Empty = new(MirroredLsn: 0);

    private readonly TestCoordinator _a = new();

    [Theory]
    [InlineData(null)]
    [InlineData(SyncPhase.Off)]
    public void A_commit_has_all_its_offsets_or_is_aborted_wherever_its_sync_is_interrupted(SyncPhase? phase)
    {
        _a.SetSync(phase);
        var (who, secondary) = (_a.Init(), _a.Secondary());
        var txnId = _a.Commit(who, 5, Out0, inputs: 60);

        var commits = Prefixes(secondary, _a.SyncOf(secondary)).Select(half =>
        {
            var recovered = Recovered(Promoted(half), Open(txnId, who)).State;
            var isCommitted = recovered.Transactions.ById.ContainsKey(txnId);
            Every.Item(Enumerable.Range(0, 60), p => Assert.Equal(isCommitted ? 5 : 0, OffsetOf(recovered, p)));
            return isCommitted;
        });

        Assert.Equal([false, true], commits.Distinct());
    }

    [Theory]
    [InlineData(SyncPhase.Off, 1, null)]
    [InlineData(SyncPhase.On, 0, 1)]
    public void A_recovery_has_the_same_result_wherever_it_is_interrupted(SyncPhase phase, int aborted, int? continued)
    {
        _a.SetSync(phase);
        var (x, y) = (_a.Init(), _a.Init("y"));
        var (decided, open) = (_a.Commit(x, 1, Out0), _a.Begin(y, 2, [Out1]));
        var (promoted, partitions) = (Promoted(_a.Secondary()), new[] { Open(decided, x), Open(open, y) });

        Every.Item(Prefixes(promoted, Recovery(promoted, partitions)).SkipLast(1), interrupted =>
        {
            var state = Recovered(interrupted, partitions).State;
            var (table, report) = (state.Transactions, state.Transactions.Recovery);
            Assert.Equal((aborted, continued, 1, 0), (report.Aborted, report.Continued, report.Completed, report.TornCount));
            Assert.Equal((1, true, aborted == 1), (OffsetOf(state), table.ById[decided].IsCommit, state.IsOver(open, isMirrored: true)));
        });
    }

    [Fact]
    public void Under_RPO_0_a_transaction_commits_after_an_outage_longer_than_its_timeout_and_its_producer_goes_on()
    {
        _a.SetSync(SyncPhase.On);
        var who = _a.Init();
        var txnId = _a.Begin(who, 5, [Out0]);
        _a.Now += TimeSpan.FromHours(1);

        var b = Recovered(Promoted(_a.Secondary()), Open(txnId, who));

        Assert.Equal(TransactionError.None, b.Write(b.Rules.End(who, commit: true, b.Version)));
        Assert.Equal(5, OffsetOf(b.State));
        b.Write(TransactionCompletion.Complete(b.State, txnId));
        Assert.True(b.Commit(who, 6, Out0) > txnId);
    }

    [Fact]
    public void A_marker_without_its_decision_shows_that_RPO_0_had_ended()
    {
        _a.SetSync(SyncPhase.On);
        var who = _a.Init();
        var txnId = _a.Begin(who, 5, [Out0, Out1]);

        var b = Recovered(Promoted(_a.Secondary()), Open(txnId, who), Empty with { MarkedTxnIds = [txnId] });

        Assert.Equal(TransactionError.UnknownProducerId, b.Rules.End(who, commit: true, b.Version).Error);
    }

    [Fact]
    public void After_an_rpo_off_that_the_secondary_missed_no_producer_can_write_here_and_commit_there()
    {
        _a.SetSync(SyncPhase.On);
        var (busy, idle) = (_a.Init(), _a.Init("y"));
        _a.Begin(busy, 5, [Out0]);
        var b = Recovered(Promoted(_a.Secondary()));

        _a.SetSync(SyncPhase.Unconfirmed);

        Assert.Equal(TransactionError.ProducerFenced, _a.Rules.Find(busy, out _));
        Assert.Equal(TransactionError.ProducerFenced, _a.Rules.End(busy, commit: false, _a.Version).Error);
        Assert.Equal(TransactionError.None, _a.Rules.End(busy, commit: true, _a.Version).Error);
        Assert.Equal(TransactionError.UnknownProducerId, _a.Rules.Add(idle, [Out0], [], _a.Rules.VersionOf("y")).Error);
        Assert.Equal(TransactionError.None, _a.Rules.End(idle, commit: false, 0).Error);
        idle = _a.Init(idle);
        _a.Begin(idle, 6, [Out1]);
        Assert.Equal(TransactionError.UnknownProducerId, b.Rules.End(idle, commit: true, b.Rules.VersionOf("y")).Error);
    }

    [Theory]
    [InlineData(0, TransactionError.ProducerFenced)]
    [InlineData(1, TransactionError.UnknownProducerId)]
    public void A_commit_that_may_be_a_retry_is_not_confirmed_and_is_abortable_only_with_offsets(int inputs, TransactionError error)
    {
        _a.SetSync(SyncPhase.Off);
        var who = _a.Init();
        _a.Commit(who, 5, Out0, inputs);

        var b = Recovered(Promoted(_a.Secondary()));

        Assert.Equal(error, b.Rules.End(who, commit: true, b.Version).Error);
        Assert.Equal(TransactionError.UnknownProducerId, b.Rules.End(new("unseen", 9, 0), commit: true, 0).Error);
    }

    [Fact]
    public void Keeping_all_commits_what_a_partition_shows_and_names_it()
    {
        _a.SetSync(SyncPhase.Off);
        var who = _a.Init();
        var txnId = _a.Begin(who, 5, [Out0, Out1]);

        var state = Recovered(Promoted(_a.Secondary(), PromotionMode.KeepAll), Marked(txnId, who), Open(txnId, who)).State;

        Assert.Equal((5, true), (OffsetOf(state), state.Transactions.ById[txnId].IsCommit));
        Assert.Equal(txnId, Assert.Single(state.Transactions.Recovery.Torn).TxnId);
    }

    [Fact]
    public void A_commit_that_an_earlier_version_kept_is_completed_and_named_if_it_lacks_records()
    {
        var who = _a.Init();
        var txnId = _a.Commit(who, 5, Out0);
        var kept = _a.State.Transactions.ById[txnId] with { Phase = TransactionPhase.Committed, Partitions = [new("out", 0, 5, 6)] };
        _a.Write(new PutTransaction(kept));

        var results = new long[] { 4, 5 }.Select(lsn => Recovered(Promoted(_a.Secondary()), Open(txnId, who) with { MirroredLsn = lsn }));

        Assert.Equal([(1, 1), (1, 0)], results.Select(b => b.State.Transactions.Recovery).Select(r => (r.Completed, r.TornCount)));
    }

    [Fact]
    public void A_former_primary_with_higher_ids_names_a_commit_whose_decision_it_lacks()
    {
        var ahead = new TestCoordinator { Now = _a.Now.AddHours(1) };
        ahead.Init();
        var who = _a.Init();
        var secondary = ahead.State.With(_a.SyncOf(ahead.State));
        var txnId = _a.Commit(who, 5, Out0);

        var recovered = Recovered(Promoted(secondary), Marked(txnId, who)).State;

        Assert.Equal(("x", txnId), recovered.Transactions.Recovery.Torn.Select(t => (t.TransactionalId, t.TxnId)).Single());
    }

    [Fact]
    public void A_producer_id_that_was_replaced_after_one_promotion_stays_fenced_after_the_next()
    {
        var zombie = _a.Init();
        _a.State = Recovered(Promoted(_a.Secondary())).State;
        var current = _a.Init();

        _a.State = Recovered(_a.State.With(new SetMirrorState(_a.State.Mirror! with { Epoch = 8, HighestEpoch = 8 }))).State;

        Assert.Equal(TransactionError.ProducerFenced, _a.Rules.End(zombie, commit: false, _a.Version).Error);
        Assert.Equal(TransactionError.ProducerFenced, _a.Rules.Init(zombie, 1_000, 99, _a.Version).Error);
        Assert.Equal(TransactionError.UnknownProducerId, _a.Rules.Find(current, out _));
    }

    private static PartitionTransactions Open(long txnId, ProducerIdentity who) => Empty with { Open = [new(txnId, who.ProducerId, 1, 1)] };

    private static PartitionTransactions Marked(long txnId, ProducerIdentity who) =>
        Empty with { LastCommits = [new(who.ProducerId, txnId)] };

    private static IEnumerable<MetadataState> Prefixes(MetadataState state, IReadOnlyList<MetadataCommand> commands) =>
        Enumerable.Range(0, commands.Count + 1).Select(count => state.With(commands.Take(count)));

    private IReadOnlyList<MetadataCommand> Recovery(MetadataState state, PartitionTransactions[] partitions) =>
        new TransactionRecovery(state, new[] { Out0, Out1 }.Zip(partitions).ToDictionary()).Commands(_a.Now);

    private TestCoordinator Recovered(MetadataState state, params PartitionTransactions[] partitions) =>
        new() { State = state.With(Recovery(state, partitions)), Now = _a.Now };
}
