using Baton.Cluster.Tests.Harness.Clusters;

namespace Baton.Cluster.Tests.Harness.Platform;

/// <summary>
/// The pair's name, with the template's settings. It leads to the first region that is online, or to the first of all if none is. A region
/// is online from one successful probe until two have failed.
/// </summary>
internal sealed class TrafficManager(TestCluster cluster)
{
    public const string Name = "kafka.pair.test";

    private const int ToleratedFailures = 1;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(10), ProbeTimeout = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan TimeToLive = TimeSpan.FromSeconds(5);

    public async Task RunAsync()
    {
        var failures = cluster.Regions.Select(_ => 0).ToArray();
        LeadTo(cluster.A);
        while (cluster.Test.IsAlive)
        {
            var next = cluster.AdvanceAsync(Interval);
            var probes = await Task.WhenAll(cluster.Regions.Select(ProbeAsync));
            failures = [.. failures.Zip(probes, (failed, isOnline) => isOnline ? 0 : failed + 1)];
            var chosen = cluster.Regions[Math.Max(0, Array.FindIndex(failures, failed => failed <= ToleratedFailures))];
            cluster.Clock.Schedule(TimeToLive, () => LeadTo(chosen));
            await next;
        }
    }

    private void LeadTo(Region region) => cluster.Network.Balance(Name, region.Gateways.Select(gateway => gateway.Host));

    private async Task<bool> ProbeAsync(Region region)
    {
        try
        {
            var probe = region.Client.CallAsync<object>(region.Address, "health/primary");
            return (await probe.WaitAsync(ProbeTimeout, cluster.Test)).IsSuccess;
        }
        catch (Exception e) when (e is HttpRequestException or TimeoutException or IOException or OperationCanceledException)
        {
            return false;
        }
    }
}
