using System.CommandLine;
using System.Globalization;
using System.Text.Json;
using Baton.Cli.Clusters;
using Baton.Cli.Text;
using Baton.Core.Api;
using Spectre.Console;

namespace Baton.Cli.Salvage;

/// <summary><c>salvage</c>: what only this cluster has since another was promoted in its place.</summary>
internal static class SalvageCommand
{
    private const int Page = 1_000;

    private static readonly Option<bool> Records = new("--records")
    {
        Description = "Print the records themselves, one JSON object a line, with payloads in base64.",
    };

    public static Command Create() => ClusterCommand.Create(
        "salvage",
        "On a former primary: list the acknowledged records that the promoted cluster lacks. Exit code: 0 none, 1 there are some.",
        RunAsync,
        Records);

    private static async Task<int> RunAsync(Asked asked, CancellationToken cancellationToken)
    {
        var view = await asked.Cluster.GetAsync<SalvageView>("api/salvage", cancellationToken);
        if (asked.Parsed.GetValue(Records))
        {
            await PrintRecordsAsync(asked, view, cancellationToken);
        }
        else
        {
            asked.Print(view, () => Print(asked.Output, view));
        }

        return view.Channels.All(c => c.Salvage is { Count: 0 }) ? ExitCode.Clean : ExitCode.Wrong;
    }

    private static void Print(Output output, SalvageView view)
    {
        if (view.Channels.Count == 0)
        {
            output.Line("No other cluster was promoted in this one's place.");
            return;
        }

        var table = Lines.Columns("CHANNEL", "LACKS IT", "TAKEN TO", "LOOKED TO", "RECORDS", "LSNS");
        foreach (var channel in view.Channels)
        {
            table.AddRow(
                Printable.Cell(channel.Channel),
                Printable.Cell(channel.TargetCluster),
                channel.TakenLsn is { } taken ? Lines.Number(taken) : "?",
                channel.Salvage is { } looked ? Lines.Number(looked.ThroughLsn) : "not yet",
                channel.Salvage is { } salvage ? Lines.Number(salvage.Count) : "?",
                InWords.Few([.. (channel.Salvage?.Ranges ?? []).Select(
                    r => Lines.Number(r.FirstLsn) + (r.FirstLsn == r.LastLsn ? "" : $"-{Lines.Number(r.LastLsn)}"))]));
        }

        output.Console.Write(table);
        if (view.Channels.Any(c => c.Salvage is { Count: > 0 }))
        {
            output.Line("--records prints them.");
        }
    }

    private static async Task PrintRecordsAsync(Asked asked, SalvageView view, CancellationToken cancellationToken)
    {
        // Nodes may be reachable only inside the cluster's network. They are called only where the profile has no gateway.
        var gateway = asked.Cluster.Cluster.Profile.Gateway;
        var route = gateway is null ? await asked.Cluster.GetAsync<RouteView>("api/route", cancellationToken) : null;
        foreach (var channel in view.Channels.Where(c => c.Salvage is { Count: > 0 }))
        {
            var server = gateway ?? route!.Channels.GetValueOrDefault(channel.Channel)?.Endpoint
                ?? throw new CannotLookException($"Channel {Printable.Plain(channel.Channel)} has no leader.", "Start a node.");
            foreach (var range in channel.Salvage!.Ranges)
            {
                await PrintAsync(asked, server, channel.Channel, range, cancellationToken);
            }
        }
    }

    // A transaction's messages come where it was committed, which may be far behind the range that they stand in.
    private static async Task PrintAsync(Asked asked, Uri server, string channel, SalvageRange range, CancellationToken cancellationToken)
    {
        var (from, left) = (range.FirstLsn, range.Count);
        while (left > 0)
        {
            var path = string.Create(CultureInfo.InvariantCulture, $"channels/{channel}/messages?from={from}&max={Page}");
            var read = await asked.Cluster.NodeAsync<ReadResponse>(server, path, cancellationToken);
            foreach (var message in read.Messages.Where(m => m.Lsn >= range.FirstLsn && m.Lsn <= range.LastLsn))
            {
                asked.Output.Line(JsonSerializer.Serialize(new { channel, message }, BatonJson.Options));
                left--;
            }

            if (read.NextLsn > read.LastLsn || read.NextLsn == from)
            {
                return;
            }

            from = read.NextLsn;
        }
    }
}
