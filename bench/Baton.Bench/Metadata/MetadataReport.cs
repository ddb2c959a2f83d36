using System.Globalization;
using Spectre.Console;

namespace Baton.Bench.Metadata;

/// <summary>The tables: both ways to commit beside each other and the raw appends of the same run.</summary>
internal static class MetadataReport
{
    /// <returns>Whether a replica missed a command, or differs.</returns>
    public static bool Print(MeasuredMode wal, MeasuredMode quorum)
    {
        AnsiConsole.Write(Modes(wal, quorum));
        Console.WriteLine();
        var table = new Table().Border(TableBorder.Markdown).AddColumns("what, with Metadata:Commit = Wal", "measured");
        Add("follower lag after the leader's response, p50", Samples.Ms(wal.Lag!.Lag.Median));
        Add($"  not replicated within the read's timeout, of {wal.Lag.Lag.Count}", $"{wal.Lag.Forwarded}");
        Add("forwarded by a follower: p50 above the leader's", Samples.Ms(wal.Forwarded.Median - wal.AtLeader.Median));
        if (wal.Recovery is { } recovery)
        {
            Add(
                $"{recovery.Commands:N0} commands: replica recovery from snapshot and tail, through LSN {recovery.RecoveredLsn:N0}",
                Samples.Ms(recovery.RecoveredMs));
            Add("  acknowledged in", Samples.Ms(recovery.Filling.TotalMilliseconds));
            Add("  SIGKILL of the leader → next command acknowledged at another node", Samples.Ms(recovery.Failover.TotalMilliseconds));
            Add("  of which the new leader opens the log", recovery.OpeningMs is { } ms ? Samples.Ms(ms) : "");
            Add("  replicas that differ", recovery.Differing ?? "none");
        }

        AnsiConsole.Write(table);
        return wal.Lag.Forwarded > 0 || wal.Recovery?.Differing is not null;

        void Add(string what, string measured) => table.AddRow(what.EscapeMarkup(), measured.EscapeMarkup());
    }

    private static Table Modes(MeasuredMode wal, MeasuredMode quorum)
    {
        var table = new Table().Border(TableBorder.Markdown).AddColumns("what", "between nodes", "Wal", "Quorum", "Quorum / Wal", "raw append beside Wal", "Wal / raw");
        foreach (var (w, q) in wal.Delays.Zip(quorum.Delays))
        {
            foreach (var (name, share) in new[] { ("p50", 0.5), ("p99", 0.99) })
            {
                Row($"one client, {name}", w, w.Commands.Percentile(share), q.Commands.Percentile(share), w.Raw.Percentile(share));
            }

            table.AddRow("64 clients", $"{w.DelayMs} ms", Rate(w.Many.PerSecond), Rate(q.Many.PerSecond), Ratio(q.Many.PerSecond / w.Many.PerSecond), "", "");
            table.AddRow(
                "64 clients, no-op requests", $"{w.DelayMs} ms", Rate(w.Bare.PerSecond), Rate(q.Bare.PerSecond),
                Ratio(q.Bare.PerSecond / w.Bare.PerSecond), "", "");
            Row("64 clients, request latency, p50", w, w.Many.Requests.Median, q.Many.Requests.Median, null);
            Row("one client, a new topic, p50", w, w.Creations.Median, q.Creations.Median, null);
        }

        table.AddRow(
            "64 clients, 16 per request", "0 ms", Rate(wal.Batched!.PerSecond), Rate(quorum.Batched!.PerSecond),
            Ratio(quorum.Batched!.PerSecond / wal.Batched!.PerSecond), "", "");
        foreach (var (name, w, q) in new[]
        {
            ("64 clients", wal.Delays[0].Many, quorum.Delays[0].Many),
            ("64 clients, 16 per request", wal.Batched!, quorum.Batched!),
        })
        {
            Costs($"{name}: CPU time per command, leader", w.LeaderMicroseconds, q.LeaderMicroseconds);
            Costs($"{name}: both followers", w.FollowerMicroseconds, q.FollowerMicroseconds);
            Costs($"{name}: storage", w.StorageMicroseconds, q.StorageMicroseconds);
            Costs($"{name}: clients and links", w.ClientMicroseconds, q.ClientMicroseconds);
        }

        Row("follower lag, p99", wal.Delays[0], wal.Lag!.Lag.Percentile(0.99), quorum.Lag!.Lag.Percentile(0.99), null);
        Row("forwarded, p50", wal.Delays[0], wal.Forwarded.Median, quorum.Forwarded.Median, null);
        return table;

        void Costs(string what, double w, double q) => table.AddRow(what, "0 ms", Microseconds(w), Microseconds(q), Ratio(q / w), "", "");

        void Row(string what, DelayFigures at, double w, double q, double? raw) =>
            table.AddRow(what, $"{at.DelayMs} ms", Samples.Ms(w), Samples.Ms(q), Ratio(q / w), raw is { } r ? Samples.Ms(r) : "", raw is { } s ? Ratio(w / s) : "");
    }

    private static string Ratio(double ratio) => ratio.ToString("0.00", CultureInfo.InvariantCulture);

    private static string Microseconds(double value) => string.Create(CultureInfo.InvariantCulture, $"{value:0} µs");

    private static string Rate(double perSecond) => string.Create(CultureInfo.InvariantCulture, $"{perSecond:N0}/s");
}
