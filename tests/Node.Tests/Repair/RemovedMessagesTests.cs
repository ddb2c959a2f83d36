using Baton.Core.Log.Wal;
using Baton.Node.Repair;
using Baton.Storage.Wal;

namespace Baton.Node.Tests.Repair;

/// <summary>A letter is a message of that key, in a transaction if it is a capital. + commits that, and - aborts it.</summary>
public sealed class RemovedMessagesTests
{
    [Theory]
    [InlineData("abab", 4, 9, "1 2")]
    [InlineData("abab", 3, 9, "1")]
    [InlineData("abab", 4, 1, "1")]
    [InlineData("aAb+", 3, 9, "1")]
    [InlineData("aAb-", 3, 9, "2")]
    [InlineData("aAb", 3, 9, "")]
    [InlineData("Aab+", 4, 9, "1")]
    [InlineData("aA-", 3, 9, "")]
    public void Only_committed_and_compacted_messages_replace_others(string log, long compactedLsn, int maxMessages, string removed)
    {
        var messages = new RemovedMessages(compactedLsn, expiredLsn: 0, maxMessages);
        foreach (var (index, sign) in log.Index())
        {
            var type = sign switch
            {
                '+' => WalRecordType.TxnCommit,
                '-' => WalRecordType.TxnRollback,
                _ => char.IsLower(sign) ? WalRecordType.Message : WalRecordType.TxnBody,
            };
            var (key, txnId) = ($"{char.ToUpperInvariant(sign)}", char.IsLower(sign) ? 0 : 1);
            messages.Add(new WalEntry(index + 1, 1, new WalRecord { Type = type, TimeTick = index, Key = key, TxnId = txnId }));
        }

        Assert.Equal(removed, string.Join(' ', messages.Lsns()));
    }
}
