using System.Text.Json;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime.Json;
using Baton.DevHost.Clusters;

namespace Baton.Cli.Tests;

/// <summary>
/// Two clusters of real processes and an operator who has connected both. A test leaves them as it found them: each alone.
/// </summary>
public sealed class TwoClusters : IAsyncLifetime
{
    private readonly string _folder = Directory.CreateTempSubdirectory("baton-cli-").FullName;
    private LocalMachine? _machine;

    public LocalCluster A { get; private set; } = null!;

    public LocalCluster B { get; private set; } = null!;

    /// <summary>Whether they have gateways, which the operator knows.</summary>
    public bool HasGateways { get; init; }

    /// <summary>Whether their gateways serve Kafka clients, with one client secret for both. That of b uses TLS.</summary>
    public bool HasKafka { get; init; }

    internal Operator Operator { get; private set; } = null!;

    public string SecretsFile(LocalCluster cluster) => new DataFolder(_folder).SecretsFile(cluster.ClusterId);

    public async Task<(ClusterRole OfA, ClusterRole OfB)> RolesAsync() => (
        (await A.Client.ReplicateConfigurationAsync(CancellationToken.None)).Role,
        (await B.Client.ReplicateConfigurationAsync(CancellationToken.None)).Role);

    public async ValueTask InitializeAsync()
    {
        int? kafkaPort = HasKafka ? 0 : null;
        if (HasKafka)
        {
            var data = new DataFolder(_folder);
            var secrets = data.Secrets("b") with { ClientSecret = data.Secrets("a").ClientSecret };
            await File.WriteAllTextAsync(data.SecretsFile("b"), JsonSerializer.Serialize(secrets, BatonJson.Options));
        }

        _machine = await LocalMachine.StartAsync(_folder, ["a", "b"], keepData: false, CancellationToken.None);
        var certificate = Path.Combine(new DataFolder(_folder).Tls, "server.pem");
        Dictionary<string, string> tls = HasKafka ? new(StringComparer.Ordinal) { ["Kafka__CertificateFile"] = certificate } : [];
        string[] trust = HasKafka ? ["--ca-file", _machine.Certificates.CaFile] : [];
        var a = _machine.StartClusterAsync(
            "a", o => o with { Gateway = HasGateways, KafkaPort = kafkaPort, ReplicationFactor = 2 }, CancellationToken.None);
        var b = _machine.StartClusterAsync(
            "b", o => o with { Gateway = HasGateways, KafkaPort = kafkaPort, GatewaySettings = tls, Nodes = 1 }, CancellationToken.None);
        (A, B) = (await a, await b);
        Operator = new Operator(_folder,
            [.. new[] { A.Secrets, B.Secrets }.SelectMany(s => new[] { s.FunctionKey, s.AdminKey, s.ClientSecret, s.ReplicationSecret })]);
        foreach (var cluster in new[] { B, A })
        {
            string[] gateway = HasGateways ? ["--gateway", $"{cluster.Gateway}"] : [];
            var run = await Operator.RunAsync(["connect", SecretsFile(cluster), "--url", $"{cluster.ControlPlane}", .. gateway, .. trust]);
            Assert.Equal((0, string.Empty), (run.ExitCode, run.Error));
        }
    }

    public async ValueTask DisposeAsync()
    {
        if (_machine is not null)
        {
            await _machine.DisposeAsync();
        }

        Directory.Delete(_folder, recursive: true);
    }
}

/// <summary>The classes whose tests share them, and run one after the other.</summary>
[CollectionDefinition(Name)]
public sealed class TwoClustersGroup : ICollectionFixture<TwoClusters>
{
    public const string Name = "two clusters";
}
