using System.CommandLine;
using System.Globalization;
using Baton.Cli.Metadata.Partitions;
using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Recovery;
using Baton.Core.Runtime.Text;
using Spectre.Console;

namespace Baton.Cli.Recovery;

/// <summary>An entry of <c>GET /api/recovery/log</c>.</summary>
internal sealed record RecoveryEntry(
    DateTimeOffset At, long Number, string Channel, string Replica, long SessionId, string Event, string Detail);

/// <summary><c>recovery</c>: how copies come in sync.</summary>
internal static class RecoveryCommand
{
    private static readonly Option<string?> Channel =
        new("--partition", "--channel") { Description = $"Show only this one. {PartitionArgument.Help}" };

    private static readonly Option<int> Log =
        Number.Option("--log", "Show this many recent events instead, newest last.", byDefault: 0, most: 1_000);

    private static readonly Option<string?> Rebuild = new("--rebuild")
    {
        Description = "Rebuild the replica on this node. Requires --partition.",
        HelpName = "node",
    };

    public static Command Create() => ClusterCommand.Create(
        "recovery",
        "Show the progress of replica recovery.",
        RunAsync, Channel, Log, Rebuild, PartitionNamesReader.Internals, ClusterCommand.Reason);

    private static async Task<int> RunAsync(Asked asked, CancellationToken cancellationToken)
    {
        var topology = await asked.Cluster.CallAsync(TopologyRoutes.ReadTopology, cancellationToken);
        var names = await PartitionNamesReader.ReadAsync(asked.Cluster, topology, cancellationToken);
        var typed = asked.Parsed.GetValue(Channel);
        if (asked.Parsed.GetValue(Rebuild) is { } node)
        {
            var channel = names.Resolve(typed ?? throw new RefusedException("--rebuild needs --partition."), topology);
            return await RebuildAsync(asked, channel, names.Of(channel.Name), node, cancellationToken);
        }

        if (asked.Parsed.GetValue(Log) is > 0 and var last)
        {
            return await ShowLogAsync(asked, last, typed is null ? null : LoggedChannel(typed, names, topology), names, cancellationToken);
        }

        var wanted = typed is null ? null : names.Resolve(typed, topology).Name;
        var route = RecoveryRoutes.ReadRecoveries.With(InQuery.Channel, wanted);
        return Print(asked, await asked.Cluster.CallAsync(route, cancellationToken), names);
    }

    // The log outlives a channel, which is then found by its stored name.
    private static string LoggedChannel(string typed, PartitionNames names, TopologyView topology) => Names.IsValidId(typed)
        ? names.TryResolve(typed, [.. topology.Channels.Select(c => c.Name)]) ?? typed
        : names.Resolve(typed, topology).Name;

    private static async Task<int> RebuildAsync(
        Asked asked, ChannelView channel, string shown, string node, CancellationToken cancellationToken)
    {
        if (channel.Replicas.All(r => r.NodeId != node))
        {
            throw new RefusedException(Printable.Plain($"{node} has no replica of {shown}."));
        }

        var order = new AssignmentsRequest(
            channel.Name,
            channel.Term,
            [.. channel.Replicas.Select(r => new AssignedReplicaRequest(r.NodeId))],
            new Dictionary<string, SessionKind>(StringComparer.Ordinal) { [node] = SessionKind.Rebuild });
        var result = await asked.Cluster.CallAsync(RecoveryRoutes.AssignRecovery.Sending(order), cancellationToken);
        var refused = result.SessionsFailed.Count > 0;
        asked.Print(result, () => asked.Output.Line(refused
            ? "The rebuild did not start: `baton recovery --log 5` shows why."
            : $"The replica is being rebuilt. Follow it: baton recovery{asked.Cluster.Cluster.Argument}"));
        return refused ? ExitCode.Wrong : ExitCode.Clean;
    }

    private static async Task<int> ShowLogAsync(Asked asked, int last, string? channel, PartitionNames names, CancellationToken ct)
    {
        var route = RecoveryRoutes.ReadRecoveryLog.With(InQuery.Last, last).With(InQuery.Channel, channel);
        var entries = await asked.Cluster.CallAsync(route.As<IReadOnlyList<RecoveryEntry>>(), ct);
        if (entries.Any(e => PartitionNames.HasStoredName(names.Of(e.Channel))))
        {
            // They are of deleted topics.
            names = await PartitionNamesReader.ReadAsync(asked.Cluster, ct);
        }

        var shown = asked.Parsed.GetValue(PartitionNamesReader.Internals) ? PartitionNames.None : names;
        asked.Print(names, entries, () =>
        {
            foreach (var entry in entries.Reverse())
            {
                var session = $"{shown.Of(entry.Channel)}  {entry.Replica}  session {entry.SessionId}";
                asked.Say($"{InWords.Time(entry.At)}  {session}  {entry.Event}  {shown.InText(entry.Detail)}");
            }
        });
        return ExitCode.Clean;
    }

    private static int Print(Asked asked, IReadOnlyList<RecoveryView> replicas, PartitionNames names)
    {
        var shown = asked.Parsed.GetValue(PartitionNamesReader.Internals) ? PartitionNames.None : names;
        asked.Print(names, replicas, () =>
        {
            var heading = replicas.Any(r => shown.IsPartition(r.Channel)) ? "PARTITION" : "CHANNEL";
            var table = Lines.Columns(heading, "REPLICA", "TERM", "STATE", "SESSION");
            foreach (var replica in replicas.OrderBy(r => r.State == ReplicaProgress.InSync))
            {
                table.AddRow(
                    Printable.Cell(shown.Of(replica.Channel)),
                    Printable.Cell(replica.ReplicaId),
                    replica.Epoch.ToString(CultureInfo.InvariantCulture),
                    replica.State == ReplicaProgress.InSync ? "InSync" : $"[yellow]{replica.State}[/]",
                    replica.Session is { } session ? Printable.Cell(Text(session, replica.Channel, shown)) : "-");
            }

            asked.Output.Console.Write(table);
        });
        return replicas.All(r => r.State == ReplicaProgress.InSync) ? ExitCode.Clean : ExitCode.Wrong;
    }

    private static string Text(RecoverySession session, string channel, PartitionNames names)
    {
        if (session.EndedBecause is { } reason)
        {
            return $"{session.Id} {session.Kind}: ended, {names.InText(reason)}";
        }

        // The end offset follows the last record, so it has the number of that record's LSN.
        var unit = names.IsPartition(channel) ? "end offset" : "LSN";
        return $"{session.Id} {session.Kind}: {session.Phase}, to {unit} {session.TargetLsn}";
    }
}
