using System.Globalization;
using Baton.Core.Monitoring.Status;
using Baton.Core.Runtime.Json;
using Baton.DevHost.Clusters;
using Baton.DevHost.Processes;
using Baton.DevHost.ServiceBus;

namespace Baton.Functions.Tests.Deployment;

/// <summary>The published function app under Microsoft's host, with Azurite and the local broker.</summary>
[RealTime("child processes")]
public sealed class CoreToolsTests(ITestOutputHelper output) : IDisposable
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(3);

    private readonly string _folder = Directory.CreateTempSubdirectory("baton-core-tools-").FullName;

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    [Fact, Tier(Tier.Nightly), Needs(Tool.PublishedApp)]
    public async Task Both_queue_functions_and_an_orchestration_handle_the_probe_of_baton_doctor()
    {
        await using var machine = await LocalMachine.StartAsync(_folder, ["a"], keepData: false, CancellationToken.None);
        await using var broker = ServiceBusBroker.Start(new ServiceBusBrokerOptions());
        var port = HeldPort.Bind().ToString(CultureInfo.InvariantCulture);
        var settings = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["FUNCTIONS_WORKER_RUNTIME"] = "dotnet-isolated",
            ["FUNCTIONS_CORE_TOOLS_TELEMETRY_OPTOUT"] = "1",
            ["AzureWebJobsStorage"] = machine.StorageConnectionString("a"),
            ["Storage__ConnectionString"] = machine.StorageConnectionString("a"),
            ["ServiceBusConnection"] = broker.ConnectionString,
            ["Cluster__Id"] = "a",
            ["Cluster__Secret"] = Guid.NewGuid().ToString("N"),
        };
        await using var host = ChildProcess.Start(
            new ChildProcessStart("Core Tools", "func", ["start", "--no-build", "--port", port], Tools.PublishedApp, settings));
        using var http = new HttpClient { BaseAddress = new Uri($"http://127.0.0.1:{port}/api/") };
        TriggerProbeView? probe = null;
        try
        {
            await ClusterClient.UntilAsync("every part has handled the probe", PendingAsync, Timeout, CancellationToken.None);
            Assert.Equal(3, probe!.Parts.Count);

            // Only the function names this setting, so the host has routed the request and has left the token to it.
            using var bearer = await http.SendAsAsync("Bearer a.b.c", "GET", $"bearer/probes/{probe.Id}");
            Assert.Contains("Oidc:Issuer", await bearer.Content.ReadAsStringAsync(), StringComparison.Ordinal);
        }
        finally
        {
            output.WriteLine(host.LastLines());
            await host.KillAsync();
        }

        // Core Tools checks no keys.
        async Task<string?> PendingAsync()
        {
            Assert.False(host.HasExited, "Core Tools has exited.");
            using var response = probe is null
                ? await http.PostAsync(new Uri("probes", UriKind.Relative), content: null)
                : await http.GetAsync(new Uri($"probes/{probe.Id}", UriKind.Relative));
            probe = await response.EnsureSuccessStatusCode().Content.ReadFromJsonAsync<TriggerProbeView>(BatonJson.Options);
            return probe!.Parts.FirstOrDefault(part => !part.Passed)?.Name;
        }
    }
}
