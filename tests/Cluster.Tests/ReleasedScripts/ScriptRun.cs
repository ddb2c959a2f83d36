using System.Globalization;
using System.Text;
using System.Text.RegularExpressions;
using Baton.Cluster.Tests.Commands.Deploy;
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
internal sealed partial class ScriptRun(TestCluster cluster, string? pairFile)
{
    public const string Prompt = "$ baton ";

    private const string Result = "  ";
    private const string RestoreVariable = "$RESTORE";
    private const string LoopbackGateway = "127.0.0.2";

    private string _password = "";

    /// <summary>The transcript's own lines, with this build's results in place of the recorded ones.</summary>
    public static async Task<List<string>> RunAsync(ClusterPlan plan, IEnumerable<string> transcript)
    {
        var lines = new List<string>();
        if (plan.IsUndeployed)
        {
            await DeployScene.RunAsync(scene => new ScriptRun(scene.Cluster, scene.CommandLine()[1]).ReplayAsync(transcript, lines));
        }
        else
        {
            await TestCluster.RunAsync(plan, cluster => new ScriptRun(cluster, pairFile: null).ReplayAsync(transcript, lines));
        }

        return lines;
    }

    private async Task ReplayAsync(IEnumerable<string> transcript, List<string> lines)
    {
        // A password is sent only over TLS or to loopback.
        cluster.Network.Balance(LoopbackGateway, cluster.A.Gateways.Select(gateway => gateway.Host));
        foreach (var line in transcript.Where(line => !line.StartsWith(Result, StringComparison.Ordinal)))
        {
            lines.Add(line);
            if (line.StartsWith(Prompt, StringComparison.Ordinal))
            {
                lines.AddRange((await CallAsync(line[Prompt.Length..])).Select(result => Result + result));
            }
            else if (line.StartsWith('!'))
            {
                await ActAsync(line.Split(' ')[1..]);
            }
        }
    }

    private async Task<CommandResult> PipeAsync(string[] commands)
    {
        var result = await cluster.Operator.RunAsync(await ExpandRestoreAsync(Expand(commands[0])));
        if (commands.Length > 1)
        {
            cluster.Operator.Input = Encoding.UTF8.GetBytes($"{result.Printed}\n");
            return await PipeAsync(commands[1..]);
        }

        if (commands[0].StartsWith("users add ", StringComparison.Ordinal))
        {
            _password = result.Printed.Split(' ')[^1];
        }

        cluster.Operator.Input = [];
        return result;
    }

    private async Task<IEnumerable<string>> CallAsync(string line)
    {
        var parts = line.Split(" | grep ");
        var result = await PipeAsync(parts[0].Split(" | baton "));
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
        "$GATEWAY" => $"http://{LoopbackGateway}",
        "$PASSWORD" => _password,
        "$PAIR_FILE" when pairFile is not null => pairFile,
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
            case ["input", .. var texts]:
                var input = Expand(string.Join('\n', texts)).Replace(@"\r", "\r", StringComparison.Ordinal);
                cluster.Operator.Input = Encoding.UTF8.GetBytes($"{input}\n");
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
