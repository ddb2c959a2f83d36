using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using Baton.DevHost.Chaos;
using Baton.DevHost.Commands;
using Baton.KilledWriters;
using Spectre.Console;

namespace Baton.Bench.Wal;

/// <summary>Writers of the log that are killed at random moments, as many as asked. It measures nothing but whether anything acknowledged is lost, doubled or torn.</summary>
internal static class KilledWritersProof
{
    private static readonly TimeSpan ReportEvery = TimeSpan.FromSeconds(10);

    public static Command Command()
    {
        var seed = WholeNumber.Option(
            "--seed", "Random seed for sizes and kill times; random by default", 0, 1_000_000, () => Random.Shared.Next(1_000_000));
        var kills = WholeNumber.Option("--kills", "How many writers are killed", 1, 1_000_000, () => 200);
        var profile = StorageProfileOption.Create();
        var command = new Command("wal-killed", "Kills log writers and checks that every acknowledged append is there, once and intact.")
        {
            seed, kills, profile,
        };
        command.SetAction((parsed, cancellationToken) =>
            RunAsync(parsed.GetValue(seed), parsed.GetValue(kills), parsed.GetValue(profile), cancellationToken));
        return command;
    }

    private static async Task<int> RunAsync(int seed, int kills, StorageProfile? profile, CancellationToken cancellationToken)
    {
        Console.WriteLine($"Seed {seed}: repeat the same writers and kills with --seed {seed}.");
        var (tally, clock) = (new KillTally(), Stopwatch.StartNew());
        var nextReport = ReportEvery;
        await BenchAccount.UseAsync(
            profile,
            account => new KilledWriterRun(account, seed, tally).RunAsync(kills, Report, cancellationToken),
            cancellationToken);
        Print(tally);
        Console.WriteLine($"{clock.Elapsed.TotalSeconds:0} s, {BenchAccount.Describe(profile)}");
        foreach (var problem in tally.Problems.Take(20))
        {
            Console.WriteLine(problem);
        }

        return tally.Problems.Count == 0 ? 0 : 1;

        void Report(KillTally soFar)
        {
            if (clock.Elapsed >= nextReport)
            {
                nextReport = clock.Elapsed + ReportEvery;
                Console.WriteLine(
                    $"{clock.Elapsed.TotalSeconds,6:0} s  {soFar.Kills} kills, {soFar.Acknowledged} appends acknowledged, "
                    + $"{soFar.Records} records, {soFar.Problems.Count} problems");
            }
        }
    }

    private static void Print(KillTally tally)
    {
        var table = new Table().Border(TableBorder.Markdown).AddColumns("what", "count");
        table.AddRow("kills (SIGKILL)", Number(tally.Kills));
        table.AddRow("of them while the writer opened", Number(tally.WhileOpening));
        table.AddRow("segments begun and abandoned by kills", Number(tally.SegmentsAbandoned));
        table.AddRow("segments in the logs", Number(tally.Segments));
        table.AddRow("appends acknowledged", Number(tally.Acknowledged));
        table.AddRow("unacknowledged appends found in the log", Number(tally.Unacknowledged));
        table.AddRow("records checked", Number(tally.Records));
        table.AddRow("lost or misplaced", Number(tally.Lost));
        table.AddRow("twice", Number(tally.Twice));
        table.AddRow("torn", Number(tally.Torn));
        AnsiConsole.Write(table);
    }

    private static string Number(int count) => count.ToString(CultureInfo.InvariantCulture);
}
