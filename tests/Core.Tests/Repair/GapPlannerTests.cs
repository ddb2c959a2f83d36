using Baton.Core.Coordination.Transactions;
using Baton.Core.Log.Channels;
using Baton.Core.Log.Wal;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Promotion;
using Baton.Core.Repair;
using Baton.Core.Tests.Coordination.Transactions;
using Baton.Core.Tests.Metadata;
using static Baton.Core.Tests.Coordination.Transactions.TestCoordinator;

namespace Baton.Core.Tests.Repair;

/// <summary>
/// A log has a letter for each LSN.
/// <code>
/// x       a lost record
/// _       a record that the planner does not get
/// p       a record without a transaction
/// k c r   a batch, the commit and the rollback of the Kafka transaction that the coordinator may know
/// j       a batch of a Kafka transaction that it has forgotten
/// h e     a record of an HTTP transaction; with e it expires at once
/// 1 2 R   the commit of that transaction, which began at LSN 1 or 2, and its rollback
/// </code>
/// </summary>
public sealed class GapPlannerTests
{
    private const long ForgottenId = 1_000_001, HttpId = 1_000_002;

    private readonly TestCoordinator _coordinator = new();
    private readonly ChannelMachine _stored = new("a", "out-0");
    private long _kafkaId = 1;
    private long _ticksPerLsn = 1_000_000;

    public GapPlannerTests() => _coordinator.Write(Catalogue.Assign("out", 0, "n1", 1, "n1"));

    [Theory]
    [InlineData("kxp", "1-1", "gap")]
    [InlineData("kxk", "", "gap+open")]
    [InlineData("kxc", "", "gap+open")]
    [InlineData("kcxp", "", "gap")]
    [InlineData("xkc", "", "gap")]
    [InlineData("hxh", "1-1", "gap")]
    [InlineData("xh1", "2-2", "gap")]
    [InlineData("xh2", "", "gap")]
    [InlineData("xhR", "", "gap")]
    [InlineData("epxp", "", "gap")]
    public void A_gap_aborts_a_transaction_unless_it_is_of_Kafka_and_goes_on_behind_it(string log, string aborted, string replacements)
    {
        var planner = Read(log);

        Assert.Equal(aborted, string.Join(' ', planner.Aborted.Select(range => $"{range.FirstLsn}-{range.LastLsn}")));
        Assert.Equal(replacements, ReplacementsOf(planner));
    }

    [Theory]
    [InlineData("kxp", true, true, "gap+open")]
    [InlineData("kxp", false, true, "gap+open")]
    [InlineData("pxp", true, true, "gap")]
    [InlineData("pxp", false, false, "gap")]
    public void An_ongoing_transaction_stays_open_and_is_returned_if_it_may_have_lost_records(
        string log, bool includesPartition, bool isReturned, string replacements)
    {
        _kafkaId = _coordinator.Begin(_coordinator.Init(), 1, [includesPartition ? Out0 : Out1]);
        var planner = Read(log);

        var incomplete = planner.Consult(_coordinator.State);

        Assert.Equal(isReturned, incomplete.Count > 0);
        Assert.Equal(replacements, ReplacementsOf(planner));
    }

    [Theory]
    [InlineData("kpp", false, "gap+open")]
    [InlineData("kkp", true, "gap+open")]
    [InlineData("krp", true, "gap")]
    public void A_stored_state_behind_the_loss_shows_what_an_ongoing_transaction_had_there(string was, bool isReturned, string replacements)
    {
        _kafkaId = _coordinator.Begin(_coordinator.Init(), 1, [Out0]);
        Store(was);
        var planner = Read("kxp");

        var incomplete = planner.Consult(_coordinator.State);

        Assert.Equal(isReturned, incomplete.Count > 0);
        Assert.Equal(replacements, ReplacementsOf(planner));
    }

    [Theory]
    [InlineData("kxxp", "gap+open commit")]
    [InlineData("kxp", "commit")]
    [InlineData("k_xp", "gap+open")]
    [InlineData("kjxp", "gap+open")]
    [InlineData("kxxpxp", "gap+open commit, gap")]
    public void A_committed_transaction_gets_one_marker_where_there_is_room(string log, string replacements)
    {
        _kafkaId = _coordinator.Commit(_coordinator.Init(), 1, Out0);
        var planner = Read(log);

        Assert.Empty(planner.Consult(_coordinator.State));

        Assert.Equal(replacements, ReplacementsOf(planner));
    }

    [Fact]
    public void A_marker_does_not_take_the_place_of_the_gap_if_its_tick_would_not_rise()
    {
        _kafkaId = _coordinator.Commit(_coordinator.Init(), 1, Out0);
        _ticksPerLsn = 0;
        var planner = Read("kxp");

        planner.Consult(_coordinator.State);

        Assert.Equal("gap+open", ReplacementsOf(planner));
    }

    [Fact]
    public void A_transaction_that_the_coordinator_is_aborting_is_aborted_by_the_gap()
    {
        var producer = _coordinator.Init();
        _kafkaId = _coordinator.Begin(producer, 1, [Out0]);
        _coordinator.Write(_coordinator.Rules.End(producer, commit: false, _coordinator.Version));
        var planner = Read("kxxp");

        Assert.Empty(planner.Consult(_coordinator.State));

        Assert.Equal("gap", ReplacementsOf(planner));
    }

    [Fact]
    public void A_secondary_does_not_rely_on_a_transaction_that_its_metadata_has_as_ongoing()
    {
        _kafkaId = _coordinator.Begin(_coordinator.Init(), 1, [Out0]);
        var atSecondary = _coordinator.State.With(new SetMirrorState(_coordinator.Secondary().Mirror!));
        var planner = Read("kxp");

        Assert.Empty(planner.Consult(atSecondary));

        Assert.Equal("gap", ReplacementsOf(planner));
    }

    [Fact]
    public void A_gap_lists_no_epoch_that_begins_behind_it()
    {
        var planner = new GapPlanner(_stored);
        EpochStart[] epochs = [new(Epoch: 1, PreviousLsn: 1, Lsn: 2), new(Epoch: 2, PreviousLsn: 2, Lsn: 3)];

        planner.Add(new LsnRange(1, 2), epochs);

        var gap = planner.Replacements().Values.Single().Single().Records.Single();
        Assert.Equal([epochs[0]], LogGap.Of(gap).Epochs);
    }

    [Fact]
    public void A_gap_does_not_abort_a_transaction_that_begins_behind_it_and_was_read_first()
    {
        var planner = Read("_k");

        planner.Add(new LsnRange(1, 1), []);

        Assert.Empty(planner.Aborted);
    }

    [Fact]
    public void A_stored_state_from_before_the_loss_does_not_keep_a_transaction_open()
    {
        Store("k");

        var planner = Read("kxp");

        Assert.Equal("gap", ReplacementsOf(planner));
    }

    [Fact]
    public void An_HTTP_transaction_is_aborted_even_if_an_ongoing_Kafka_transaction_has_its_id()
    {
        _kafkaId = _coordinator.Begin(_coordinator.Init(), 1, [Out0]);
        var planner = new GapPlanner(_stored);
        planner.Add(1, RecordOf('h', 1) with { TxnId = _kafkaId });
        planner.Add(new LsnRange(2, 2), []);

        planner.Consult(_coordinator.State);

        Assert.Equal("gap", ReplacementsOf(planner));
    }

    [Fact]
    public void A_transaction_that_one_gap_aborts_does_not_outlast_the_next()
    {
        _kafkaId = _coordinator.Begin(_coordinator.Init(), 1, [Out0]);
        Store("krp");
        var planner = Read("kxpxp");

        planner.Consult(_coordinator.State);

        Assert.Equal("gap, gap", ReplacementsOf(planner));
    }

    [Fact]
    public void The_gap_stays_if_a_secondary_has_more_commits_than_lost_records()
    {
        _kafkaId = _coordinator.Commit(_coordinator.Init(), 1, Out0);
        var secondId = _coordinator.Commit(_coordinator.Init("y"), 2, Out0);
        var atSecondary = _coordinator.State.With(new SetMirrorState(_coordinator.Secondary().Mirror!));
        var planner = Read("k");
        planner.Add(2, RecordOf('j', 2) with { TxnId = secondId });
        planner.Add(new LsnRange(3, 3), []);

        planner.Consult(atSecondary);

        Assert.Equal("gap", ReplacementsOf(planner));
    }

    private static string ReplacementsOf(GapPlanner planner)
    {
        var ranges = planner.Replacements().Values.Select(batches => batches.SelectMany(batch => batch.Records));
        return string.Join(", ", ranges.Select(records => string.Join(' ', records.Select(NameOf))));

        static string NameOf(WalRecord record) => record.Type switch
        {
            WalRecordType.Gap => LogGap.Of(record).Open is null ? "gap" : "gap+open",
            WalRecordType.TxnCommit => "commit",
            _ => $"{record.Type}",
        };
    }

    private void Store(string log)
    {
        for (var lsn = 1; lsn <= log.Length; lsn++)
        {
            _stored.Apply(lsn, RecordOf(log[lsn - 1], lsn));
        }
    }

    private GapPlanner Read(string log)
    {
        var planner = new GapPlanner(_stored);
        for (var lsn = 1; lsn <= log.Length; lsn++)
        {
            if (log[lsn - 1] == '_')
            {
                continue;
            }

            if (log[lsn - 1] != 'x')
            {
                planner.Add(lsn, RecordOf(log[lsn - 1], lsn));
            }
            else if (lsn == log.Length || log[lsn] != 'x')
            {
                planner.Add(new LsnRange(log[..lsn].TrimEnd('x').Length + 1, lsn), []);
            }
        }

        return planner;
    }

    private WalRecord RecordOf(char letter, long lsn)
    {
        var plain = new WalRecord { Type = WalRecordType.KafkaBatch, TimeTick = 1 + (lsn * _ticksPerLsn) };
        return letter switch
        {
            'k' => plain with { TxnId = _kafkaId, ProducerId = "K1" },
            'j' => plain with { TxnId = ForgottenId, ProducerId = "K2" },
            'c' or 'r' => new TransactionMarker(_kafkaId, ProducerId: 1, Commit: letter == 'c').ToRecord(plain.TimeTick, firstLsn: 1),
            'h' or 'e' => plain with { Type = WalRecordType.TxnBody, TxnId = HttpId, KeepaliveMs = letter == 'e' ? 1 : 0 },
            '1' or '2' => plain with { Type = WalRecordType.TxnCommit, TxnId = HttpId, TxnBeginLsn = letter - '0' },
            'R' => plain with { Type = WalRecordType.TxnRollback, TxnId = HttpId, TxnBeginLsn = 1 },
            _ => plain,
        };
    }
}
