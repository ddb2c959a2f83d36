using System.Text.Json;
using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime.Json;
using Baton.Deployment.Settings;

namespace Baton.Functions.Tests.Deployment;

/// <summary><see cref="PairedSetting"/>, against the role that a running cluster reports.</summary>
public sealed class PairHookTests : IDisposable
{
    private const string Paired = "BATON_PAIRED";
    private const string Configuration = "GET /api/replicate-configuration";

    private readonly HookHost _host = new();

    public PairHookTests()
    {
        _host.Only = nameof(PairedSetting);
        _host.Vault["function-key"] = "key";
    }

    public void Dispose() => _host.Dispose();

    [Theory]
    [InlineData("preprovision", ClusterRole.Primary, false)]
    [InlineData("preprovision", ClusterRole.Secondary, false)]
    [InlineData("preprovision", ClusterRole.Standalone, true)]
    [InlineData("predown", ClusterRole.Primary, false)]
    public async Task A_running_cluster_of_a_pair_is_recorded_as_paired(string hook, ClusterRole role, bool wasPromoted)
    {
        Runs(role, wasPromoted);

        Assert.Contains($"Set {Paired} to true", await _host.PassesAsync(service: null, hook), StringComparison.Ordinal);
        Assert.Equal("true", _host.Variables[Paired]);
    }

    [Fact]
    public async Task A_second_cluster_is_paired_before_it_exists()
    {
        _host.Variables.Remove("BATON_CONTROL_PLANE_URL");
        _host.Variables["BATON_PEER_NETWORK_ID"] = AzdEnvironment.PeerNetwork;

        await _host.PassesAsync(service: null, "preprovision");

        Assert.Equal("true", _host.Variables[Paired]);
    }

    [Fact]
    public async Task A_single_cluster_stays_single_while_it_runs_and_when_it_is_rebuilt()
    {
        Runs(ClusterRole.Standalone);
        Assert.Equal("", await _host.PassesAsync(service: null, "preprovision"));

        _host.Variables.Remove("BATON_CONTROL_PLANE_URL");
        Assert.Equal("", await _host.PassesAsync(service: null, "preprovision"));
        Assert.DoesNotContain(Paired, _host.Variables.Keys);
    }

    [Theory]
    [InlineData("true")]
    [InlineData("false")]
    public async Task The_setting_of_the_previous_release_is_kept_although_its_cluster_is_lost(string value)
    {
        _host.Variables.Remove("BATON_CONTROL_PLANE_URL");
        _host.Variables["BATON_KAFKA_PAIR_SHARED"] = value;

        await _host.PassesAsync(service: null, "preprovision");

        Assert.Equal(value, _host.Variables[Paired]);
    }

    [Fact]
    public async Task The_operators_choice_is_left_alone()
    {
        Runs(ClusterRole.Secondary);
        _host.Variables["BATON_PEER_NETWORK_ID"] = AzdEnvironment.PeerNetwork;
        _host.Variables[Paired] = "false";
        var before = _host.Variables.ToList();

        Assert.Equal("", await _host.PassesAsync(service: null, "preprovision"));
        Assert.Equal(before, _host.Variables);
    }

    [Fact]
    public async Task A_control_plane_that_is_down_can_be_deployed_again_and_the_operator_hears_what_to_set()
    {
        _host.Script(Configuration, (503, ""));

        Assert.Contains($"set {Paired} to true", await _host.PassesAsync(service: null, "preprovision"), StringComparison.Ordinal);
        Assert.DoesNotContain(Paired, _host.Variables.Keys);
    }

    private void Runs(ClusterRole role, bool wasPromoted = false)
    {
        var view = new ReplicateConfigurationView("a", role, Configuration: null, Version: 1, wasPromoted, ForceUpdateTimestamp: null)
        {
            FormerPrimary = wasPromoted ? new ReplicateCluster("b", null, null, null) : null,
        };
        _host.Script(Configuration, (200, JsonSerializer.Serialize(view, BatonJson.Options)));
    }
}
