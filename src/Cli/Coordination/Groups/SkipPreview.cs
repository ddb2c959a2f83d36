using System.Globalization;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Text;

namespace Baton.Cli.Coordination.Groups;

/// <summary>What <c>groups reset</c> skips. It goes to standard error, so that the output stays one table.</summary>
internal static class SkipPreview
{
    private const int MaxPartitions = 5;
    private const int MaxShownMessages = 5;
    private const int MaxShownLength = 80;

    /// <summary>Read from each partition. A longer range is counted by its offsets.</summary>
    private const int MaxCountedMessages = 1_000;

    /// <summary>Says how many messages are skipped in the first partitions, and in the others together.</summary>
    /// <param name="cluster">The cluster.</param>
    /// <param name="ranges">What is skipped.</param>
    /// <param name="readsMessages">Whether to count them exactly, and show the first ones. A failed read does not stop the reset.</param>
    /// <param name="ct">Ends the reads.</param>
    public static async Task PrintAsync(ClusterApi cluster, List<SkippedRange> ranges, bool readsMessages, CancellationToken ct)
    {
        var described = await Task.WhenAll(ranges.Take(MaxPartitions)
            .Select(async range => readsMessages ? await ReadAsync(cluster, range, ct) : [Heading(range, exactCount: null)]));
        foreach (var line in described.SelectMany(lines => lines))
        {
            await ExitCode.SayAsync(Printable.Plain(line));
        }

        if (ranges.Skip(MaxPartitions).ToList() is [_, ..] others)
        {
            var messages = Lines.Count(others.Sum(range => range.MaxMessages), "message");
            await ExitCode.SayAsync($"This skips up to {messages} of {Lines.Count(others.Count, "more partition")}.");
        }
    }

    private static async Task<List<string>> ReadAsync(ClusterApi cluster, SkippedRange range, CancellationToken ct)
    {
        MessagePage page;
        try
        {
            var max = Math.Min(range.MaxMessages, MaxCountedMessages);
            var query = string.Create(CultureInfo.InvariantCulture, $"offset={range.From}&max={max}");
            page = await PartitionPages.ReadAsync(cluster, range.Partition, query, ct);
        }
        catch (Exception e) when (e is CannotLookException or RefusedException)
        {
            return [Heading(range, exactCount: null), $"  They cannot be shown: {e.Message}"];
        }

        var skipped = page.Messages.Where(message => message.Offset < range.End).ToList();
        var isComplete = page.NextOffset >= range.End;
        List<string> lines = [Heading(range, isComplete ? skipped.Count : null), .. skipped.Take(MaxShownMessages).Select(Row)];
        return skipped.Count > MaxShownMessages || (skipped.Count > 0 && !isComplete) ? [.. lines, "  …"] : lines;
    }

    private static string Heading(SkippedRange range, int? exactCount)
    {
        var count = exactCount is { } exact ? Lines.Count(exact, "message") : $"up to {Lines.Count(range.MaxMessages, "message")}";
        var last = Lines.Number(range.End - 1);
        var offsets = range.From == range.End - 1 ? $"offset {last}" : $"offsets {Lines.Number(range.From)} to {last}";
        return $"This skips {count} of {range.Partition}, at {offsets}.";
    }

    private static string Row(TopicMessage message) =>
        $"  {Lines.Number(message.Offset)}  {InWords.Time(message.Timestamp)}  {StartOf(message.Key)}  {StartOf(message.Value)}";

    private static string StartOf(byte[]? bytes)
    {
        var text = PayloadText.Of(bytes).Text ?? KeyText.Null;
        return text.Length > MaxShownLength ? $"{string.Concat(text.EnumerateRunes().Take(MaxShownLength - 1))}…" : text;
    }
}
