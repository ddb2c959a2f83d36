using System.Collections.Concurrent;
using Baton.DevHost.Processes;
using Baton.Edge.Settings;
using Baton.Gateway;
using Baton.Node;
using Microsoft.Extensions.Options;

namespace Baton.Functions.Tests.Runtime;

public sealed class UnknownSettingsTests
{
    /// <summary>What the templates, manifests and compose files of 0.11.0 set.</summary>
    private static readonly string[] SetByPreviousRelease =
    [
        "AzureMonitor__PerChannelMetrics", "AzureWebJobsStorage__accountName", "AzureWebJobsStorage__clientId",
        "AzureWebJobsStorage__credential", "Cluster__AcceptClientSecret", "Cluster__AlternateClientSecret",
        "Cluster__AlternateGatewaySecret", "Cluster__AlternateReplicationSecret", "Cluster__AlternateSecret", "Cluster__ClientSecret",
        "Cluster__GatewaySecret", "Cluster__Id", "Cluster__Paired", "Cluster__ReplicationSecret", "Cluster__RequireNodeSecret",
        "Cluster__Secret", "ControlPlane__Key", "ControlPlane__Url", "Gateway__SchemaRegistryPassword", "Gateway__SchemaRegistryUrl",
        "Gateway__SchemaRegistryUser", "Kafka__AdvertisedHost", "Kafka__BrokerIds", "Kafka__Certificate", "Kafka__MaxIdleMs",
        "Kafka__PairAdvertisedHost", "Kafka__PairPort", "Kafka__Port", "Metadata__DefaultTopicConfigs", "Node__Endpoint", "Node__Id",
        "Node__SecretsFolder", "Node__Zone", "Oidc__Audience", "Oidc__Issuer", "Oidc__Operators", "Oidc__Readers", "Oidc__Scopes",
        "Oidc__Superusers", "Placement__LeaderPolicy", "Replicas__Fsync", "Replicas__MaxBytes", "ServiceBusConnection__clientId",
        "ServiceBusConnection__credential", "ServiceBusConnection__fullyQualifiedNamespace", "Storage__BlobServiceUri", "Storage__ClientId",
        "Storage__ConnectionString", "Storage__TableServiceUri", "Tls__Ca", "Tls__Certificate", "Tls__CertificateFile", "Tls__ServerName",
        "Wal__LowLatency", "Wal__PaceMs", "Wal__WritesPerSecond",
    ];

    [Theory]
    [InlineData(typeof(Composition))]
    [InlineData(typeof(NodeApplication))]
    [InlineData(typeof(GatewayApplication))]
    [RealTime("A child process")]
    public async Task A_misspelt_name_in_a_variable_or_an_argument_stops_each_program_without_showing_the_value(Type program)
    {
        var environment = new Dictionary<string, string>(StringComparer.Ordinal) { ["Cluster__Secrett"] = "hunter2" };
        var errors = new ConcurrentQueue<string>();
        string[] arguments = [program.Assembly.Location, "--Wal:LowLatancy=true"];
        await using var app = ChildProcess.Start(
            new ChildProcessStart(program.Name, "dotnet", arguments, Environment: environment, OnErrorLine: errors.Enqueue));

        await app.WaitForExitAsync(CancellationToken.None).WaitAsync(TimeSpan.FromMinutes(2), TestMachine.Time);

        string[] expected =
        [
            "Cluster:Secrett is not a setting. Did you mean Cluster:Secret?",
            "Wal:LowLatancy is not a setting. Did you mean Wal:LowLatency?",
        ];
        Assert.Equal(2, app.ExitCode);
        Assert.Equal(expected, errors);
    }

    [Fact]
    public void A_misspelt_name_in_a_file_is_refused()
    {
        var folder = Directory.CreateTempSubdirectory("baton-settings-").FullName;
        File.WriteAllText(Path.Combine(folder, "appsettings.json"), """{"Kafka": {"TakesAnyon": "false"}}""");

        var refusal = Record.Exception(() => GatewayApplication.Build([$"--contentRoot={folder}"]));

        Directory.Delete(folder, recursive: true);
        Assert.Equal("Kafka:TakesAnyon is not a setting. Did you mean Kafka:TakesAnyone?", refusal?.Message);
    }

    [Theory]
    [InlineData("WAL:LOW_LATENCY", "Did you mean Wal:LowLatency?")]
    [InlineData("Gateway:TakesAnyone", "Did you mean Kafka:TakesAnyone?")]
    [InlineData("Node:MaxConection", "Did you mean Node:MaxConnections?")]
    [InlineData("Oidc:Superusers:0", "Did you mean Oidc:Superusers?")]
    [InlineData("Kafka:RequireLogn", "remove it")]
    [InlineData("Cluster:RequireNodeSecret", "remove it")]
    [InlineData("Node:UseJournal", "remove it")]
    [InlineData("Replication:RefuseWritesWhenSuperseded", "remove it")]
    public void An_unknown_name_is_refused_with_the_nearest_known_one(string name, string advice)
    {
        var problem = Assert.Single(UnknownSettings.Problems([new(name, "false")]));

        Assert.StartsWith(name, problem, StringComparison.Ordinal);
        Assert.Contains(advice, problem, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("wal:lowlatency", "true")]
    [InlineData("Wal:LowLatancy", "")]
    [InlineData("NODE", "/usr/bin/node")]
    [InlineData("NODE_SERVICE_HOST", "10.0.0.1")]
    [InlineData("GATEWAY_PORT_7200_TCP", "tcp://10.0.0.1:7200")]
    [InlineData("APPSETTING_Cluster:Id", "a")]
    [InlineData("Logging:LogLevel:Default", "Debug")]
    [InlineData("Kestrel:Limits:MaxRequestBodySize", "1")]
    [InlineData("AzureWebJobsStorage:credential", "managedidentity")]
    [InlineData("ServiceBusConnection:credential", "managedidentity")]
    public void Another_spelling_an_empty_value_and_the_platforms_names_are_accepted(string name, string value) =>
        Assert.Empty(UnknownSettings.Problems([new(name, value)]));

    [Fact]
    public void What_the_previous_release_deploys_does_not_stop_an_upgrade()
    {
        var keys = SetByPreviousRelease.Select(name => name.Replace("__", ":", StringComparison.Ordinal));

        Assert.Empty(UnknownSettings.Problems(keys.Select(key => new KeyValuePair<string, string?>(key, "true"))));
    }

    [Theory]
    [InlineData("ControlPlane:Key", "(hidden)")]
    [InlineData("Kafka:KeyFile", "give Kafka:CertificateFile too")]
    public void A_gateway_refuses_a_key_that_it_cannot_use(string name, string expected)
    {
        var refusal = Assert.ThrowsAny<OptionsValidationException>(() => GatewayApplication.Build(["--Kafka:Port=0", $"--{name}=a-key"]));

        Assert.StartsWith(name, refusal.Message, StringComparison.Ordinal);
        Assert.Contains(expected, refusal.Message, StringComparison.Ordinal);
    }
}
