using Baton.Core.Runtime.Errors;
using Baton.Gateway.Tests.Harness;

namespace Baton.Gateway.Tests.Runtime.Processes;

/// <summary>A gateway that sends to Application Insights, which a server of the test plays.</summary>
[RealTime("A child process")]
public sealed class AzureMonitorTests
{
    [Fact, Tier(Tier.Gate)]
    public async Task What_a_gateway_counted_is_there_when_it_has_stopped()
    {
        await using var insights = await InsightsReceiver.StartAsync();
        await using var gateway = GatewayProcess.Start(insights.Settings);
        await gateway.ListensAsync();
        await gateway.GetAsync("nothing").ProblemAsync(ApiErrorCode.NotFound);
        await gateway.TerminateAsync();
        Assert.Equal(0, await gateway.ExitCodeAsync());

        Assert.Contains(insights.Items, r => r.Contains("baton_gateway_requests_total", StringComparison.Ordinal));
        Assert.Contains(insights.Items, r => r.Contains("baton_gateway_request_seconds", StringComparison.Ordinal));
    }
}
