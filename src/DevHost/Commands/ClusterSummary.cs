using Baton.Core.Runtime.Text;
using Baton.DevHost.Clusters;
using Baton.DevHost.Surroundings;
using Spectre.Console;

namespace Baton.DevHost.Commands;

/// <summary>What a local cluster prints when it is ready: its addresses, and the first commands to try.</summary>
internal static class ClusterSummary
{
    public static async Task PrintAsync(LocalCluster cluster, DataFolder data, CancellationToken cancellationToken)
    {
        var tls = cluster.Tls;
        var topology = await cluster.Client.TopologyAsync(cancellationToken);
        var table = new Table().Border(TableBorder.Rounded).AddColumns("what", "where");
        table.AddRow("Kafka's clients, bootstrap.servers", $"{cluster.Kafka}");
        if (cluster.PairName is { } pairName)
        {
            table.AddRow("the same, following the pair's primary", $"{pairName}");
        }

        table.AddRow("gateway, for clients", $"{cluster.Gateway}");

        // The nodes and the gateway inherit this setting.
        var takesSecret = !bool.TryParse(ServerEnvironment.Current.Find("Cluster__AcceptClientSecret"), out var accepts) || accepts;
        table.AddRow($"status page, takes {(takesSecret ? "the client secret" : "an access token")}", $"{cluster.Gateway}status");
        table.AddRow("control plane", $"{cluster.ControlPlane}api/");
        foreach (var node in topology.Nodes)
        {
            table.AddRow($"node {node.NodeId}", $"{node.Endpoint}");
        }

        table.AddRow("channels: logs without a topic", $"{InWords.Few(cluster.Channels)}, only for the HTTP /channels routes");
        table.AddRow("secrets", Markup.Escape(data.SecretsFile(cluster.ClusterId)));
        if (tls is not null)
        {
            table.AddRow("CA, for HTTP and Kafka clients", Markup.Escape(tls.CaFile));
        }

        table.AddRow("logs", Markup.Escape(data.Logs));
        Terminal.Console.Write(table);
        if (tls is not null)
        {
            Terminal.Console.MarkupLine("A librdkafka client needs these settings for TLS:");
            Terminal.Command("security.protocol=SSL");
            Terminal.Command($"ssl.ca.location={tls.CaFile}");
        }

        var secrets = Typed.Path(data.SecretsFile(cluster.ClusterId));
        var trust = tls is null ? "" : $" --ca-file {Typed.Path(tls.CaFile)} --tls-server-name {LocalCertificates.NodeName}";
        Terminal.Console.MarkupLine("Inspect it from a second terminal:");
        Terminal.Command($"{Typed.Baton} connect {secrets} --url {cluster.ControlPlane.GetLeftPart(UriPartial.Authority)} "
            + $"--gateway {cluster.Gateway}{trust}");
        Terminal.Command($"{Typed.Baton} status");
        Terminal.Console.MarkupLine("Write a message, and read it:");
        Terminal.Command($"{Typed.Baton} topics produce greetings hello");
        Terminal.Command($"{Typed.Baton} topics tail greetings");
        PrintHttpCommands(cluster, takesSecret ? secrets : null);
        Terminal.Console.MarkupLine("[grey]Ctrl-C stops everything; the data stays.[/]");
    }

    private static void PrintHttpCommands(LocalCluster cluster, string? secrets)
    {
        const string body = """'{"messages": [{"value": "aGVsbG8="}]}'""";
        const string json = "-H \"Content-Type: application/json\"";
        var messages = $"{cluster.Gateway}topics/greetings/partitions/0/messages";
        var trust = cluster.Tls is { } tls ? $"--cacert {Typed.Path(tls.CaFile)} " : "";
        var options = $"{trust}-H \"Authorization: Bearer $CLIENT\" --noproxy {cluster.Gateway.Host}";
        if (OperatingSystem.IsWindows())
        {
            // The local CA has no revocation list. Windows PowerShell drops quotes inside an argument, so the body is piped.
            var curl = cluster.Tls is null ? "curl.exe" : "curl.exe --ssl-revoke-best-effort";
            Terminal.Console.MarkupLine("Or over HTTP, in PowerShell:");
            Terminal.Command(secrets is null
                ? "$CLIENT = $env:BATON_TOKEN"
                : $"$CLIENT = (Get-Content -Raw -LiteralPath {secrets} | ConvertFrom-Json).clientSecret");
            Terminal.Command($"{body} | {curl} {options} {json} -d '@-' {messages}");
            Terminal.Command($"{curl} {options} \"{messages}?offset=earliest\"");
            return;
        }

        Terminal.Console.MarkupLine("Or over HTTP:");
        Terminal.Command(
            secrets is null ? "CLIENT=$BATON_TOKEN" : $$"""CLIENT=$(sed -n 's/.*"clientSecret":"\([^"]*\)".*/\1/p' {{secrets}})""");
        Terminal.Command($"curl {options} {json} -d {body} {messages}");
        Terminal.Command($"curl {options} \"{messages}?offset=earliest\"");
    }
}
