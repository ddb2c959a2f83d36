using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Http.Messages;

namespace Baton.Cli.Log.Messages;

/// <summary>Runs a search step by step. Matches go to standard output, and its progress and result to standard error.</summary>
/// <param name="asked">The command.</param>
/// <param name="client">Has the filter.</param>
/// <param name="printer">Prints the matches.</param>
/// <param name="positions">The partitions. It gets the offset that the search has reached in each.</param>
/// <param name="since">The exact start, if one is given.</param>
internal sealed class TailSearch(
    Asked asked, MessageClient client, MessagePrinter printer, Dictionary<int, string> positions, string? since)
{
    private static readonly TimeSpan ProgressInterval = TimeSpan.FromSeconds(2);

    private string? _cursor = asked.Parsed.GetValue(SearchOptions.Continue);
    private long _messages, _bytes, _matches, _undecoded;
    private string? _undecodedReason;
    private bool _hasSkipped;
    private SearchedPartition? _reached;

    private string Totals => $"Searched {Lines.Count(_messages, "message")} ({Lines.Bytes(_bytes)}) and found {Lines.Number(_matches)}";

    /// <summary>Whether the search is complete.</summary>
    /// <param name="range">The query's partition and offset.</param>
    /// <param name="last">How many of the last matches to print; null for all.</param>
    /// <param name="isLimited">Whether the limits of time and data apply.</param>
    /// <param name="ct">Ctrl-C.</param>
    public async Task<bool> RunAsync(string range, int? last, bool isLimited, CancellationToken ct)
    {
        var maxTime = isLimited ? TimeSpan.FromSeconds(asked.Parsed.GetValue(SearchOptions.MaxSeconds)) : TimeSpan.MaxValue;
        var maxBytes = isLimited ? asked.Parsed.GetValue(SearchOptions.MaxMib) * 1024L * 1024 : long.MaxValue;
        var kept = last is { } count ? new LastMessages(count) : null;
        var (began, reported) = (Machine.Time.GetTimestamp(), Machine.Time.GetTimestamp());
        try
        {
            do
            {
                if (_reached is not null && Machine.Time.GetElapsedTime(reported) >= ProgressInterval)
                {
                    reported = Machine.Time.GetTimestamp();
                    await ExitCode.SayAsync($"{Totals} so far, up to {PlaceOf(_reached)}.");
                }

                var query = range + SearchOptions.Parameter("since", since) + SearchOptions.Parameter("cursor", _cursor);
                await TakeAsync(await client.SearchAsync(query, maxBytes - _bytes, ct), kept);
            }
            while (_cursor is not null && _bytes < maxBytes && Machine.Time.GetElapsedTime(began) < maxTime);
        }
        finally
        {
            // Also after Ctrl-C or a failure, so that the search can be continued.
            kept?.PrintTo(printer);
            asked.Output.Flush();
            await SayResultAsync();
        }

        return _cursor is null;
    }

    private async Task TakeAsync(SearchPage page, LastMessages? kept)
    {
        Action<int, IReadOnlyList<TopicMessage>> take = kept is null ? printer.Print : kept.Add;
        foreach (var (partition, messages, next, _) in page.Partitions)
        {
            take(partition, messages);
            positions[partition] = Lines.Number(next);
            _matches += messages.Count;
        }

        asked.Output.Flush();
        (_cursor, _reached) = (page.Cursor, page.Partitions[^1]);
        (_messages, _bytes, _undecoded) = (_messages + page.SearchedMessages, _bytes + page.SearchedBytes, _undecoded + page.Undecoded);
        _undecodedReason ??= page.UndecodedReason;
        _hasSkipped |= page.Skipped.Count > 0;
        foreach (var sentence in page.Skipped)
        {
            await ExitCode.SayAsync(Printable.Plain(sentence));
        }
    }

    private async Task SayResultAsync()
    {
        if (_reached is null)
        {
            return;
        }

        if (_undecodedReason is not null)
        {
            var reason = (_undecoded > 1 ? "for example, " : "") + Printable.Plain(_undecodedReason);
            await ExitCode.SayAsync($"Searched only the bytes of {Lines.Count(_undecoded, "message")}: {reason}.");
        }

        if (_matches == 0 && _cursor is null)
        {
            await ExitCode.SayAsync("Case counts. Aborted, expired and deleted messages are not searched.");
        }

        var hasGaps = _hasSkipped || _undecodedReason is not null;

        // An age would mean a later time by then.
        var start = since is null ? "" : $"--since {since} ";
        await ExitCode.SayAsync(_cursor is null
            ? $"{Totals}. The search is complete{(hasGaps ? " except for the messages named above" : "")}."
            : $"{Totals}. The search stopped at {PlaceOf(_reached)}. Run it again with {start}--continue {Printable.Plain(_cursor)}");
    }

    private string PlaceOf(SearchedPartition reached) =>
        $"offset {Lines.Number(reached.NextOffset)} of {Lines.Number(reached.EndOffset)} in partition {Lines.Number(reached.Partition)}, "
        + $"with {Lines.Count(positions.Keys.Count(partition => partition > reached.Partition), "more partition")} to go";
}
