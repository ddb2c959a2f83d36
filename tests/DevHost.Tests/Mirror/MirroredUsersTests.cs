using System.Net;
using System.Net.Http.Headers;
using System.Text;
using System.Text.Json;
using Baton.Core.Access;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Json;
using Baton.DevHost.Chaos;
using Baton.DevHost.Clusters;
using Baton.DevHost.Mirror;
using Confluent.Kafka;

namespace Baton.DevHost.Tests.Mirror;

/// <summary>A user that <c>baton users</c> made, on two real clusters.</summary>
[Collection(nameof(RunsAlone))]
public sealed class MirroredUsersTests : IAsyncLifetime
{
    private const string UserName = "billing";

    private readonly string _folder = Directory.CreateTempSubdirectory("baton-users-").FullName;
    private readonly MirroredPair _pair = new();

    public ValueTask InitializeAsync() => _pair.InitializeAsync();

    public async ValueTask DisposeAsync()
    {
        await _pair.DisposeAsync();
        Directory.Delete(_folder, recursive: true);
    }

    [Fact, Tier(Tier.Nightly)]
    public async Task A_user_keeps_its_password_and_its_rights_over_HTTP_and_Kafka_after_a_forced_promotion()
    {
        var (a, b) = (_pair.Primary, _pair.Secondary);
        var (atA, atB) = (await ConnectAsync(a), await ConnectAsync(b));
        await a.RunAsync(new CreateTopic("orders", 1), new CreateTopic("payroll", 1));
        var added = await atA.RunAsync("users", "add", UserName, "--json");
        var password = JsonSerializer.Deserialize<JsonElement>(added.Output).GetProperty("password").GetString()!;
        var granted = await atA.RunAsync("users", "grant", UserName, "--read", "--write", "--topic", "orders", "--group", "g");
        Assert.Equal((0, ""), (granted.ExitCode, granted.Error));
        Assert.Equal(HttpStatusCode.OK, await AppendAsync(a, password, "orders-0", "before"));
        await Mirroring.EqualAsync(a, default);

        var rejected = await atB.RunAsync("users", "add", "local");
        Assert.Equal((1, ""), (rejected.ExitCode, rejected.Output));
        Assert.Contains("Cluster a is the primary", rejected.Error, StringComparison.Ordinal);

        await a.KillEverythingAsync();
        await _pair.PromoteAsync();

        Assert.Equal(HttpStatusCode.OK, await AppendAsync(b, password, "orders-0", "http"));
        Assert.Equal(HttpStatusCode.Forbidden, await AppendAsync(b, password, "payroll-0", "denied"));
        Assert.Equal(["before", "http", "kafka"], await ProduceAndConsumeAsync(b, password));
        await AssertVerifiersAreInNoLogAsync(b);

        Assert.Equal(0, (await atB.RunAsync("users", "remove", UserName, "--yes")).ExitCode);
        await MirrorClient.UntilAsync(
            "the user is rejected", async () => await AppendAsync(b, password, "orders-0", "late") == HttpStatusCode.Unauthorized);
    }

    private static async Task<HttpStatusCode> AppendAsync(LocalCluster cluster, string password, string channel, string text)
    {
        using var http = new HttpClient { BaseAddress = cluster.Gateway };
        var credentials = Convert.ToBase64String(Encoding.UTF8.GetBytes($"{UserName}:{password}"));
        http.DefaultRequestHeaders.Authorization = new AuthenticationHeaderValue("Basic", credentials);
        var status = HttpStatusCode.ServiceUnavailable;
        await MirrorClient.UntilAsync($"cluster {cluster.ClusterId} serves {channel}", async () =>
        {
            using var body = new StringContent(
                JsonSerializer.Serialize(MirrorClient.Messages(text), BatonJson.Options), Encoding.UTF8, "application/json");
            using var response = await http.PostAsync(new Uri($"channels/{channel}/messages", UriKind.Relative), body);
            return (status = response.StatusCode) != HttpStatusCode.ServiceUnavailable;
        });
        return status;
    }

    private static async Task<List<string>> ProduceAndConsumeAsync(LocalCluster cluster, string password)
    {
        var clients = new Clients(cluster.Kafka.ToString());
        using (var producer = clients.Producer(config => LogIn(config, SaslMechanism.ScramSha512).Set("enable.idempotence", "true")))
        {
            await producer.ProduceAsync("orders", Clients.Message("kafka"));
            var denied = await Assert.ThrowsAnyAsync<KafkaException>(() => producer.ProduceAsync("payroll", Clients.Message("denied")));
            Assert.Equal(ErrorCode.TopicAuthorizationFailed, denied.Error.Code);
        }

        using var consumer = clients.Consumer(config => LogIn(config, SaslMechanism.ScramSha256).Set("group.id", "g"));
        using var limit = new CancellationTokenSource(TwoClusters.Patience);
        consumer.Subscribe("orders");
        var texts = new List<string>();
        while (consumer.Consume(limit.Token) is { IsPartitionEOF: false } result)
        {
            texts.Add(Encoding.UTF8.GetString(result.Message.Value!));
            consumer.Commit(result);
        }

        consumer.Close();
        return texts;

        ClientConfig LogIn(ClientConfig config, SaslMechanism mechanism)
        {
            (config.SecurityProtocol, config.SaslMechanism) = (SecurityProtocol.SaslPlaintext, mechanism);
            (config.SaslUsername, config.SaslPassword) = (UserName, password);
            return config;
        }
    }

    private static async Task AssertVerifiersAreInNoLogAsync(LocalCluster live)
    {
        var view = (await live.SendAsync<UsersView>("metadata/users", null)).Value;
        Assert.Equal(304, (await live.SendAsync<UsersView>($"metadata/users?since={view.Lsn}&waitMs=1", null)).Status);
        var keys = Assert.Single(view.Users).Verifiers.SelectMany(v => new[] { v.Current.StoredKey, v.Current.ServerKey }).ToList();

        // Both clusters log to one folder.
        var files = Directory.GetFiles(Path.GetDirectoryName(live.LogOf("any"))!, "*.log");
        Assert.NotEmpty(files);
        foreach (var file in files)
        {
            using var reader = new StreamReader(new FileStream(file, FileMode.Open, FileAccess.Read, FileShare.ReadWrite));
            var log = await reader.ReadToEndAsync();
            Every.Item(keys, key => Assert.DoesNotContain(key, log, StringComparison.Ordinal));
        }
    }

    private async Task<Operator> ConnectAsync(LocalCluster cluster)
    {
        var someone = new Operator(Path.Combine(_folder, cluster.ClusterId), cluster.Secrets.FunctionKey, cluster.Secrets.ClientSecret);
        someone.Environment["BATON_FUNCTION_KEY"] = cluster.Secrets.FunctionKey;
        someone.Environment["BATON_CLIENT_SECRET"] = cluster.Secrets.ClientSecret;
        var connected = await someone.RunAsync("connect", "--url", $"{cluster.ControlPlane}", "--gateway", $"{cluster.Gateway}");
        Assert.Equal((0, ""), (connected.ExitCode, connected.Error));
        return someone;
    }
}
