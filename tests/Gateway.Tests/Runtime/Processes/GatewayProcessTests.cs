using Baton.Core.Runtime.Errors;
using Baton.Gateway.Tests.Harness;

namespace Baton.Gateway.Tests.Runtime.Processes;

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
            ("Cluster:GatewaySecret", ""),
            ("ServiceBusConnection", "of-a-queue"));

        Assert.Equal(2, await gateway.ExitCodeAsync());
        Assert.Collection(
            gateway.Errors,
            line => Assert.Matches(@"^Gateway:Id is ""Gate 1"": .* \[a-z0-9]\[a-z0-9\._-]\{0,62}", line),
            line => Assert.Matches(@"^Gateway:HoldMs is 99: .* 100 to 600000\b", line),
            line => Assert.Matches(@"^Cluster:ClientSecret has 11 characters: .*at least 16\b", line),
            line => Assert.Matches("^Cluster:GatewaySecret has 0 characters: .*gateway secret", line),
            line => Assert.Matches("^ControlPlane:Url is \"/relative\": .*absolute", line),
            line => Assert.Matches(@"^ServiceBusConnection is ""\(hidden\)"": .*not a connection string.*Endpoint=sb://", line));
        Every.Item(gateway.Errors, line => Assert.DoesNotMatch("tiny-secret|of-a-queue", line));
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

    [Fact, Tier(Tier.Gate)]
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
