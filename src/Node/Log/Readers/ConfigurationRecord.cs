using System.Text.Json;
using Baton.Core.Log.Wal;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime.Json;

namespace Baton.Node.Log.Readers;

/// <summary>What readers need of the records that change the replicate configuration.</summary>
internal static class ConfigurationRecord
{
    /// <summary>The record's content.</summary>
    /// <exception cref="JsonException">The payload is no such content: the log holds what no writer of this version wrote.</exception>
    public static AlterReplicateConfigRecord Parse(WalRecord record) =>
        JsonSerializer.Deserialize<AlterReplicateConfigRecord>(record.Payload.Span, BatonJson.Options)
        ?? throw new JsonException("a configuration record holds null");

    /// <summary>Which transactions that were open at the record ended there: all at a forced change, else those that it names; none at an ignored one.</summary>
    public static Func<long, bool> EndsTransaction(WalRecord record)
    {
        var content = Parse(record);
        return content.Message.AlterReplicateConfig switch
        {
            null or { Ignored: true } => _ => false,
            { Forced: true } => _ => true,
            _ => content.RolledBackTxnIds.Contains,
        };
    }

    /// <summary>
    /// The payload without the clusters' tokens and the author, which are for CDC alone. All releases must compute the same checksum of it.
    /// </summary>
    public static ReadOnlyMemory<byte> WithoutTokens(WalRecord record)
    {
        var content = Parse(record);
        if (content.Message.AlterReplicateConfig is not { } change)
        {
            return record.Payload;
        }

        var bare = change with { Configuration = ReplicateTokens.Hidden(change.Configuration)!, By = null, Reason = null };
        return JsonSerializer.SerializeToUtf8Bytes(
            content with { Message = content.Message with { AlterReplicateConfig = bare } },
            BatonJson.Options);
    }
}
