using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Core.Http.Messages;

namespace Baton.Cluster.Tests.Harness.Scenarios;

/// <summary>Single requests of the region's client to one node or gateway, past the balancer and without retries.</summary>
internal static class ServerCalls
{
    public static Task<Response<T>> GetAsync<T>(this Server server, string path) => server.Region.Client.CallAsync<T>(server.Host, path);

    public static Task<Response<T>> PostAsync<T>(this Server server, string path, object body) =>
        server.Region.Client.CallAsync<T>(server.Host, path, body);

    public static async Task<string> ScrapeAsync(this Server server) => (await server.GetAsync<string>("metrics")).Text;

    public static Task<Response<AppendResponse>> TryAppendAsync(this Server server, string channel, string text = "m") =>
        server.Region.Client.AppendOnceAsync(channel, text, server.Host);

    public static async Task<AppendResponse> AppendAsync(this Server server, string channel, string text = "m") =>
        (await server.TryAppendAsync(channel, text)).Value;

    public static async Task<List<string>> TextsAsync(this Server server, string channel)
    {
        var page = await server.GetAsync<ReadResponse>($"channels/{channel}/messages?from=1");
        return [.. Entry.Of(page.Value).Select(entry => entry.Text)];
    }
}
