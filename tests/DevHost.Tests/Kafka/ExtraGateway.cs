using System.Net;
using Baton.DevHost.Clusters;
using Baton.DevHost.Processes;
using Baton.DevHost.Tests.EndToEnd;

namespace Baton.DevHost.Tests.Kafka;

/// <summary>One more gateway of a shared cluster, with settings that the cluster's other tests must not have.</summary>
internal sealed class ExtraGateway(ChildProcess process, IPEndPoint kafka, Uri http) : IAsyncDisposable
{
    private const string Listening = "Baton gateway listening on ";

    public IPEndPoint Kafka => kafka;

    public static async Task<ExtraGateway> StartAsync(LocalCluster cluster, params (string Name, string Value)[] settings)
    {
        var environment = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["Gateway__Id"] = "extra-gateway",
            ["Gateway__ListenPort"] = "0",
            ["Gateway__HoldMs"] = "60000",
            ["Gateway__AnonymousMetrics"] = "true",
            ["Kafka__Port"] = "0",
            ["Kafka__HoldMs"] = "45000",
            ["Cluster__ClientSecret"] = cluster.Secrets.ClientSecret,
            ["Cluster__GatewaySecret"] = cluster.Secrets.GatewaySecret,
            ["ControlPlane__Url"] = $"{cluster.ControlPlane}",
            ["ServiceBusConnection"] = cluster.ServiceBus.ConnectionString,
            ["ExitWhenStdinCloses"] = "true",
        };
        foreach (var (name, value) in settings)
        {
            environment[name] = value;
        }

        var process = ChildProcess.Start(new ChildProcessStart("gateway", BuiltApps.Dotnet, [BuiltApps.Gateway], Environment: environment));
        try
        {
            var kafka = await cluster.KafkaOfAsync(process, default);
            var line = await process.WaitForLineAsync(l => l.Contains(Listening, StringComparison.Ordinal), OneCluster.Patience, default);
            return new ExtraGateway(process, kafka, new Uri(line.Split(Listening)[1].Trim()));
        }
        catch
        {
            await process.DisposeAsync();
            throw;
        }
    }

    /// <summary>How many requests of a Kafka API it has received.</summary>
    public Task<int> RequestsAsync(string api) => GatewayMetric.SumAsync(http, "kafka_requests", api);

    /// <summary>How many connections of Kafka clients are open.</summary>
    public Task<int> ConnectionsAsync() => GatewayMetric.SumAsync(http, "kafka_connections");

    /// <summary>SIGTERM. Completes when the process has ended.</summary>
    public async Task TerminateAsync()
    {
        process.Terminate();
        await process.WaitForExitAsync(default).WaitAsync(OneCluster.Patience);
    }

    public ValueTask DisposeAsync() => process.DisposeAsync();
}
