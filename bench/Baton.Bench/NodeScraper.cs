using System.Net.Http.Headers;
using Baton.DevHost.Clusters;
using Baton.Edge.Tls;

namespace Baton.Bench;

/// <summary>Scrapes the running nodes of a cluster.</summary>
internal static class NodeScraper
{
    /// <returns>The lines of all nodes, in Prometheus' text format.</returns>
    public static async Task<IEnumerable<string>> ScrapeAsync(LocalCluster cluster, CancellationToken ct)
    {
        using var trust = cluster.Tls?.LoadTrust();
        using var http = new HttpClient(new SocketsHttpHandler { SslOptions = (trust ?? TlsTrust.Public).ClientOptions() });
        http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Bearer", cluster.Secrets.ClientSecret);
        var pages =
            await Task.WhenAll(cluster.RunningNodes.Select(n => http.GetStringAsync(new Uri(cluster.NodeAddress(n), "metrics"), ct)));
        return pages.SelectMany(page => page.Split('\n'));
    }
}
