using Baton.DevHost.Tests.StatusPage;

namespace Baton.DevHost.Tests.EndToEnd;

public sealed partial class FailoverTests
{
    [Fact, Tier(Tier.Gate), Needs(Tool.Chromium)]
    public Task Whoever_looks_at_the_status_page_sees_a_failover_as_it_happens() => fixture.UnderLoadAsync(output, async _ =>
    {
        var (leader, channel) = await fixture.LeaderAsync(Channel);
        await using var browser = BrowserScript.Start(
            "failover",
            Cluster.Gateway,
            Cluster.Secrets.ClientSecret,
            new
            {
                channel = Channel,
                leader = channel.Leader,
                controlPlane = new Uri(Cluster.ControlPlane, "api/status"),
                key = Cluster.Secrets.FunctionKey,
            });
        await browser.WatchesAsync();

        await Cluster.KillNodeAsync(leader);

        await browser.PassesAsync();
    });
}
