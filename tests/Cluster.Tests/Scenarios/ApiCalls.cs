using System.Net;
using System.Net.Http.Json;
using System.Text;
using System.Text.Json;
using Baton.Cluster.Tests.Clusters;
using Baton.Core.Api;

namespace Baton.Cluster.Tests.Scenarios;

/// <summary>A whole response of the HTTP API.</summary>
internal sealed record ApiResponse(HttpStatusCode Status, string Body)
{
    /// <summary>The body of a success.</summary>
    public T As<T>()
    {
        Assert.True(Status == HttpStatusCode.OK, $"{(int)Status}: {Body}");
        return JsonSerializer.Deserialize<T>(Body, BatonJson.Options)!;
    }

    /// <summary>The body of this error.</summary>
    public Problem Problem(ApiErrorCode code)
    {
        Assert.True((int)Status == code.Status(), $"{(int)Status}: {Body}");
        var problem = JsonSerializer.Deserialize<Problem>(Body, BatonJson.Options)!;
        Assert.Equal($"{code}", problem.Code);
        return problem;
    }
}

/// <summary>Single requests to one node or gateway, with the client secret and without retries.</summary>
internal static class ApiCalls
{
    public static Task<ApiResponse> GetAsync(this TestCluster cluster, Server server, string path) =>
        SendAsync(cluster, server, HttpMethod.Get, path, null);

    public static Task<ApiResponse> PostAsync(this TestCluster cluster, Server server, string path, object body) =>
        SendAsync(cluster, server, HttpMethod.Post, path, body);

    public static Task<ApiResponse> TryAppendAsync(this TestCluster cluster, Server server, string channel, string text = "m") =>
        SendAsync(cluster, server, HttpMethod.Post, $"channels/{channel}/messages", new AppendRequest([new(Encoding.UTF8.GetBytes(text))]));

    public static async Task<AppendResponse> AppendAsync(this TestCluster cluster, Server server, string channel, string text = "m") =>
        (await cluster.TryAppendAsync(server, channel, text)).As<AppendResponse>();

    public static async Task<List<string>> TextsAsync(this TestCluster cluster, Server server, string channel)
    {
        var read = (await cluster.GetAsync(server, $"channels/{channel}/messages?from=1")).As<ReadResponse>();
        return [.. read.Messages.Select(message => Encoding.UTF8.GetString(message.Payload))];
    }

    private static async Task<ApiResponse> SendAsync(TestCluster cluster, Server server, HttpMethod method, string path, object? body)
    {
        var transport = cluster.Network.TransportOf(cluster.Test);
        using var handler = new SocketsHttpHandler { ConnectCallback = (to, ct) => transport.ConnectAsync(to.DnsEndPoint, ct) };
        using var http = new HttpClient(handler) { Timeout = Timeout.InfiniteTimeSpan };
        using var request = new HttpRequestMessage(method, $"http://{server.Host}/{path}");
        request.Headers.Authorization = new("Bearer", Region.ClientSecret);
        request.Content = body is null ? null : JsonContent.Create(body, options: BatonJson.Options);
        using var response = await http.SendAsync(request);
        return new ApiResponse(response.StatusCode, await response.Content.ReadAsStringAsync());
    }
}
