using Baton.Core.Coordination.Transactions;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Tests.Metadata;
using static Baton.Core.Tests.Coordination.Transactions.TestCoordinator;

namespace Baton.Core.Tests.Coordination.Transactions;

/// <summary>What the model does not reach: limits, expiry, and topics and groups that change.</summary>
public sealed class TransactionCoordinatorTests
{
    private const int Most = KafkaTransaction.MaxEntries;

    private readonly TestCoordinator _a = new();

    [Fact]
    public void A_transaction_has_a_bounded_number_of_partitions_groups_and_offsets()
    {
        var who = _a.Init();
        var partitions = Enumerable.Range(0, Most).Select(p => new PartitionKey("out", p));
        var groups = Enumerable.Range(0, Most).Select(g => $"g{g}");
        var offsets = Enumerable.Range(0, (int)TransactionCaps.Offsets.Max).Select(p => new TransactionOffset("g0", "in", p, 1));

        Assert.Equal(TransactionError.None, _a.Write(_a.Rules.Add(who, partitions, groups, _a.Version)));
        Assert.Equal(TransactionError.None, _a.Write(_a.Rules.CommitOffsets(who, "g0", offsets, _a.Version)));

        Assert.Equal(TransactionError.None, _a.Rules.Add(who, [Out0], ["g0"], _a.Version).Error);
        Assert.Equal(TransactionError.PolicyViolation, _a.Rules.Add(who, [new("in", 0)], [], _a.Version).Error);
        Assert.Equal(TransactionCaps.Groups, _a.Rules.Add(who, [], ["more"], _a.Version).Exceeded);
        Assert.Equal(TransactionCaps.Offsets, _a.Rules.CommitOffsets(who, "g1", [new("g1", "in", 0, 1)], _a.Version).Exceeded);
    }

    [Fact]
    public void The_notes_of_a_transactions_offsets_are_bounded()
    {
        var (who, note) = (_a.Init(), new string('n', MetadataLimits.MaxNoteLength));
        _a.Begin(who, 1, [Out0]);
        var offsets = Enumerable.Range(0, 513).Select(p => new TransactionOffset("g", "in", p, 2, note)).ToList();

        Assert.Equal(TransactionError.None, _a.Rules.CommitOffsets(who, "g", offsets.Skip(1), _a.Version).Error);
        Assert.Equal(TransactionCaps.MetadataLength, _a.Rules.CommitOffsets(who, "g", offsets, _a.Version).Exceeded);
    }

    [Fact, Tier(Tier.Gate)]
    public void A_full_table_serves_known_ids_and_evicts_the_oldest_without_a_transaction_for_a_new_one()
    {
        var first = _a.Begin(_a.Init("open"), 1, [Out0]) + 10;
        var producers = Enumerable.Range(0, CoordinatorState.MaxProducers - 2)
            .Select(i => new TransactionalProducer($"{i}", i, 0, 1) { Version = first + (i * 1_024L) });
        _a.State = producers.Aggregate(_a.State, (s, p) => s.Apply(s.LastLsn + 1, _a.Now, new PutTransactionalProducer(p)));
        _a.Init("last");

        Assert.Equal(TransactionCaps.Ids, _a.Rules.Init(new("x", -1, -1), 1, 1, 0).Exceeded);
        Assert.Equal(1, _a.Init("0").Epoch);
        var oldest = new IdleState(_a.State, _ => false).MakeRoom(TransactionCaps.Ids, [], _a.Now, IdleState.MinOffsetAge)!;
        Assert.Equal(Enumerable.Range(1, 999).Select(i => $"{i}"), oldest.Select(e => e.Name));
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_producer_whose_epochs_are_used_up_gets_a_new_id(bool timesOut)
    {
        var last = _a.Init() with { Epoch = short.MaxValue - 1 };
        _a.Write(new PutTransactionalProducer(_a.State.Transactions.Producers["x"] with { Epoch = last.Epoch }));
        if (timesOut)
        {
            var txnId = _a.Begin(last, 1, [Out0]);
            _a.Now += TimeSpan.FromSeconds(1);
            _a.Write(_a.Rules.Expire(txnId));
            Assert.Equal(TransactionError.ProducerFenced, _a.Rules.Find(last, out _));
            _a.Write(TransactionCompletion.Complete(_a.State, txnId));
        }

        var next = _a.Init(last);

        Assert.Equal(new ProducerIdentity("x", last.ProducerId + 1, 0), next);
        Assert.Equal(next, _a.Init(last));
        Assert.Equal(TransactionError.InvalidProducerIdMapping, _a.Rules.Add(last, [Out0], [], _a.Version).Error);
    }

    [Fact]
    public void An_idle_id_expires_unless_its_commit_lacks_markers()
    {
        var idle = _a.Init();
        _a.Commit(_a.Init("kept"), 1, Out0);
        var (state, week) = (new IdleState(_a.State, _ => false), TimeSpan.FromDays(7));
        Assert.Empty(state.ExpiredIds(_a.Now + week, week));

        _a.Now += week + TimeSpan.FromSeconds(1);
        _a.Write(state.ExpiredIds(_a.Now, week).Select(e => e.Delete));

        Assert.Equal("kept", Assert.Single(_a.State.Transactions.Producers.Keys));
        Assert.Equal(TransactionError.InvalidProducerIdMapping, _a.Rules.Add(idle, [Out0], [], 0).Error);
        Assert.NotEqual(idle.ProducerId, _a.Init(idle).ProducerId);
    }

    [Fact]
    public void A_deleted_topic_leaves_the_transaction_and_a_new_one_of_its_name_gets_no_offset()
    {
        var who = _a.Init();
        var txnId = _a.Begin(who, 5, [Out0, new("local", 0)]);

        _a.Write(new DeleteTopic("out"), new DeleteTopic("in"), new CreateTopic("in"));
        Assert.Equal(TransactionError.None, _a.Write(_a.Rules.End(who, commit: true, _a.Version)));

        Assert.Equal("local", Assert.Single(_a.State.Transactions.ById[txnId].Partitions).Topic);
        Assert.Equal(0, OffsetOf(_a.State));
    }

    [Fact]
    public void A_commit_does_not_bring_a_deleted_group_back()
    {
        var who = _a.Init();
        var txnId = _a.Begin(who, 5, [Out0]);

        _a.Write(new DeleteConsumerGroup("g"));
        _a.Write(_a.Rules.End(who, commit: true, _a.Version));

        Assert.Equal(TransactionPhase.Committing, _a.State.Transactions.ById[txnId].Phase);
        Assert.Empty(_a.State.Groups);
    }

    [Fact]
    public void A_transaction_with_an_unmirrored_topic_cannot_commit_after_a_switchover()
    {
        var who = _a.Init();
        var txnId = _a.Begin(who, 5, [Out0, new("local", 0)]);
        var secondary = _a.Secondary();
        var b = new TestCoordinator { State = secondary.With(new SetMirrorState(secondary.Mirror! with { Source = null })) };

        Assert.Equal(TransactionError.ConcurrentTransactions, b.Rules.End(who, commit: true, b.Version).Error);
        b.Write(b.Rules.Expire(txnId));

        var aborted = b.State.Transactions.ById[txnId];
        Assert.Equal((TransactionPhase.Aborting, Out0), (aborted.Phase, Assert.Single(aborted.Partitions).Key));
        Assert.Equal(TransactionError.UnknownProducerId, b.Rules.End(who, commit: true, b.Version).Error);
        Assert.Equal(TransactionError.None, b.Rules.End(who, commit: false, b.Version).Error);
        Assert.True(secondary.IsOver(txnId, isMirrored: false));
        Assert.False(secondary.IsOver(txnId, isMirrored: true));
    }

    [Fact]
    public void The_largest_commands_fit_into_a_record()
    {
        const long Big = (1L << 53) - 1;
        var (id, note) = (new string('\u0001', TransactionalProducer.MaxIdLength), new string('\u0001', MetadataLimits.MaxNoteLength));
        var (topic, group) = (new string('t', TopicNames.MaxLength), new string('g', Core.Runtime.Text.Names.MaxLength));
        var offset = new TransactionOffset(group, topic, 999, Big, note, Big) { Version = Big };
        var transaction = new KafkaTransaction(Big, id, long.MaxValue, TransactionPhase.Committing, DateTimeOffset.MaxValue)
        {
            MergedFrom = Big,
            Partitions = [.. Enumerable.Repeat(new TransactionPartition(topic, 999, Big, Big), 2 * Most)],
            Groups = [.. Enumerable.Repeat(group, Most)],
            Offsets = [.. Enumerable.Repeat(offset, 60), .. Enumerable.Repeat(offset with { Note = "" }, 10_000)],
        };
        var torn = new TornTransaction(id, long.MaxValue, Big, DateTimeOffset.MaxValue, new string('r', 1_000));
        MetadataCommand[] commands =
        [
            .. transaction.ToCommands(),
            new DecideTransaction(Big, true, Big, [.. Enumerable.Repeat(Big, Most)]),
            new SetTransactionReport(new(Big, true) { Torn = [.. Enumerable.Repeat(torn, TransactionReport.MaxListed)] }),
        ];

        Every.Item(commands.Select(c => MetadataCodec.Encode(c).Length), length => Assert.InRange(length, 1, 1 << 20));
    }

    [Fact]
    public void No_transactions_are_mirrored_until_there_is_a_transactional_producer()
    {
        Assert.Null(PortableMetadata.Between(null, _a.State, "a").Transactions);

        _a.Init();

        Assert.NotNull(PortableMetadata.Between(null, _a.State, "a").Transactions);
    }
}
