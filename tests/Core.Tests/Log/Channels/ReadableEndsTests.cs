using Baton.Core.Log.Channels;
using Baton.Core.Log.Wal;
using FsCheck.Fluent;

namespace Baton.Core.Tests.Log.Channels;

/// <summary>The end that Kafka's clients see, beside what a look at the whole log says.</summary>
public sealed class ReadableEndsTests
{
    [Fact, Tier(Tier.Gate)]
    public void After_any_history_both_ends_are_behind_the_last_message_that_is_shown() =>
        Prop.ForAll(RandomRequests.Series.ToArbitrary(), requests =>
    {
        var channel = RandomRequests.NewChannel();
        foreach (var request in requests)
        {
            RandomRequests.Run(channel, request);
        }

        var (machine, ends) = (new ChannelMachine("b", "b-0", RandomRequests.Low), new ReadableEnds());
        var read = new List<(long Lsn, WalRecord Record)>();
        foreach (var record in channel.Log)
        {
            var before = (ends.All, ends.Committed);
            machine.Apply(machine.LastLsn + record.Positions, record);
            read.Add((machine.LastLsn, record));
            var open = machine.OpenTransactions.Select(t => t.TxnId).ToArray();
            ends.Apply(machine.LastLsn, record, open.Length, open.Contains);
            Assert.Equal(read.LastOrDefault(r => IsMessage(r.Record)).Lsn, ends.All);
            Assert.Equal(read.LastOrDefault(r => r.Lsn <= machine.LastConfirmedLsn && IsShown(r.Lsn, r.Record, read)).Lsn, ends.Committed);
            Assert.True(ends.All >= before.All && ends.Committed >= before.Committed);
        }
    }).AssertHolds(300);

    [Fact, Tier(Tier.Gate)]
    public void One_transaction_that_stays_open_keeps_no_memory_of_the_many_beside_it()
    {
        var ends = new ReadableEnds();
        var most = 0;
        ends.Apply(1, Record(WalRecordType.TxnBegin, 1), 1, _ => true);
        for (var lsn = 2; lsn < 100_000; lsn += 3)
        {
            ends.Apply(lsn, Record(WalRecordType.TxnBegin, lsn), 2, _ => true);
            ends.Apply(lsn + 1, Record(WalRecordType.TxnBody, lsn), 2, _ => true);
            ends.Apply(lsn + 2, Record(WalRecordType.TxnCommit, lsn), 1, id => id == 1);
            Assert.Equal((lsn + 1, 0), (ends.All, ends.Committed));
            most = Math.Max(most, ends.Remembered);
        }

        Assert.InRange(most, 1, 100);
        ends.Apply(100_001, Record(WalRecordType.TxnRollback, 1), 0, _ => false);
        Assert.Equal(ends.All, ends.Committed);
    }

    private static WalRecord Record(WalRecordType type, long txnId) => new() { Type = type, TimeTick = 1, TxnId = txnId };

    private static bool IsMessage(WalRecord record) =>
        record.Type is WalRecordType.Message or WalRecordType.KafkaBatch or WalRecordType.TxnBody;

    private static bool IsShown(long lsn, WalRecord record, List<(long Lsn, WalRecord Record)> log) => record.Type switch
    {
        WalRecordType.Message or WalRecordType.KafkaBatch => true,
        WalRecordType.TxnBody =>
            log.Exists(r => r.Lsn > lsn && r.Record.Type == WalRecordType.TxnCommit
                && r.Record.TxnId == record.TxnId && r.Record.TxnBeginLsn < lsn
            && !log.Exists(
                b =>
                    b.Lsn > lsn && b.Lsn < r.Lsn && b.Record.TxnId == record.TxnId
                        && b.Record.Type is WalRecordType.TxnBegin or WalRecordType.TxnRollback)),
        _ => false,
    };
}
