using System.Collections.Concurrent;
using System.Globalization;
using System.Net;
using System.Text.Json;
using Baton.Core.Cluster.Operations;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Json;
using Baton.DevHost.Chaos;
using Baton.DevHost.Clusters;
using Baton.DevHost.Tests.Kafka;
using Confluent.Kafka;

namespace Baton.DevHost.Tests.Mirror;

/// <summary>Two real clusters without the client secret. Kafka clients and <c>baton</c> have only tokens.</summary>
[Collection(nameof(RunsAlone))]
public sealed class TokenClientsTests : IAsyncLifetime
{
    private const string Topic = "orders", Writer = "Orders.Write", Reader = "reader";
    private const int ShortSeconds = 10;

    private readonly string _folder = Directory.CreateTempSubdirectory("baton-tokens-").FullName;
    private TestIssuer _issuer = null!;
    private TwoClusters _clusters = null!;
    private Operator _operator = null!;

    public async ValueTask InitializeAsync()
    {
        _issuer = await TestIssuer.StartAsync();
        var settings = _issuer.Settings.Append((Key: "Cluster:AcceptClientSecret", Value: "false"))
            .ToDictionary(s => s.Key.Replace(":", "__", StringComparison.Ordinal), s => s.Value, StringComparer.Ordinal);
        _clusters = await TwoClusters.StartAsync(
            _folder,
            o => o with
            {
                Nodes = 1,
                Channels = 1,
                KafkaPort = 0,
                GatewaySettings = settings,
                NodeSettings = settings,

                // A starved node must not count as a dead one.
                AppSettings = new Dictionary<string, string>(settings, StringComparer.Ordinal)
                {
                    ["Failover__HeartbeatTimeoutMs"] = "15000",
                },
                StartTimeout = TwoClusters.Patience,
            },
            CancellationToken.None);
        var token = _issuer.AdminToken();
        _operator = new Operator(_folder, token);
        _operator.Environment["BATON_TOKEN"] = token;
    }

    public async ValueTask DisposeAsync()
    {
        await Task.WhenAll(_clusters.A.KillEverythingAsync(), _clusters.B.KillEverythingAsync());
        await _clusters.DisposeAsync();
        await _issuer.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact, Tier(Tier.Nightly)]
    public async Task The_real_worker_runs_a_function_for_an_operators_token_and_not_for_a_readers()
    {
        using var http = new HttpClient { BaseAddress = _clusters.A.ControlPlane };
        var reader = $"Bearer {_issuer.Token("ben", roles: "Baton.ControlPlane.Read")}";
        var @operator = $"Bearer {_issuer.Token("ann", roles: "Baton.ControlPlane.Operate")}";

        using var withoutKey = await http.SendAsAsync(@operator, "POST", "api/rebalance");
        using var refused = await http.SendAsAsync(reader, "POST", "api/bearer/rebalance");
        using var accepted = await http.SendAsAsync(@operator, "POST", "api/bearer/rebalance");

        Assert.Equal(
            (HttpStatusCode.Unauthorized, HttpStatusCode.Forbidden, HttpStatusCode.Accepted),
            (withoutKey.StatusCode, refused.StatusCode, accepted.StatusCode));
        var started = await accepted.Content.ReadFromJsonAsync<OperationAccepted>(BatonJson.Options);
        using var status = await http.SendAsAsync(reader, "GET", started!.StatusUrl.AbsolutePath);
        Assert.Equal("token of oid:ann", (await status.Content.ReadFromJsonAsync<Operation>(BatonJson.Options))!.By);
    }

    [Fact, Tier(Tier.Nightly)]
    public async Task Clients_outlive_their_tokens_and_a_signing_key_under_load_and_keep_their_rights_after_a_forced_promotion()
    {
        var (a, b) = (_clusters.A, _clusters.B);
        await ConnectAsync(a);
        await ConnectAsync(b);
        await RunAsync("attach", "b", "--cluster", "a", "--yes");
        await RunAsync("topics", "create", Topic, "--partitions", "1", "--cluster", "a");
        await RunAsync("users", "grant", $"role:{Writer}", "--write", "--topic", Topic, "--cluster", "a");
        await RunAsync("users", "grant", $"oid:{Reader}", "--read", "--topic", Topic, "--group", "g", "--cluster", "a");
        await RunAsync("users", "grant", "oid:app", "--read", "--topic", Topic, "--group-prefix", "app-", "--cluster", "a");
        await RunAsync("rpo", "0", "--cluster", "a", "--yes");

        var (servers, url) = ($"{a.Kafka}", $"{_issuer.Url}/token/app/{Writer}/{ShortSeconds}");
        var kafkajs = Scripts.RunKafkajsAsync("kafkajs-tokens.cjs", servers, Topic, url);
        var java = Tools.Has(Tool.Java)
            ? ClientProgram.RunAsync(JavaClient.Program, "", JavaClient.Arguments("JavaTokens.java", servers, Topic, url))
            : Task.FromResult("0");
        var following = Task.Run(() => Consume(a, "app", "app-confluent", ShortSeconds, last: "end:0"));
        var confluent = await ProduceAsync(a, "confluent", tokens: 4, afterFirst: () => _issuer.Published = ["first", "second"]);
        string[] sent = [.. confluent, .. Numbered("kafkajs", await kafkajs), .. Numbered("java", await java)];
        sent = [.. sent, .. await ProduceAsync(a, "end", tokens: 1, afterFirst: () => { })];
        Assert.Equal(confluent, (await following).Where(m => m.StartsWith("confluent", StringComparison.Ordinal)));

        Assert.Contains("SASL/OAUTHBEARER", await RunAsync("drill", "--region", "--cluster", "b"), StringComparison.Ordinal);
        await a.KillEverythingAsync();
        await RunAsync("promote", "--force", "--yes", "--cluster", "b");
        var after = await ProduceAsync(b, "after", tokens: 1, afterFirst: () => { });

        var read = await Task.Run(() => Consume(b, Reader, "g", 3_600, last: after[^1]));
        Assert.Equal(sent.Concat(after).Order(StringComparer.Ordinal), read.Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal));
        Assert.Equal(confluent, read.Where(m => m.StartsWith("confluent", StringComparison.Ordinal)));
        Assert.Equal(Numbered("java", await java), read.Where(m => m.StartsWith("java", StringComparison.Ordinal)));
        Assert.Equal(HttpStatusCode.OK, await ReadAsync(b.Gateway, _issuer.Token(Reader)));
        Assert.Equal(HttpStatusCode.Forbidden, await ReadAsync(b.Gateway, _issuer.Token("stranger")));
        Assert.Equal(HttpStatusCode.Unauthorized, await ReadAsync(b.Gateway, b.Secrets.ClientSecret));
        Assert.Equal(HttpStatusCode.Unauthorized, await ReadAsync(b.NodeAddress(0), b.Secrets.ClientSecret));
        foreach (var file in Directory.GetFiles(Path.GetDirectoryName(b.LogOf("any"))!, "*.log"))
        {
            using var log = new StreamReader(new FileStream(file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite));
            var text = await log.ReadToEndAsync();
            Assert.DoesNotContain("eyJ", text, StringComparison.Ordinal);
        }
    }

    private static IEnumerable<string> Numbered(string client, string count) =>
        Enumerable.Range(0, int.Parse(count, CultureInfo.InvariantCulture)).Select(i => $"{client}:{i}");

    private static async Task<HttpStatusCode> ReadAsync(Uri server, string bearer)
    {
        using var http = new HttpClient { BaseAddress = server };
        using var response = await http.SendAsAsync($"Bearer {bearer}", "GET", $"channels/{Topic}-0/messages?max=1");
        return response.StatusCode;
    }

    private static Dictionary<string, string> Config(LocalCluster cluster) => new(StringComparer.Ordinal)
    {
        ["bootstrap.servers"] = $"{cluster.Kafka}",
        ["security.protocol"] = "sasl_plaintext",
        ["sasl.mechanism"] = "OAUTHBEARER",
    };

    private void SetToken(IClient client, string oid, int seconds, params string[] roles)
    {
        var claims = _issuer.Claims(oid, seconds, roles);
        client.OAuthBearerSetToken(TestIssuer.Sign(claims, _issuer.Published[^1]), (long)claims["exp"] * 1_000, oid);
    }

    /// <summary>Produces without waiting for responses, until it has been given so many tokens.</summary>
    private async Task<List<string>> ProduceAsync(LocalCluster cluster, string name, int tokens, Action afterFirst)
    {
        var (given, errors, sent) = (0, new ConcurrentQueue<Error>(), new List<string>());
        using var producer = new ProducerBuilder<Null, string>(new ProducerConfig(Config(cluster)) { EnableIdempotence = true })
            .SetOAuthBearerTokenRefreshHandler((client, _) =>
            {
                SetToken(client, "app", ShortSeconds, Writer);
                Interlocked.Increment(ref given);
            })
            .Build();
        using var limit = new CancellationTokenSource(TwoClusters.Patience);
        sent.Add($"{name}:0");
        await producer.ProduceAsync(Topic, new() { Value = sent[0] }, limit.Token);
        afterFirst();
        using var pace = new PeriodicTimer(TimeSpan.FromMilliseconds(2));
        while (Volatile.Read(ref given) < tokens && await pace.WaitForNextTickAsync(limit.Token))
        {
            sent.Add($"{name}:{sent.Count}");
            producer.Produce(Topic, new() { Value = sent[^1] }, report => errors.Enqueue(report.Error));
        }

        producer.Flush(limit.Token);
        Assert.DoesNotContain(errors, e => e.IsError);
        return sent;
    }

    private List<string> Consume(LocalCluster cluster, string oid, string group, int tokenSeconds, string last)
    {
        var config = new ConsumerConfig(Config(cluster)) { GroupId = group, AutoOffsetReset = AutoOffsetReset.Earliest };
        using var consumer = new ConsumerBuilder<Ignore, string>(config)
            .SetOAuthBearerTokenRefreshHandler((client, _) => SetToken(client, oid, tokenSeconds))
            .Build();
        using var limit = new CancellationTokenSource(TwoClusters.Patience);
        consumer.Subscribe(Topic);
        var read = new List<string>();
        while (read.LastOrDefault() != last)
        {
            read.Add(consumer.Consume(limit.Token).Message.Value);
        }

        consumer.Close();
        return read;
    }

    private async Task ConnectAsync(LocalCluster cluster)
    {
        var path = Path.Combine(_folder, $"operator-{cluster.ClusterId}.json");
        var secrets = new { cluster.Secrets.FunctionKey, cluster.Secrets.AdminKey, cluster.Secrets.ReplicationSecret };
        await File.WriteAllBytesAsync(path, JsonSerializer.SerializeToUtf8Bytes(secrets, BatonJson.Options));
        if (!OperatingSystem.IsWindows())
        {
            File.SetUnixFileMode(path, UnixFileMode.UserRead | UnixFileMode.UserWrite);
        }

        await RunAsync("connect", path, "--url", $"{cluster.ControlPlane}", "--gateway", $"{cluster.Gateway}");
    }

    private async Task<string> RunAsync(params string[] arguments)
    {
        var run = await _operator.RunAsync(arguments);
        Assert.True(run.ExitCode == 0, $"baton {string.Join(' ', arguments)}: {run.Output}{run.Error}");
        return run.Output;
    }
}
