using System.Net;
using System.Net.Http.Headers;
using Baton.DevHost.Chaos;
using Baton.DevHost.Clusters;
using Baton.DevHost.Processes;
using Baton.DevHost.Tests.Mirror;
using Confluent.Kafka;

namespace Baton.DevHost.Tests.Rotation;

/// <summary>
/// Clients that write without a pause, over HTTP and with each SASL mechanism, and their gateway. Every Kafka write logs in anew. No write
/// is retried, and the first error ends the load.
/// </summary>
internal sealed class RotationLoad(LocalCluster cluster) : IAsyncDisposable
{
    public const string Topic = "orders", Partition = "orders-0";

    public static readonly SaslMechanism[] Mechanisms = [SaslMechanism.Plain, SaslMechanism.ScramSha256, SaslMechanism.ScramSha512];

    private const string Listening = "Baton gateway listening on ";

    private readonly HttpClient _http = new() { Timeout = TwoClusters.Patience };
    private readonly List<ChildProcess> _gateways = [];
    private volatile Addresses? _addresses;
    private volatile string[] _secrets = [cluster.Secrets.ClientSecret];
    private volatile bool _stops;
    private Task _running = Task.CompletedTask;
    private int _rounds;
    private int _acknowledged;

    public Uri Gateway => _addresses!.Http;

    /// <summary>Messages that were acknowledged, in the partition and in the cluster's first channel together.</summary>
    public int Acknowledged => Volatile.Read(ref _acknowledged);

    public void Start() => _running = Task.Run(async () =>
    {
        while (!_stops)
        {
            await Task.WhenAll(_secrets.SelectMany(secret => Mechanisms.Select(m => ProduceAsync(m, secret))
                .Append(AppendAsync(Partition, secret))
                .Append(AppendAsync(cluster.Channels[0], secret))));
            Interlocked.Increment(ref _rounds);
        }
    });

    /// <summary>From now on there are clients with each of these secrets, and with no other.</summary>
    public Task UseAsync(params string[] secrets)
    {
        _secrets = secrets;
        return ProgressAsync();
    }

    /// <summary>Waits for a whole round that began after this call.</summary>
    public async Task ProgressAsync()
    {
        var wanted = Volatile.Read(ref _rounds) + 2;
        await MirrorClient.UntilAsync(
            "the clients have written", () => Task.FromResult(_running.IsCompleted || Volatile.Read(ref _rounds) >= wanted));
        await (_running.IsCompleted ? _running : Task.CompletedTask);
    }

    /// <summary>Starts a gateway, moves the clients to it once it is healthy, and stops the previous one.</summary>
    public async Task ReplaceGatewayAsync()
    {
        var gateway = cluster.StartFurtherGateway(_gateways.Count + 2);
        _gateways.Add(gateway);
        var kafka = await cluster.KafkaOfAsync(gateway, CancellationToken.None);
        var line = await gateway.WaitForLineAsync(
            l => l.Contains(Listening, StringComparison.Ordinal), TwoClusters.Patience, CancellationToken.None);
        var address = new Uri(line.Split(Listening)[1].Trim());
        await MirrorClient.UntilAsync(
            "the gateway has a route", async () => await StatusAsync(HttpMethod.Get, new Uri(address, "health")) == 200);
        _addresses = new Addresses(address, kafka);
        await ProgressAsync();
        await (_gateways is [.., var previous, _] ? previous.StopAsync() : Task.CompletedTask);
    }

    public Task StopAsync()
    {
        _stops = true;
        return _running.WaitAsync(TwoClusters.Patience);
    }

    /// <summary>Sends one request, and returns the status of its response.</summary>
    public async Task<int> StatusAsync(HttpMethod method, Uri address, string? bearer = null, string? key = null, HttpContent? body = null)
    {
        using var request = new HttpRequestMessage(method, address) { Content = body };
        request.Headers.Authorization = bearer is null ? null : new AuthenticationHeaderValue("Bearer", bearer);
        if (key is not null)
        {
            request.Headers.Add("x-functions-key", key);
        }

        using var response = await _http.SendAsync(request);
        return (int)response.StatusCode;
    }

    /// <summary>Logs in and writes one message.</summary>
    /// <exception cref="KafkaException">The client reported an error, even one that it would have retried.</exception>
    public async Task ProduceAsync(SaslMechanism mechanism, string secret)
    {
        var config = new ProducerConfig
        {
            BootstrapServers = _addresses!.Kafka.ToString(),
            SecurityProtocol = SecurityProtocol.SaslPlaintext,
            SaslMechanism = mechanism,
            SaslUsername = "rotation",
            SaslPassword = secret,
            MessageSendMaxRetries = 0,
            RequestTimeoutMs = 60_000,
        };
        var failed = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        using var producer = new ProducerBuilder<Null, string>(config)
            .SetErrorHandler((_, error) => failed.TrySetException(new KafkaException(error))).SetLogHandler((_, _) => { }).Build();
        var delivered = producer.ProduceAsync(new TopicPartition(Topic, 0), new Message<Null, string> { Value = $"{mechanism}" });
        await await Task.WhenAny(failed.Task, delivered);
        Interlocked.Increment(ref _acknowledged);
    }

    public async ValueTask DisposeAsync()
    {
        _stops = true;
        await _running.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing | ConfigureAwaitOptions.ContinueOnCapturedContext);
        await Task.WhenAll(_gateways.Select(g => g.DisposeAsync().AsTask()));
        _http.Dispose();
    }

    private async Task AppendAsync(string channel, string secret)
    {
        var address = new Uri(Gateway, $"channels/{channel}/messages");
        Assert.Equal(200, await StatusAsync(HttpMethod.Post, address, secret, body: ClusterClient.Json(MirrorClient.Messages("http"))));
        Interlocked.Increment(ref _acknowledged);
    }

    private sealed record Addresses(Uri Http, IPEndPoint Kafka);
}
