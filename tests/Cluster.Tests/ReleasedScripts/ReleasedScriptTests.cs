using System.CommandLine;
using Baton.Cli;
using Baton.Cluster.Tests.Harness.Clusters;

namespace Baton.Cluster.Tests.ReleasedScripts;

/// <summary>A script that was written for the previous release gets the same exit codes, result lines and effects today.</summary>
public sealed class ReleasedScriptTests
{
    private static readonly string Folder = Path.Combine(DocsPage.Root, "tests/Cluster.Tests/ReleasedScripts");
    private static readonly bool IsRecording = Environment.GetEnvironmentVariable("BATON_SCRIPTS") == "record";

    /// <summary>Where the release was wrong: its lines, today's, and why. A new meaning is no correction: it gets a new flag.</summary>
    private static readonly (string Script, string Recorded, string Today, string Reason)[] Corrections = [];

    /// <summary>The changelog's upgrade steps: the command before which a script needs one, and its lines.</summary>
    private static readonly (string Script, string Before, string[] Lines)[] UpgradeSteps = [];

    /// <summary>The commands that no script can run here, with their subcommands.</summary>
    private static readonly (string Command, string Reason)[] Exceptions =
    [
        ("local", "It starts processes. DevHost.Tests runs it."),
        ("wal", "It reads storage over real sockets. Cli.Tests runs it."),
    ];

    [Theory]
    [InlineData("topics", 1, 1)]
    [InlineData("restores", 1, 1)]
    [InlineData("groups-and-users", 1, 1)]
    [InlineData("nodes", 1, 3)]
    [InlineData("pair", 2, 1)]
    [InlineData("import", 2, 1)]
    [InlineData("deploy", 2, 1)]
    public async Task A_script_has_its_recorded_results(string script, int regions, int nodes)
    {
        var file = Path.Combine(Folder, $"{script}.txt");
        var expected = File.ReadAllLines(file);
        foreach (var step in UpgradeSteps.Where(s => s.Script == script))
        {
            var index = Array.IndexOf(expected, step.Before);
            expected = [.. expected[..index], .. step.Lines, .. expected[index..]];
        }

        var plan = new ClusterPlan { Regions = regions, Nodes = nodes, Gateways = 1, IsUndeployed = script == "deploy" };
        var actual = await ScriptRun.RunAsync(plan, expected);

        if (IsRecording)
        {
            File.WriteAllLines(file, actual);
            return;
        }

        foreach (var correction in Corrections.Where(c => c.Script == script))
        {
            var transcript = string.Join('\n', expected);
            Assert.Contains(Indented(correction.Recorded), transcript, StringComparison.Ordinal);
            expected = transcript.Replace(Indented(correction.Recorded), Indented(correction.Today), StringComparison.Ordinal).Split('\n');
        }

        var same = expected.Zip(actual).TakeWhile(pair => pair.First == pair.Second).Count();
        Assert.True(
            same == expected.Length && same == actual.Count,
            $"{script}.txt differs from line {same + 1} on. Today's transcript:\n{string.Join('\n', actual)}");
    }

    [Fact]
    public void The_scripts_use_every_command_of_the_recorded_release()
    {
        var file = Path.Combine(Folder, "commands.list");
        if (IsRecording)
        {
            File.WriteAllLines(file, CommandsOf(CommandLine.Root));
        }

        var commands = File.ReadAllLines(file);
        var used = Directory.GetFiles(Folder, "*.txt").SelectMany(File.ReadAllLines)
            .Where(line => line.StartsWith(ScriptRun.Prompt, StringComparison.Ordinal))
            .Select(line => commands.Where(command => BeginsWith(line[ScriptRun.Prompt.Length..], command)).MaxBy(c => c.Length));

        var unused = commands.Except(used, StringComparer.Ordinal).Where(command => !Exceptions.Any(e => BeginsWith(command!, e.Command)));

        Assert.NotEmpty(commands);
        Assert.Empty(unused);
    }

    private static string Indented(string lines) => $"\n  {lines.Replace("\n", "\n  ", StringComparison.Ordinal)}\n";

    private static bool BeginsWith(string line, string command) => $"{line} ".StartsWith($"{command} ", StringComparison.Ordinal);

    private static IEnumerable<string> CommandsOf(Command parent) => parent.Subcommands.Where(command => !command.Hidden)
        .SelectMany(command => CommandsOf(command).Select(below => $"{command.Name} {below}").Prepend(command.Name));
}
