using System.Runtime.CompilerServices;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Log.Wal;
using Baton.Core.Pairs.Cdc;

namespace Baton.Cli.Promotion.Salvage;

/// <summary><c>salvage --records</c>: prints the records of the listed ranges, one JSON object a line.</summary>
internal static class SalvageRecords
{
    private const int Page = 1_000;

    public static async Task PrintAsync(Asked asked, SalvageView view, CancellationToken cancellationToken)
    {
        var survey = new RecoverySurvey(view);
        await survey.LookUpAsync(asked.Cluster, cancellationToken);
        var client = new ChannelClient(asked.Cluster);
        var unknown = 0L;
        foreach (var salvage in view.Channels)
        {
            var partition = SalvageCommand.PartitionOf(salvage)?.Partition;
            await foreach (var (message, isEarlier) in ReadAsync(client, salvage, salvage.Salvage?.Ranges ?? [], cancellationToken))
            {
                var offset = salvage.Topic is null ? (long?)null : Offsets.Of(message.Lsn);
                var recovery = isEarlier ? RecordRecovery.Earlier : survey.RecoveryOf(message);
                asked.Output.AsciiJson(new { salvage.Topic, salvage.Channel, offset, message, partition, recovery });
                unknown += recovery == RecordRecovery.Unknown ? 1 : 0;
            }
        }

        if (unknown > 0)
        {
            asked.Output.Flush();
            await ExitCode.SayAsync($"The recovery of {Lines.Count(unknown, "record")} of transactions is unknown. {survey.WhyUnknown()}");
        }
    }

    /// <summary>The lost records in these ranges of one channel, in order.</summary>
    public static async IAsyncEnumerable<(ReadMessage Message, bool IsEarlier)> ReadAsync(
        ChannelClient client, ChannelSalvage salvage, IEnumerable<SalvageRange> ranges, [EnumeratorCancellation] CancellationToken ct)
    {
        foreach (var range in ranges)
        {
            var messages = salvage.Topic is null
                ? OfChannelAsync(client, salvage.Channel, range, ct)
                : OfPartitionAsync(client, salvage, range, ct);
            await foreach (var message in messages)
            {
                yield return (message, range.IsEarlier);
            }
        }
    }

    /// <summary>Whether a partition's message belongs to the range.</summary>
    /// <remarks>The other cluster may have an HTTP transaction's messages and lack its commit, so the commit's LSN counts.</remarks>
    public static bool IsSalvage(ReadMessage message, SalvageRange range) => message.Type != WalRecordType.AlterReplicateConfig
        && Holds(range, message.CommitLsn ?? message.Lsn)
        && (range.TxnId is null || message.TxnId == range.TxnId);

    // A transaction's messages come where it was committed, which may be far behind the range that they stand in.
    private static async IAsyncEnumerable<ReadMessage> OfChannelAsync(
        ChannelClient client, string channel, SalvageRange range, [EnumeratorCancellation] CancellationToken ct)
    {
        var (from, left) = (range.FirstLsn, range.Count);
        while (left > 0)
        {
            var route = MessageRoutes.ReadMessages.With(InQuery.From, from).With(InQuery.Max, Page);
            var read = await client.GetAsync(channel, route, ct);
            foreach (var message in read.Messages.Where(m => Holds(range, m.Lsn)))
            {
                yield return message;
                left--;
            }

            if (read.NextLsn > read.LastLsn || read.NextLsn == from)
            {
                yield break;
            }

            from = read.NextLsn;
        }
    }

    private static async IAsyncEnumerable<ReadMessage> OfPartitionAsync(
        ChannelClient client, ChannelSalvage salvage, SalvageRange range, [EnumeratorCancellation] CancellationToken ct)
    {
        var (channel, topic, from) = (salvage.Channel, salvage.Topic, range.FirstLsn);
        var partition = SalvageCommand.PartitionOf(salvage)?.Partition;
        while (from <= range.LastLsn)
        {
            var route = MessageRoutes.ReadMessages.With(InQuery.From, from).With(InQuery.Max, Page).WithFlag(InQuery.Salvage);
            var read = await client.GetAsync(channel, route, ct);
            foreach (var message in read.Messages.Where(m => IsSalvage(m, range)))
            {
                yield return message;
            }

            from = read.NextLsn > from ? read.NextLsn : throw new CannotLookException(
                Printable.Plain(
                    $"{topic}-{partition} has no record at offset {Offsets.Of(from)}, although its salvage goes to offset "
                    + $"{Offsets.Of(range.LastLsn)}."),
                "The output is incomplete. Run it again.");
        }
    }

    private static bool Holds(SalvageRange range, long lsn) => lsn >= range.FirstLsn && lsn <= range.LastLsn;
}
