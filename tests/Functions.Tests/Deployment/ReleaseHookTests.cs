using System.Text.Json;
using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime;
using Baton.Core.Runtime.Json;
using Baton.Deployment.Rollout;

namespace Baton.Functions.Tests.Deployment;

/// <summary><see cref="RunningRelease"/>, against the versions that a running cluster reports.</summary>
public sealed class ReleaseHookTests : IDisposable
{
    private const string Topology = "GET /api/topology";
    private const string Health = "GET /health";

    private static readonly string Previous = $"0.{Releases.Previous:D}.0";

    private readonly HookHost _host = new();

    public ReleaseHookTests()
    {
        _host.Only = nameof(RunningRelease);
        _host.Vault["function-key"] = "never printed";
    }

    public void Dispose() => _host.Dispose();

    [Theory]
    [InlineData("0.11.0", "0.10.0", "0.11.0", "but node node-0 runs 0.10.0.")]
    [InlineData("0.10.0", "0.11.0", "0.11.0", "but the control plane runs 0.10.0.")]
    [InlineData("0.12.0", "0.12.0", "0.4.0", "but the gateway runs 0.4.0.")]
    [InlineData(null, null, null, "node-0 runs 0.3.0 or older, the control plane runs 0.3.0 or older, the gateway runs 0.3.0 or older.")]
    public async Task An_old_server_stops_provisioning_and_deployment(string? controlPlane, string? node, string? gateway, string expected)
    {
        Runs(controlPlane, node, gateway, silence: TimeSpan.Zero);

        foreach (var hook in new[] { "preprovision", "predeploy" })
        {
            var output = await _host.FailsAsync(service: null, hook);

            string[] parts = [expected, $"Baton {ProgramVersion.Number}", $"beside {Previous}", "one release at a time", "--replicas 0"];
            Every.Item(parts, part => Assert.Contains(part, output, StringComparison.Ordinal));
            Assert.DoesNotContain(_host.Vault["function-key"], output, StringComparison.Ordinal);
        }

        Assert.DoesNotContain(_host.Requests, request => !request.StartsWith("GET ", StringComparison.Ordinal));
    }

    [Fact]
    public async Task The_previous_release_passes_beside_this_one_and_without_a_gateway()
    {
        Runs(ProgramVersion.Number, Previous, Previous, silence: TimeSpan.Zero);
        Assert.Equal("", await _host.PassesAsync(service: null, "predeploy"));

        _host.Script(Health, (502, "<html>Bad gateway</html>"));
        Assert.Equal("", await _host.PassesAsync(service: null, "predeploy"));
    }

    [Fact]
    public async Task An_old_cluster_whose_nodes_are_stopped_passes()
    {
        Runs("0.4.0", "0.4.0", "0.4.0", silence: TimeSpan.FromMinutes(2));

        Assert.Equal("", await _host.PassesAsync(service: null, "preprovision"));
    }

    // Berlin or Sydney has daylight saving time on every day of the year. Tests in virtual time run one at a time, so no other sees TZ.
    [Theory, Needs(Tool.Unix)]
    [InlineData("Europe/Berlin")]
    [InlineData("Australia/Sydney")]
    [InlineData("America/Los_Angeles")]
    public async Task Running_and_stopped_nodes_are_told_apart_in_every_time_zone(string zone)
    {
        var before = Environment.GetEnvironmentVariable("TZ");
        try
        {
            UseZone(zone);
            Assert.NotEqual(TimeSpan.Zero, TimeZoneInfo.Local.BaseUtcOffset);

            Runs("0.8.0", "0.8.0", "0.8.0", silence: TimeSpan.FromSeconds(2));
            Assert.Contains("runs 0.8.0", await _host.FailsAsync(service: null, "preprovision"), StringComparison.Ordinal);

            Runs("0.8.0", "0.8.0", "0.8.0", silence: TimeSpan.FromMinutes(10));
            Assert.Equal("", await _host.PassesAsync(service: null, "preprovision"));
        }
        finally
        {
            UseZone(before);
        }

        static void UseZone(string? name)
        {
            Environment.SetEnvironmentVariable("TZ", name);
            TimeZoneInfo.ClearCachedData();
        }
    }

    [Fact]
    public async Task A_new_cluster_passes()
    {
        _host.Vault.Clear();
        Assert.Equal("", await _host.PassesAsync(service: null, "predeploy"));

        _host.Variables.Remove("BATON_CONTROL_PLANE_URL");
        Assert.Equal("", await _host.PassesAsync(service: null, "preprovision"));
    }

    [Fact]
    public async Task A_control_plane_that_is_down_can_be_deployed_again()
    {
        _host.Script(Topology, (503, ""));

        Assert.Contains("were not checked", await _host.PassesAsync(service: null, "predeploy"), StringComparison.Ordinal);
    }

    private void Runs(string? controlPlane, string? node, string? gateway, TimeSpan silence)
    {
        var heartbeat = _host.Time.GetUtcNow() - silence;
        var member = new NodeView("node-0", new Uri("http://node-0.test"), 1, Failed: false, null, 1, heartbeat, ProgramVersion: node);
        var topology = new TopologyView("a", 1, ClusterRole.Standalone, [member], []) { ProgramVersion = controlPlane };
        _host.Script(Topology, (200, JsonSerializer.Serialize(topology, BatonJson.Options)));
        _host.Script(Health, (503, JsonSerializer.Serialize(new { GatewayId = "g", ProgramVersion = gateway }, BatonJson.Options)));
    }
}
