using System.CommandLine;
using Baton.Cli.Pairs.Protection;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime.Settings;
using Baton.Core.Runtime.Text;
using Baton.DevHost.Commands;
using Spectre.Console;

namespace Baton.Cli.Pairs.Verify;

/// <summary><c>verify</c>: proves that two clusters have the same topics, offsets and records.</summary>
internal static class VerifyClustersCommand
{
    private const int MostRows = 40;
    private const int DefaultWaitSeconds = 10;

    private static readonly Argument<string[]> Names = new("clusters")
    {
        Description = "The other cluster, or both, by their names in `baton clusters`. Default: the others in this one's configuration.",
        Arity = new ArgumentArity(0, 2),
    };

    private static readonly Option<int> Wait = DurationOption.Seconds(
        "--wait", "How long a secondary gets to catch up, in each step of the comparison.", DefaultWaitSeconds, 3_600);

    private static readonly Option<Func<DateTimeOffset, DateTimeOffset>?> Since =
        SinceOption.Create("Compare only the records that were appended since then.");

    private static readonly Option<string[]> Topic = new("--topic")
    {
        Description = "Compare only this topic, or those that match a pattern such as 'orders*'. May be repeated.",
    };

    public static Command Create() => ClusterCommand.Create(
        "verify",
        "Compare the topics, configs, offsets, users and record checksums of two clusters. "
        + "Exit code: 0 equal, 1 they differ, 2 a cluster could not be queried.",
        First,
        RunAsync,
        Names,
        Since,
        Topic,
        Wait);

    private static NamedCluster First(ParseResult parsed) => (parsed.GetValue(Names), parsed.GetValue(NamedCluster.Option)) switch
    {
        ([var first, var second], { } third) when third != first && third != second => throw new CannotLookException(
            SettingText.Line(NamedCluster.Option.Name, third, "two other clusters are named already."), "Leave it out."),
        ([var first, _], _) => NamedCluster.Of(first),
        _ => NamedCluster.Of(parsed),
    };

    private static async Task<int> RunAsync(Asked asked, CancellationToken cancellationToken)
    {
        try
        {
            var mine = await VerifiedCluster.ReadAsync(asked.Cluster, cancellationToken);
            var comparisons = new List<Comparison>();
            foreach (var name in asked.Parsed.GetValue(Names) is [.., var other] ? [other] : await ConfiguredAsync(mine))
            {
                comparisons.Add(await CompareAsync(asked, mine, name, cancellationToken));
            }

            var result = new Verification(comparisons.TrueForAll(c => c.Differences.Count == 0), comparisons);
            asked.Print(result, () => comparisons.ForEach(c => Print(asked.Output, c)));
            return result.Equal ? ExitCode.Clean : ExitCode.Wrong;
        }
        catch (RefusedException e)
        {
            // Exit code 1 must mean a difference.
            throw new CannotLookException($"A cluster rejected a read: {e.Message.TrimEnd('.')}.", "`baton status` shows its state.");
        }
    }

    private static async Task<IReadOnlyList<string>> ConfiguredAsync(VerifiedCluster mine)
    {
        var profiles = ClusterProfiles.Read();
        var others = (mine.View.Configuration?.Clusters ?? []).OfType<ReplicateCluster>().Where(c => c.ClusterId != mine.Id);
        var byProfile = others.ToLookup(profiles.NameOf, c => c.ClusterId!, StringComparer.Ordinal);
        var unconnected = Printable.Plain(InWords.Few([.. byProfile[null]]));
        if (byProfile.Select(p => p.Key).OfType<string>().ToList() is not { Count: > 0 } names)
        {
            throw unconnected.Length > 0
                ? new CannotLookException($"No other cluster of the configuration is connected: {unconnected}.", "Use `baton connect`.")
                : new CannotLookException(
                    Printable.Plain($"The configuration of {mine.Name} has no other cluster."), "Name one: baton verify OTHER");
        }

        if (unconnected.Length > 0)
        {
            await ExitCode.SayAsync($"Not compared, because `baton clusters` does not know them: {unconnected}.");
        }

        return names;
    }

    private static async Task<Comparison> CompareAsync(Asked asked, VerifiedCluster mine, string name, CancellationToken cancellationToken)
    {
        using var other = new ClusterApi(NamedCluster.Of(name));
        if (other.Cluster.RequireControlPlane() == asked.Cluster.Cluster.Profile.ControlPlane)
        {
            throw new CannotLookException(
                Printable.Plain($"{name} would be compared with itself."), "Name two clusters: baton verify ONE OTHER");
        }

        var theirs = await VerifiedCluster.ReadAsync(other, cancellationToken);

        // Nothing catches up between clusters that are not attached to each other.
        var isAttached = PrimaryOf(mine) == PrimaryOf(theirs);
        var wait = TimeSpan.FromSeconds(isAttached ? asked.Parsed.GetValue(Wait) : 0);
        var run = new VerifyRun(mine, theirs, wait, asked.Say)
        {
            Since = asked.Parsed.GetValue(Since)?.Invoke(asked.Cluster.Now),
            Topics = asked.Parsed.GetValue(Topic) is { Length: > 0 } patterns ? new TopicFilter(patterns, []) : null,
        };
        return await ClusterComparison.RunAsync(run, cancellationToken);

        static string PrimaryOf(VerifiedCluster cluster) => cluster.Source ?? cluster.Id;
    }

    private static void Print(Output output, Comparison comparison)
    {
        var (both, differences) = (string.Join(" and ", comparison.Clusters), comparison.Differences);
        var table = Lines.Columns("TOPIC", "PARTITION", "DIFFERENCE");
        foreach (var difference in differences.Take(MostRows))
        {
            table.AddRow(
                Printable.Cell(difference.Topic ?? "-"),
                difference.Partition is { } p ? Lines.Number(p) : "-",
                Printable.Cell(difference.Detail));
        }

        if (differences.Count > 0)
        {
            output.Console.Write(table);
        }

        if (differences.Count > MostRows)
        {
            output.Line($"and {Lines.Number(differences.Count - MostRows)} more; --json lists all");
        }

        foreach (var note in comparison.NotCompared)
        {
            output.Line(Printable.Plain($"Not compared. {note}"));
        }

        var counts = $"{Lines.Count(comparison.Topics, "topic")}, {Lines.Count(comparison.Partitions, "partition")}, "
            + $"{Lines.Count(comparison.Groups, "group")}";
        output.Console.MarkupLine(differences.Count == 0
            ? $"[green]{Printable.Cell(both)} are equal:[/] {counts}, {Lines.Count(comparison.Records, "record")}."
            : $"[red]{Printable.Cell(both)} differ:[/] {Lines.Count(differences.Count, "difference")}. Compared: {counts}.");
    }
}
