using System.Collections.Concurrent;
using System.Net;
using System.Net.Sockets;
using Baton.DevHost.Processes;
using Baton.Edge.Settings;
using Baton.Node.Runtime.Settings;
using Microsoft.AspNetCore.Builder;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;

namespace Baton.Node.Tests.Runtime.Settings;

public sealed class NodeSettingsTests
{
    private static readonly NodeSettingsCheck Check = new();

    [Theory]
    [InlineData("Node:Id", "Node 1", "Node:Id is \"Node 1\"")]
    [InlineData("Node:Id", "", "Node:Id is \"\"")]
    [InlineData("Node:Endpoint", "ftp://node", "Node:Endpoint is \"ftp://node/\"")]
    [InlineData("Node:Endpoint", "http://0.0.0.0:7301", "Node:Endpoint is \"http://0.0.0.0:7301/\"")]
    [InlineData("Node:Endpoint", "http://[::]:7301", "Node:Endpoint is \"http://[::]:7301/\"")]
    [InlineData("Node:ListenAddress", "everywhere", "Node:ListenAddress is \"everywhere\"")]
    [InlineData("Node:ListenPort", "70000", "Node:ListenPort is 70000")]
    [InlineData("Node:HeartbeatIntervalMs", "0", "Node:HeartbeatIntervalMs is 0")]
    [InlineData("Node:SnapshotEveryRecords", "99", "Node:SnapshotEveryRecords is 99")]
    [InlineData("Node:MaxRequestBytesInFlight", "8388607", "Node:MaxRequestBytesInFlight is 8388607: give a number from 8388608")]
    [InlineData("Node:MaxWaitingReaders", "0", "Node:MaxWaitingReaders is 0")]
    [InlineData("Node:MaxRecentBytes", "-1", "Node:MaxRecentBytes is -1")]
    [InlineData("Node:MaxSnapshotsAtOnce", "0", "Node:MaxSnapshotsAtOnce is 0")]
    [InlineData("Node:OpensAtOnce", "0", "Node:OpensAtOnce is 0")]
    [InlineData("Node:OpenWaitMs", "-1", "Node:OpenWaitMs is -1")]
    [InlineData("Node:OpenGiveUpMs", "9", "Node:OpenGiveUpMs is 9")]
    [InlineData("Node:DrainTimeoutMs", "99", "Node:DrainTimeoutMs is 99")]
    [InlineData("Node:DrainTimeoutMs", "-1", "Node:DrainTimeoutMs is -1")]
    [InlineData("Node:RejoinTimeoutMs", "999", "Node:RejoinTimeoutMs is 999")]
    [InlineData("Node:LogFormat", "xml", "Node:LogFormat is \"xml\"")]
    [InlineData("Node:Capacity", "0", "Node:Capacity is 0")]
    [InlineData("Node:Capacity", "1001", "Node:Capacity is 1001: give a number from 1 to 1000")]
    [InlineData("Node:Zone", "Zone 1", "Node:Zone is \"Zone 1\"")]
    [InlineData("Node:HeartbeatIntervalMs", "5s", "Node:HeartbeatIntervalMs is \"5s\": give a whole number without a unit, such as 1000.")]
    [InlineData("Node:RehearseOpening", "perhaps", "Node:RehearseOpening is \"perhaps\": give true or false.")]
    [InlineData("Node:Endpoint", "http://node:port", "Node:Endpoint is \"http://node:port\": give an absolute address")]
    [InlineData("Metadata:Commit", "7", "Metadata:Commit is \"7\": give Wal or Quorum.")]
    [InlineData("Cluster:Secret", "geheim-und-schlüssig", "Cluster:Secret has characters that are not valid in an HTTP header")]
    [InlineData("Cluster:Id", "B", "Cluster:Id is \"B\"")]
    [InlineData("Cluster:Secret", "short", "Cluster:Secret has 5 characters")]
    [InlineData("Cluster:ClientSecret", "control-secret-0123456789", "Cluster:ClientSecret equals Cluster:Secret")]
    [InlineData("Cluster:ReplicationSecret", "short", "Cluster:ReplicationSecret has 5 characters: give a random secret of at least 16")]
    [InlineData("Cluster:ReplicationSecret", "control-secret-0123456789", "Cluster:ReplicationSecret equals Cluster:Secret")]
    [InlineData("Cluster:ReplicationSecret", "client-secret-0123456789", "Cluster:ReplicationSecret equals Cluster:ClientSecret")]
    [InlineData("Cluster:AlternateSecret", "short", "Cluster:AlternateSecret has 5 characters")]
    [InlineData("Cluster:AlternateSecret", "client-secret-0123456789", "Cluster:ClientSecret equals Cluster:AlternateSecret")]
    [InlineData("Cluster:AlternateClientSecret", "control-secret-0123456789", "Cluster:AlternateClientSecret equals Cluster:Secret")]
    [InlineData("Cluster:AlternateReplicationSecret", "client-secret-0123456789", "ReplicationSecret equals Cluster:ClientSecret")]
    [InlineData("ControlPlane:Url", "/relative", "ControlPlane:Url is")]
    [InlineData("ControlPlane:Key", "", "ControlPlane:Key is empty")]
    [InlineData("Storage:ConnectionString", "", "Storage:BlobServiceUri")]
    [InlineData("Wal:MaxAttempts", "0", "Wal:MaxAttempts")]
    public void A_wrong_setting_stops_the_start_and_is_named(string setting, string value, string expected)
    {
        Assert.Contains(expected, Refusal((setting, value)), StringComparison.Ordinal);
    }

    [Fact]
    public void A_port_in_use_is_a_setting_that_does_not_fit()
    {
        using var other = new TcpListener(IPAddress.Loopback, 0);
        other.Start();
        var port = ((IPEndPoint)other.LocalEndpoint).Port;

        var refusal = Refusal(("Node:ListenPort", $"{port}"));

        Assert.StartsWith($"Node:ListenPort is \"{port}\": another program", refusal, StringComparison.Ordinal);
    }

    [Fact]
    public void An_address_that_this_machine_does_not_have_is_a_setting_that_does_not_fit() =>
        Assert.StartsWith("Node:ListenAddress is \"192.0.2.1\": ", Refusal(("Node:ListenAddress", "192.0.2.1")), StringComparison.Ordinal);

    [Fact]
    public async Task A_setting_that_is_there_without_a_value_keeps_its_default()
    {
        await using var app = Build(
            ("Node:HeartbeatIntervalMs", ""), ("Node:Zone", ""), ("Node:ListenAddress", ""), ("Metadata:Commit", ""));

        var settings = app.Services.GetRequiredService<IOptions<NodeSettings>>().Value;
        Assert.Equal((1000, null, "127.0.0.1"), (settings.HeartbeatIntervalMs, settings.Zone, settings.ListenAddress));
    }

    [Fact]
    public void A_value_is_cut_short_and_shows_no_key_that_was_pasted_into_it()
    {
        var key = new string('k', 64);

        var refusal = Refusal(("Node:Id", $"AccountName=a;AccountKey={key};{new string('x', 1_000)}"));

        Assert.DoesNotContain("kkk", refusal, StringComparison.Ordinal);
        Assert.InRange(refusal.Length, 1, 200);
    }

    [Fact]
    [RealTime("The node is a child process")]
    public async Task A_wrong_setting_ends_the_process_with_exit_code_2_and_one_line()
    {
        var errors = new ConcurrentQueue<string>();
        var environment = Good()
            .ToDictionary(s => s.Key.Replace(":", "__", StringComparison.Ordinal), s => s.Value!, StringComparer.Ordinal);
        environment["Node__OpensAtOnce"] = "many";
        await using var node = ChildProcess.Start(new ChildProcessStart(
            "node", "dotnet", [typeof(NodeApplication).Assembly.Location], Environment: environment, OnErrorLine: errors.Enqueue));

        await node.WaitForExitAsync(CancellationToken.None).WaitAsync(TimeSpan.FromMinutes(2), TestMachine.Time);

        Assert.Equal(2, node.ExitCode);
        Assert.Matches(@"^Node:OpensAtOnce is ""many"": .*whole number.* 32\b", Assert.Single(errors));
    }

    [Fact]
    public void A_secret_is_never_part_of_a_message()
    {
        var result = Check.Validate(null, new ClusterSettings { Id = "b", Secret = "tiny-secret", ClientSecret = "tiny-client", ReplicationSecret = "tiny-other" });
        Assert.True(result.Failed);
        Assert.DoesNotContain("tiny", result.FailureMessage, StringComparison.Ordinal);
    }

    [Fact]
    public void Good_settings_pass()
    {
        var configuration = new ConfigurationBuilder().AddInMemoryCollection(Good()).Build();
        Assert.True(Check.Validate(null, configuration.GetSection("Node").Get<NodeSettings>()!).Succeeded);
        Assert.True(Check.Validate(null, configuration.GetSection("Cluster").Get<ClusterSettings>()!).Succeeded);
        Assert.True(new ControlPlaneSettingsCheck(ServerKind.Node).Validate(null, configuration.GetSection("ControlPlane").Get<ControlPlaneSettings>()!).Succeeded);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("")]
    [InlineData("replication-secret-0123456789")]
    public void A_replication_secret_may_be_left_out(string? secret)
    {
        var values = Good();
        values["Cluster:ReplicationSecret"] = secret;
        var configuration = new ConfigurationBuilder().AddInMemoryCollection(values).Build();
        Assert.True(Check.Validate(null, configuration.GetSection("Cluster").Get<ClusterSettings>()!).Succeeded);
    }

    private static string Refusal((string Name, string? Value) setting) =>
        Assert.Single(Assert.Throws<OptionsValidationException>(() => Build(setting)).Failures);

    private static WebApplication Build(params (string Name, string? Value)[] settings)
    {
        var values = Good();
        foreach (var (name, value) in settings)
        {
            values[name] = value;
        }

        return NodeApplication.Build([], builder =>
        {
            builder.Logging.ClearProviders();
            builder.Configuration.AddInMemoryCollection(values);
        });
    }

    internal static Dictionary<string, string?> Good() => new(StringComparer.OrdinalIgnoreCase)
    {
        ["Node:Id"] = "node-1",
        ["Node:ListenPort"] = "0",
        ["Cluster:Id"] = "b",
        ["Cluster:Secret"] = "control-secret-0123456789",
        ["Cluster:ClientSecret"] = "client-secret-0123456789",
        ["ControlPlane:Url"] = "http://127.0.0.1:7071",
        ["ControlPlane:Key"] = "key",
        ["Cluster:GatewaySecret"] = "gateway-secret-0123456789",
        ["Storage:ConnectionString"] = "UseDevelopmentStorage=true",
    };
}
