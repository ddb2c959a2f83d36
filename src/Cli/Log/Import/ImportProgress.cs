using Baton.Cli.Kafka;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Runtime.Text;

namespace Baton.Cli.Log.Import;

/// <summary>Prints the lag every few seconds while it changes, and each stopped or overtaken partition once.</summary>
internal sealed class ImportProgress(Asked asked, Copier copier)
{
    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);

    private readonly HashSet<SourcePartition> _reported = [];
    private readonly HashSet<SourcePartition> _warned = [];
    private long _lastTime = Machine.Time.GetTimestamp();
    private long _lastBytes;
    private string? _lastLine;

    /// <summary>Tells of partitions that have stopped, and of the lag if it is time or <paramref name="isLast"/>.</summary>
    public async Task ReportAsync(bool isLast = false)
    {
        var stopped = copier.Partitions.Where(p => p is { Problem: not null, HasEnded: false }).ToList();
        foreach (var same in stopped.Where(p => _reported.Add(p.Id)).GroupBy(p => p.Problem, StringComparer.Ordinal))
        {
            await ExitCode.SayAsync(Printable.Plain($"Stopped {InWords.Few([.. same.Select(p => p.Id.ToString())])}: {same.Key}."));
        }

        foreach (var overtaken in copier.Partitions.Where(p => p.Warning is not null && _warned.Add(p.Id)))
        {
            await ExitCode.SayAsync(Printable.Plain($"Warning: {overtaken.Warning}."));
        }

        var elapsed = Machine.Time.GetElapsedTime(_lastTime);
        if (elapsed < Interval && !isLast)
        {
            return;
        }

        var bytes = copier.CopiedBytes - _lastBytes;
        var rate = bytes > 0 && !isLast ? $" at {Lines.Bytes((long)(bytes / elapsed.TotalSeconds))}/s" : "";
        var line = $"Copied {Lines.Bytes(copier.CopiedBytes)}{rate}. {Lag()}";
        if (line != _lastLine)
        {
            asked.Say($"{InWords.Time(Machine.Time.GetUtcNow())}  {line}");
        }

        (_lastTime, _lastBytes, _lastLine) = (Machine.Time.GetTimestamp(), copier.CopiedBytes, line);
    }

    /// <summary>A dry run copies nothing, and its command reports the partitions.</summary>
    public void ReportDryRun()
    {
        if (Machine.Time.GetElapsedTime(_lastTime) >= Interval)
        {
            _lastTime = Machine.Time.GetTimestamp();
            asked.Say($"Checked {Lines.Bytes(copier.CopiedBytes)} of what remains to be copied.");
        }
    }

    private string Lag()
    {
        var all = copier.Partitions.Where(p => !p.HasEnded).ToList();
        var behind = all.FindAll(p => p.Lag > 0);
        var text = behind.MaxBy(p => p.Lag) is { } worst
            ? $"Lag: {Lines.Count(behind.Sum(p => p.Lag), "offset")} in {behind.Count} of {Lines.Count(all.Count, "partition")}, "
                + $"most in {worst.Id}."
            : $"Lag: 0 in {Lines.Count(all.Count, "partition")}.";
        if (behind.FindAll(p => p.IsActive && p.Copied >= p.Source.Stable) is { Count: > 0 } waiting)
        {
            text += $" Waiting for an open transaction: {InWords.Few(waiting.ConvertAll(p => p.Id.ToString()))}.";
        }

        return all.FindAll(p => !p.IsActive) is { Count: > 0 } stopped
            ? $"{text} Stopped: {InWords.Few(stopped.ConvertAll(p => p.Id.ToString()))}."
            : text;
    }
}
