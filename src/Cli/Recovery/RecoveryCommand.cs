using System.CommandLine;
using System.Globalization;
using Baton.Cli.Clusters;
using Baton.Cli.Text;
using Baton.Core.Api;
using Baton.Core.Cluster;
using Baton.Core.Recovery;
using Spectre.Console;

namespace Baton.Cli.Recovery;

/// <summary>An entry of <c>GET /api/recovery/replicas</c>.</summary>
internal sealed record RecoveryView(
    string Channel, string ReplicaId, ReplicaEndpoint Endpoint, long Epoch, ReplicaProgress State, RecoverySession? Session);

/// <summary>An entry of <c>GET /api/recovery/log</c>.</summary>
internal sealed record RecoveryEntry(
    DateTimeOffset At, long Number, string Channel, string Replica, long SessionId, string Event, string Detail);

/// <summary><c>recovery</c>: how copies come in sync.</summary>
internal static class RecoveryCommand
{
    private static readonly Option<string?> Channel = new("--channel") { Description = "Show only this channel." };
    private static readonly Option<int> Log =
        Number.Option("--log", "Show this many recent events instead, newest last.", byDefault: 0, most: 1_000);

    private static readonly Option<string?> Rebuild = new("--rebuild")
    {
        Description = "Rebuild the replica on this node. Requires --channel.",
        HelpName = "node",
    };

    public static Command Create() => ClusterCommand.Create(
        "recovery", "Show the progress of replica recovery.", RunAsync, Channel, Log, Rebuild, ClusterCommand.Reason);

    private static async Task<int> RunAsync(Asked asked, CancellationToken cancellationToken)
    {
        if (asked.Parsed.GetValue(Rebuild) is { } node)
        {
            return await RebuildAsync(asked, asked.Parsed.GetValue(Channel), node, cancellationToken);
        }

        var channel = asked.Parsed.GetValue(Channel) is { } name ? $"channel={Uri.EscapeDataString(name)}" : "";
        return asked.Parsed.GetValue(Log) is > 0 and var last
            ? Print(asked, await asked.Cluster.GetAsync<IReadOnlyList<RecoveryEntry>>(
                string.Create(CultureInfo.InvariantCulture, $"api/recovery/log?last={last}&{channel}"), cancellationToken))
            : Print(asked,
                await asked.Cluster.GetAsync<IReadOnlyList<RecoveryView>>($"api/recovery/replicas?{channel}", cancellationToken));
    }

    private static async Task<int> RebuildAsync(Asked asked, string? name, string node, CancellationToken cancellationToken)
    {
        var topology = await asked.Cluster.GetAsync<TopologyView>("api/topology", cancellationToken);
        var channel = topology.Channels.FirstOrDefault(c => c.Name == name && c.Replicas.Any(r => r.NodeId == node))
            ?? throw new RefusedException(Printable.Plain($"{node} has no replica of {name ?? "a channel: specify one with --channel"}."));
        var order = new
        {
            Channel = name,
            Epoch = channel.Term,
            Replicas = channel.Replicas.Select(r => new { ReplicaId = r.NodeId }),
            RecoveryTargets = new Dictionary<string, SessionKind>(StringComparer.Ordinal) { [node] = SessionKind.Rebuild },
        };
        var result =
            await asked.Cluster.SendAsync<AssignmentResult>(HttpMethod.Post, "api/recovery/assignments", order, cancellationToken);
        var refused = result.SessionsFailed.Count > 0;
        asked.Print(result, () => asked.Output.Line(refused
            ? "The rebuild did not start: `baton recovery --log 5` shows why."
            : $"The replica is being rebuilt. Follow it: baton recovery{asked.Cluster.Cluster.Argument}"));
        return refused ? ExitCode.Wrong : ExitCode.Clean;
    }

    private static int Print(Asked asked, IReadOnlyList<RecoveryEntry> entries)
    {
        asked.Print(entries, () =>
        {
            foreach (var entry in entries.Reverse())
            {
                var session = $"{entry.Channel}  {entry.Replica}  session {entry.SessionId}";
                asked.Output.Line(Printable.Plain($"{InWords.Time(entry.At)}  {session}  {entry.Event}  {entry.Detail}").TrimEnd());
            }
        });
        return ExitCode.Clean;
    }

    private static int Print(Asked asked, IReadOnlyList<RecoveryView> replicas)
    {
        asked.Print(replicas, () =>
        {
            var table = Lines.Columns("CHANNEL", "REPLICA", "TERM", "STATE", "SESSION");
            foreach (var replica in replicas.OrderBy(r => r.State == ReplicaProgress.InSync))
            {
                table.AddRow(
                    Printable.Cell(replica.Channel),
                    Printable.Cell(replica.ReplicaId),
                    replica.Epoch.ToString(CultureInfo.InvariantCulture),
                    replica.State == ReplicaProgress.InSync ? "InSync" : $"[yellow]{replica.State}[/]",
                    replica.Session is { } session ? Printable.Cell(Text(session)) : "-");
            }

            asked.Output.Console.Write(table);
        });
        return replicas.All(r => r.State == ReplicaProgress.InSync) ? ExitCode.Clean : ExitCode.Wrong;
    }

    private static string Text(RecoverySession session) => session.EndedBecause is { } reason
        ? $"{session.Id} {session.Kind}: ended, {reason}"
        : $"{session.Id} {session.Kind}: {session.Phase}, to LSN {session.TargetLsn}";
}
