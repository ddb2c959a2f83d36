using System.Globalization;
using System.Text.RegularExpressions;
using Baton.Cluster.Tests.Commands.Import;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Http.Routes;
using Baton.Core.Runtime;
using Baton.Kafka.Messages;
using GroupMember = Baton.Cluster.Tests.Harness.Clients.GroupMember;

namespace Baton.Cluster.Tests.ReleasedScripts;

/// <summary>Runs the steps of a transcript in a test cluster, and writes a new one. The README has the format.</summary>
internal sealed partial class ScriptRun(TestCluster cluster)
{
    public const string Prompt = "$ baton ";

    private const string Result = "  ";
    private const string RestoreVariable = "$RESTORE";

    /// <summary>The transcript's own lines, with this build's results in place of the recorded ones.</summary>
    public static async Task<List<string>> RunAsync(ClusterPlan plan, IEnumerable<string> transcript)
    {
        var lines = new List<string>();
        await TestCluster.RunAsync(plan, async cluster =>
        {
            var run = new ScriptRun(cluster);
            foreach (var line in transcript.Where(line => !line.StartsWith(Result, StringComparison.Ordinal)))
            {
                lines.Add(line);
                if (line.StartsWith(Prompt, StringComparison.Ordinal))
                {
                    lines.AddRange((await run.CallAsync(line[Prompt.Length..])).Select(result => Result + result));
                }
                else if (line.StartsWith('!'))
                {
                    await run.ActAsync(line.Split(' ')[1..]);
                }
            }
        });
        return lines;
    }

    private async Task<IEnumerable<string>> CallAsync(string line)
    {
        var parts = line.Split(" | grep ");
        var result = await cluster.Operator.RunAsync(await ExpandRestoreAsync(Expand(parts[0])));
        var rows = result.Rows.Select(Mask).Where(row => !Progress().IsMatch(row));
        if (parts is [_, var pattern])
        {
            rows = rows.SelectMany(row => Regex.Matches(row, pattern, RegexOptions.None, TimeSpan.FromMinutes(1)).Select(m => m.Value));
        }

        return rows.Append($"[exit {result.ExitCode}]");
    }

    private string Expand(string command) => Variable().Replace(command, variable => variable.Value switch
    {
        "$SECRETS" => cluster.Operator.SaveSecrets(cluster.A),
        "$CONTROL_PLANE" => cluster.A.ControlPlaneUrl.ToString(),
        "$SOURCE" => Move.OptionFor(cluster, cluster.B),
        "$WITNESS" => cluster.WitnessUrl,
        RestoreVariable => RestoreVariable,
        var other => throw new InvalidOperationException($"There is no variable {other}."),
    });

    private async Task<string> ExpandRestoreAsync(string command)
    {
        if (!command.Contains(RestoreVariable, StringComparison.Ordinal))
        {
            return command;
        }

        var list = await cluster.Operator.GetAsync(cluster.A, RestoreRoutes.ListRestores);
        return command.Replace(RestoreVariable, list!.Restores.MaxBy(restore => restore.StartedAt)!.Id, StringComparison.Ordinal);
    }

    private async Task ActAsync(string[] words)
    {
        switch (words)
        {
            case ["wait", var seconds, "s"]:
                await cluster.AdvanceAsync(TimeSpan.FromSeconds(int.Parse(seconds, CultureInfo.InvariantCulture)));
                break;
            case ["kill", var region]:
                cluster.Regions.Single(r => r.Id == region).KillForNow();
                break;
            case ["start", var region]:
                await cluster.Regions.Single(r => r.Id == region).StartAsync();
                break;
            case ["begin", var id, var topic]:
                var producer = await TransactionalProducer.InitAsync(new KafkaClient(cluster, id, new()), id, timeoutMs: 3_600_000);
                await producer.AddPartitionsAsync(new TopicPartitions(topic, [0]));
                await producer.SendAsync(topic, 0, new Message(-1, "k", "uncommitted"));
                break;
            case ["join", var group, var topic]:
                await new GroupMember(new KafkaClient(cluster, group, new()), group, topic) { SessionTimeoutMs = 300_000 }.JoinAsync();
                break;
            default:
                throw new InvalidOperationException($"There is no step '{string.Join(' ', words)}'.");
        }
    }

    private string Mask(string row)
    {
        row = row.Replace(ProgramVersion.Number, "VERSION", StringComparison.Ordinal);
        row = row.Replace(@"\u002B", "+", StringComparison.Ordinal);
        row = Size().Replace(row, "SIZE");
        row = Time().Replace(row, "TIME");
        row = Id().Replace(row, "ID");
        return Duration().Replace(row, "DURATION");
    }

    [GeneratedRegex(@"\$[A-Z_]+", RegexOptions.None, 60_000)]
    private static partial Regex Variable();

    [GeneratedRegex(@"(\d{4}-\d\d-\d\d[ T])?\d\d:\d\d(:\d\d(\.\d+)?)?(Z|\+00:00)?", RegexOptions.ExplicitCapture, 60_000)]
    private static partial Regex Time();

    [GeneratedRegex(@"\b[0-9a-f]{11,}\b|[\w-]{32,}|(?<=\bid |Id"":)\d+", RegexOptions.None, 60_000)]
    private static partial Regex Id();

    [GeneratedRegex(@"\b\d[\d.,]* ?(ms|s|min)\b( \d+ ?s\b)?", RegexOptions.ExplicitCapture, 60_000)]
    private static partial Regex Duration();

    [GeneratedRegex(@"\b\d[\d.,]* (B|KiB|kB)\b|(?<=Bytes"":)\d+", RegexOptions.ExplicitCapture, 60_000)]
    private static partial Regex Size();

    // The steps of an operation, as polls happen to see them.
    [GeneratedRegex("^(DURATION (?!Report )|TIME Copied )", RegexOptions.ExplicitCapture, 60_000)]
    private static partial Regex Progress();
}
