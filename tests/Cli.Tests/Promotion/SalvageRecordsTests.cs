extern alias cli;

using Baton.Core.Http.Messages;
using Baton.Core.Log.Wal;
using Baton.Core.Pairs.Cdc;
using cli::Baton.Cli.Promotion.Salvage;

namespace Baton.Cli.Tests.Promotion;

/// <summary>Which messages of a partition <c>salvage --records</c> prints.</summary>
public sealed class SalvageRecordsTests
{
    [Fact]
    public void A_message_belongs_where_it_was_committed()
    {
        ReadMessage[] read = [Message(3) with { CommitLsn = 5 }, Message(7), Message(6) with { CommitLsn = 40 }, Message(41)];

        Assert.Equal([3, 7], LsnsIn(new SalvageRange(5, 7, 2), read));
    }

    [Fact]
    public void A_range_that_names_a_transaction_has_only_its_messages()
    {
        var read = Enumerable.Range(1, 3).Select(lsn => Message(lsn) with { TxnId = lsn % 2 });

        Assert.Equal([1, 3], LsnsIn(new SalvageRange(1, 3, 2) { TxnId = 1 }, read));
    }

    private static ReadMessage Message(long lsn) => new(lsn, lsn, WalRecordType.Message, null, null, [1]);

    private static IEnumerable<long> LsnsIn(SalvageRange range, IEnumerable<ReadMessage> read) =>
        read.Where(message => SalvageRecords.IsSalvage(message, range)).Select(message => message.Lsn);
}
