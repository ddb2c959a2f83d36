using System.Text.Json;
using System.Text.Json.Nodes;
using Baton.DevHost.Clusters;
using Confluent.Kafka;
using Confluent.Kafka.Admin;

namespace Baton.Functions.Tests.Deployment;

/// <summary>The end of <c>azd up</c>: the files, the real <c>baton</c>, and a real Kafka client with the printed configuration.</summary>
[RealTime("child processes")]
public sealed class ClientSetupTests : IDisposable
{
    private readonly HookHost _host = new();

    public ClientSetupTests()
    {
        _host.HasProvisionedKafkaPort();
        _host.Vault["operator"] = """{"functionKey": "never printed"}""";
    }

    private string Config => Path.Combine(_host.Home, "config.json");

    public void Dispose() => _host.Dispose();

    [Fact, Tier(Tier.Nightly)]
    public async Task After_a_default_deployment_the_CLI_and_a_Kafka_client_work()
    {
        _host.Variables["BATON_GATEWAY_URL"] = "http://127.0.0.1";
        _host.Only = "KafkaCertificate";
        await _host.PassesAsync(service: null, "predeploy");
        await using var machine = await LocalMachine.StartAsync(Path.Combine(_host.Home, "data"), ["a"], false, CancellationToken.None);
        var cluster = await machine.StartClusterAsync("a", WithIssuedCertificate, CancellationToken.None);
        Deploys(cluster);
        await File.WriteAllTextAsync(Config, """{"current": "a", "clusters": {"a": {"controlPlane": "https://other.invalid/"}}}""");

        var output = await _host.PassesAsync(service: null, "postdeploy");

        Assert.DoesNotContain(cluster.Secrets.ClientSecret, output, StringComparison.Ordinal);
        Assert.Equal("https://other.invalid/", (string?)Profiles()["clusters"]!["a"]!["controlPlane"]);
        Assert.Equal("baton-a", (string?)Profiles()["current"]);
        await WritesAsync(output, cluster);
        Assert.Contains("orders", (await _host.BatonAsync("topics", "list")).Text, StringComparison.Ordinal);

        // An upgrade keeps the profile and the default.
        await _host.BatonAsync("clusters", "--use", "a");
        _host.Only = "ClientSetup";
        Assert.Contains("Connected baton-a ", await _host.PassesAsync(service: null, "postdeploy"), StringComparison.Ordinal);
        Assert.Equal("a", (string?)Profiles()["current"]);
        await cluster.KillEverythingAsync();
    }

    [Fact]
    public async Task Without_the_CLI_the_files_are_written_and_the_command_is_printed()
    {
        var output = await SetUpAsync();

        Assert.Contains($"baton connect \"{_host.Files.Secrets}\" --name baton-a --url https://", output, StringComparison.Ordinal);
        Assert.Contains($"bootstrap.servers={HookHost.ClusterHost}:9092\n", output, StringComparison.Ordinal);
        Assert.Equal(_host.Vault["operator"], await File.ReadAllTextAsync(_host.Files.Secrets));
        if (!OperatingSystem.IsWindows())
        {
            Assert.Equal(UnixFileMode.UserRead | UnixFileMode.UserWrite, File.GetUnixFileMode(_host.Files.Secrets));
        }
    }

    [Theory, Tier(Tier.Gate)]
    [InlineData("""{"clusters": {"a": {"controlPlane": "https://x.invalid"}, "baton-a": {"controlPlane": "https://y.invalid"}}}""")]
    [InlineData("damaged")]
    public async Task A_CLI_that_cannot_be_connected_keeps_its_profiles_and_does_not_fail_the_deployment(string profiles)
    {
        _host.BatonConfig = Config;
        await File.WriteAllTextAsync(Config, profiles);

        Assert.Contains("The CLI was not connected", await SetUpAsync(), StringComparison.Ordinal);
        Assert.Equal(profiles, await File.ReadAllTextAsync(Config));
    }

    [Theory]
    [InlineData("BATON_KAFKA", "false", "set BATON_KAFKA to true", "bootstrap.servers")]
    [InlineData("BATON_KAFKA_HOST", "a.example.com", "bootstrap.servers=a.example.com:9092", "SCRAM")]
    [InlineData("BATON_KAFKA_PAIR_HOST", "pair.example.com", "bootstrap.servers=pair.example.com:9093", ":9092")]
    [InlineData("BATON_ACCEPT_CLIENT_SECRET", "false", "baton users add", "clientSecret")]
    public async Task The_configuration_follows_the_settings(string setting, string value, string present, string absent)
    {
        _host.Variables[setting] = value;

        var output = await SetUpAsync();

        Assert.Contains(present, output, StringComparison.Ordinal);
        Assert.DoesNotContain(absent, output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task Clients_of_a_users_own_certificate_are_not_given_the_deployments_CA()
    {
        using var own = new NewCertificate("kafka.example.com");
        _host.Vault["kafka-certificate"] = own.Pem;

        Assert.DoesNotContain("ssl.ca.location=", await SetUpAsync(), StringComparison.Ordinal);
    }

    private async Task<string> SetUpAsync()
    {
        _host.Only = "ClientSetup";
        var output = await _host.PassesAsync(service: null, "postdeploy");
        Assert.DoesNotContain("never printed", output, StringComparison.Ordinal);
        return output;
    }

    private LocalClusterOptions WithIssuedCertificate(LocalClusterOptions options) => DeploymentCheckTests.Small(options) with
    {
        GatewaySettings = new Dictionary<string, string>(StringComparer.Ordinal)
        {
            ["Kafka__Certificate"] = _host.Vault["kafka-certificate"],
        },
    };

    private void Deploys(LocalCluster cluster)
    {
        var secrets = cluster.Secrets;
        DeploymentCheckTests.Aimed(_host, cluster).Only = null;
        _host.Vault["operator"] = JsonSerializer.Serialize(new { functionKey = secrets.FunctionKey, clientSecret = secrets.ClientSecret });
        _host.Ports["127.0.0.1:9092"] = cluster.Kafka.Port;
        _host.BatonConfig = Config;
    }

    private async Task WritesAsync(string output, LocalCluster cluster)
    {
        var settings = output[output.IndexOf("bootstrap.servers", StringComparison.Ordinal)..].Split('\n')
            .Where(line => line is [not '#', ..]).Select(line => line.Split('=', 2))
            .ToDictionary(setting => setting[0], setting => setting[1], StringComparer.Ordinal);
        Assert.Equal("127.0.0.1:9092", settings["bootstrap.servers"]);
        settings["bootstrap.servers"] = $"{cluster.Kafka}";
        settings["sasl.password"] = (string)JsonNode.Parse(await File.ReadAllTextAsync(_host.Files.Secrets))!["clientSecret"]!;
        using var producer = new ProducerBuilder<Null, string>(settings).Build();
        using var admin = new DependentAdminClientBuilder(producer.Handle).Build();
        await admin.CreateTopicsAsync([new TopicSpecification { Name = "orders", NumPartitions = 1 }]);

        var written = await producer.ProduceAsync("orders", new() { Value = "first" }).WaitAsync(TimeSpan.FromMinutes(2), _host.Time);

        Assert.Equal(PersistenceStatus.Persisted, written.Status);
    }

    private JsonNode Profiles() => JsonNode.Parse(File.ReadAllText(Config))!;
}
