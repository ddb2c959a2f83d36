using Baton.Core.Api;
using Baton.Gateway.Tests.Harness;

namespace Baton.Gateway.Tests.Processes;

/// <summary>What a supervisor sees of a gateway: its lines and its exit code.</summary>
[RealTime("A child process")]
public sealed class GatewayProcessTests
{
    [Fact]
    public async Task Wrong_settings_end_the_start_with_exit_code_2_and_a_line_each_with_setting_value_and_fix()
    {
        await using var gateway = GatewayProcess.Start(
            ("Gateway:Id", "Gate 1"),
            ("Gateway:HoldMs", "99"),
            ("Cluster:ClientSecret", "tiny-secret"),
            ("ControlPlane:Url", "/relative"),
            ("ControlPlane:Key", ""),
            ("ServiceBusConnection", "of-a-queue"));

        Assert.Equal(2, await gateway.ExitCodeAsync());
        Assert.Equal(
            [
                "Gateway:Id is \"Gate 1\": give this gateway an id that matches [a-z0-9][a-z0-9._-]{0,62}.",
                "Gateway:HoldMs is 99: give a number from 100 to 600000.",
                "Cluster:ClientSecret has 11 characters: give the client secret of the cluster's nodes, at least 16.",
                "ControlPlane:Url is \"/relative\": give the absolute http(s) base address of the cluster's function app.",
                "ControlPlane:Key is empty, and so is Cluster:GatewaySecret: give the control plane's gateway secret.",
                "ServiceBusConnection is \"(hidden)\": it is not a connection string; "
                    + "use the complete one of a Service Bus namespace, from \"Endpoint=sb://\" to the end of its key.",
            ],
            gateway.Errors);
        Assert.Empty(gateway.Output);
    }

    [Fact]
    public async Task A_setting_of_the_wrong_kind_ends_the_start_alike()
    {
        await using var gateway = GatewayProcess.Start(("Gateway:HoldMs", "five"));

        Assert.Equal(2, await gateway.ExitCodeAsync());
        var line = Assert.Single(gateway.Errors);
        Assert.Contains("Gateway:HoldMs", line, StringComparison.Ordinal);
        Assert.Contains("five", line, StringComparison.Ordinal);
        Assert.Empty(gateway.Output);
    }

    [Fact]
    public async Task After_SIGTERM_it_holds_a_request_for_the_hold_time_responds_with_503_and_ends_with_exit_code_0()
    {
        await using var gateway = GatewayProcess.Start(("Gateway:HoldMs", "1000"));
        await gateway.ListensAsync();

        // Until it is told to stop, what a read asks to wait counts on top.
        var read = gateway.GetAsync("channels/ch/messages?waitMs=60000").ProblemAsync(ApiErrorCode.Unavailable);
        await gateway.HoldsAsync(1);

        await gateway.TerminateAsync();

        Assert.Contains("no route", (await read).Detail, StringComparison.Ordinal);
        Assert.Equal(0, await gateway.ExitCodeAsync());
        Assert.Empty(gateway.Errors);
    }
}
