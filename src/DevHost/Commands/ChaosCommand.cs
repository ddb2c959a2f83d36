using System.CommandLine;
using System.Diagnostics;
using System.Globalization;
using System.Security.Cryptography;
using Baton.Core.Runtime.Settings;
using Baton.DevHost.Chaos.Rounds;
using Baton.DevHost.Clusters;
using Baton.DevHost.Files;
using Spectre.Console;

namespace Baton.DevHost.Commands;

/// <summary><c>chaos</c>: round after round, two clusters under load of which one is lost at a random moment, and everything that a promotion promises looked for in the logs.</summary>
internal static class ChaosCommand
{
    private const double PromisedFirstWriteMs = 2_000;
    private static readonly Option<int?> Seed = WholeNumber.Optional("--seed", "Random seed for all rounds. Default: a new one.");

    private static readonly Option<int?> Rounds = WholeNumber.Optional(
        "--rounds", "How many rounds, 1 to 100000; 5 when neither this nor --minutes is given.", least: 1, most: 100_000);

    private static readonly Option<TimeSpan?> Minutes = DurationOption.Create(
        "--minutes", "Start no new round after this long.", DurationText.Minute, DurationText.Minute, 10_000 * DurationText.Minute);

    private static readonly Option<int> First = WholeNumber.Option(
        "--first",
        "Number of the first round. With --rounds 1, reruns a single round.",
        byDefault: 1,
        least: int.MinValue,
        most: int.MaxValue);

    private static readonly Option<DirectoryInfo> Data = DataOption.Create(
        "Folder for logs. Each round creates a subfolder, and deletes it if the round passes.", Path.Combine(".baton", "chaos"));

    public static Command Create()
    {
        var command = new Command(
            "chaos",
            "Run two clusters under HTTP load and Kafka transactions, with nodes that die, freeze or become unreachable. "
            + "Lose one cluster at a random moment, promote the other, bring the first back and check the logs. Repeat for each round.");
        foreach (Option option in new Option[] { Seed, Rounds, Minutes, First, Data, ConditionsOption.AsDeployed })
        {
            command.Options.Add(option);
        }

        command.SetAction((parsed, cancellationToken) => WrongOptionException.ToldAsync(() => RunAsync(
            parsed.GetValue(Seed) ?? RandomNumberGenerator.GetInt32(1_000_000),
            parsed.GetValue(First),
            parsed.GetValue(Rounds) ?? (parsed.GetValue(Minutes) is null ? 5 : int.MaxValue),
            parsed.GetValue(Minutes),
            ConditionsOption.Of(parsed),
            DataOption.Prepare(parsed.GetValue(Data)!),
            cancellationToken)));
        return command;
    }

    private static string FlagsOf(Conditions conditions) => conditions == Conditions.Plain
        ? ""
        : $" {UpCommand.Profile.Name} {conditions.Storage?.Name ?? "none"}"
            + (conditions.UsesTls ? $" {ConditionsOption.AsDeployed.Name}" : "");

    private static async Task<int> RunAsync(
        int seed, int first, int rounds, TimeSpan? time, Conditions conditions, string data, CancellationToken cancellationToken)
    {
        var console = Terminal.Console;
        var clock = Stopwatch.StartNew();
        var promotions = new List<PromotionFigures>();
        var ran = 0;
        console.MarkupLine($"[bold]Seed {seed}[/]: repeat these rounds with --seed {seed}{FlagsOf(conditions)}.");
        for (var number = first; ran < rounds && (time is null || clock.Elapsed < time); number++)
        {
            var plan = RoundPlan.Draw(seed, number);
            console.WriteLine();
            console.Write(new Rule($"[bold]Round {number}[/]") { Justification = Justify.Left });
            console.MarkupLine($"[grey]{Markup.Escape(plan.Describe())}[/]");
            var folder = Path.Combine(data, string.Create(CultureInfo.InvariantCulture, $"seed-{seed}-round-{number}-{Environment.ProcessId}"));
            RoundResult result;
            try
            {
                result = await Round.RunAsync(plan, conditions, folder, text => Say(console, clock, text), cancellationToken);
            }
            catch (OperationCanceledException) when (cancellationToken.IsCancellationRequested)
            {
                console.MarkupLine("[grey]Stopped by Ctrl-C; all child processes have exited.[/]");
                break;
            }

            ran++;
            promotions.AddRange(result.Promotions);
            foreach (var figures in result.Promotions)
            {
                Print(console, number, figures);
            }

            if (result.Findings.Count > 0)
            {
                PrintFailure(console, seed, number, conditions, folder, result);
                return 1;
            }

            Remove(folder);
        }

        Conclude(console, seed, ran, promotions, clock.Elapsed);
        return cancellationToken.IsCancellationRequested ? 1 : 0;
    }

    private static void Say(IAnsiConsole console, Stopwatch clock, string text) =>
        console.MarkupLine(string.Create(CultureInfo.InvariantCulture, $"[grey]{clock.Elapsed.TotalSeconds,8:0.0} s  · {Markup.Escape(text)}[/]"));

    private static void Print(IAnsiConsole console, int number, PromotionFigures f)
    {
        var slow = f is { Undisturbed: true, FirstWriteMs: > PromisedFirstWriteMs } ? "  [yellow](more than two seconds)[/]" : string.Empty;
        console.MarkupLine(string.Create(
            CultureInfo.InvariantCulture,
            $"[green]✓[/] round {number}, {f.Promoted} promoted: lag p50 {f.LagP50Ms:0} ms, max {f.LagMaxMs:0} ms; promotion {f.PromotionMs:0} ms; first write {f.FirstWriteMs:0} ms{slow}; {Told(f.RolledBack)} rolled back, {Told(f.Supplemented)} supplemented, {f.Salvaged} to salvage; {f.Messages} messages before"));
        console.WriteLine(string.Create(
            CultureInfo.InvariantCulture,
            $"  Kafka transactions: {f.Kafka.Committed} committed, {f.Kafka.Lost} lost, {f.Kafka.Torn} torn; {f.Kafka.Errors} reconnects"));
    }

    private static string Told(int? count) => count?.ToString(CultureInfo.InvariantCulture) ?? "?";

    private static void PrintFailure(IAnsiConsole console, int seed, int number, Conditions conditions, string folder, RoundResult result)
    {
        console.MarkupLine($"[red bold]Round {number} failed:[/]");
        foreach (var finding in result.Findings.Take(30))
        {
            console.MarkupLine($"  [red]✗[/] {Markup.Escape(finding)}");
        }

        if (result.Findings.Count > 30)
        {
            console.WriteLine($"  and {result.Findings.Count - 30} more");
        }

        console.WriteLine($"The logs of its processes are in {Path.Combine(folder, "logs")}.");
        console.MarkupLine(
            $"To rerun only this round: [bold]{Typed.Local} chaos --seed {seed} --first {number} --rounds 1{FlagsOf(conditions)}[/]");
    }

    private static void Conclude(IAnsiConsole console, int seed, int rounds, List<PromotionFigures> promotions, TimeSpan elapsed)
    {
        if (promotions.Count == 0)
        {
            console.WriteLine("No round finished.");
            return;
        }

        var undisturbed = promotions.Where(p => p.Undisturbed).ToList();
        var table = new Table().Border(TableBorder.Markdown).AddColumns("what", "figure");
        Row("rounds", rounds);
        Row("promotions", promotions.Count);
        Row("messages acknowledged before the promotions", promotions.Sum(p => p.Messages));
        Row("replication lag, median of the rounds' p50 (ms)", Median(promotions.Select(p => p.LagP50Ms)));
        Row("replication lag, maximum (ms)", promotions.Max(p => p.LagMaxMs));
        Row("promotions without another fault", undisturbed.Count);
        if (undisturbed.Count > 0)
        {
            Row("first write after an undisturbed promotion, median (ms)", Median(undisturbed.Select(p => p.FirstWriteMs)));
            Row("first write after an undisturbed promotion, maximum (ms)", undisturbed.Max(p => p.FirstWriteMs));
            Row("of these, above two seconds", undisturbed.Count(p => p.FirstWriteMs > PromisedFirstWriteMs));
        }

        Row("transactions rolled back, where the response arrived", promotions.Sum(p => p.RolledBack ?? 0));
        Row("broadcasts supplemented, where the response arrived", promotions.Sum(p => p.Supplemented ?? 0));
        Row("records listed for salvage", promotions.Sum(p => p.Salvaged));
        Row("Kafka transactions committed", promotions.Sum(p => p.Kafka.Committed));
        Row("of these, lost whole by a promotion", promotions.Sum(p => p.Kafka.Lost));
        Row("Kafka transactions torn, and named by the promotion", promotions.Sum(p => p.Kafka.Torn));
        Row("reconnects of Kafka clients after an error", promotions.Sum(p => p.Kafka.Errors));
        Row("findings", 0);
        console.WriteLine();
        console.Write(table);
        console.MarkupLine(string.Create(CultureInfo.InvariantCulture, $"\n[green bold]Everything was as it must be.[/] Seed {seed}, {elapsed.TotalSeconds:0} s, {Environment.ProcessorCount} cores."));

        void Row(string what, double figure) => table.AddRow(what, figure.ToString("0", CultureInfo.InvariantCulture));
    }

    private static double Median(IEnumerable<double> figures)
    {
        var sorted = figures.Order().ToList();
        return sorted[sorted.Count / 2];
    }

    private static void Remove(string folder)
    {
        try
        {
            FileInUse.Retry(() => Directory.Delete(folder, recursive: true));
        }
        catch (Exception e) when (e is IOException or UnauthorizedAccessException)
        {
            // Logs that stay are no reason to stop.
        }
    }
}
