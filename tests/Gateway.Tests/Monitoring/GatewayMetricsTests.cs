using System.Text.RegularExpressions;
using Baton.Core.Runtime.Errors;
using Baton.Gateway.Runtime;
using Baton.Gateway.Tests.Harness;

namespace Baton.Gateway.Tests.Monitoring;

/// <summary>What a running gateway prints, and that docs/reference/metrics.md says the same.</summary>
public sealed partial class GatewayMetricsTests
{
    [Fact]
    public async Task By_default_a_scrape_needs_a_login_even_on_loopback_and_is_not_counted_as_a_request()
    {
        await using var gateway = await TestGateway.StartAsync();
        var path = new Uri("metrics", UriKind.Relative);

        await gateway.Anonymous.GetAsync(path).ProblemAsync(ApiErrorCode.Unauthorized);
        await gateway.Client.GetStringAsync(path);
        var text = await gateway.Client.GetStringAsync(path);

        Assert.Contains("\nbaton_gateway_route_channels 0\n", text, StringComparison.Ordinal);
        Assert.DoesNotContain("baton_gateway_requests_total{", text, StringComparison.Ordinal);
    }

    [Fact]
    public async Task With_anonymous_metrics_a_scrape_on_loopback_needs_no_login()
    {
        await using var gateway = await TestGateway.StartAsync(("Gateway:AnonymousMetrics", "true"));

        var text = await gateway.Anonymous.GetStringAsync(new Uri("metrics", UriKind.Relative));

        Assert.Contains("\nbaton_gateway_route_channels 0\n", text, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("::1", true)]
    [InlineData("0.0.0.0", false)]
    [InlineData("::", false)]
    [InlineData("10.0.0.4", false)]
    public void Metrics_are_anonymous_only_on_a_loopback_listener(string address, bool isAnonymous) =>
        Assert.Equal(isAnonymous, new GatewaySettings { AnonymousMetrics = true, ListenAddress = address }.ServesMetricsToAnyone());

    [Fact]
    public async Task Every_family_is_in_the_page_and_the_page_names_no_other()
    {
        await using var gateway = await TestGateway.StartAsync();
        var page = await DocsPage.ReadAsync(DocsPage.Metrics);
        var described = Row().Matches(page).Select(m => $"{m.Groups["name"].Value} {m.Groups["type"].Value}").ToArray();
        var printed = (await ReadAsync(gateway)).Where(f => f.Name.StartsWith("baton_", StringComparison.Ordinal))
            .Select(f => $"{f.Name} {f.Type}");
        Assert.Equal(printed.Order(StringComparer.Ordinal), described.Order(StringComparer.Ordinal));
    }

    // Otherwise rate() misses the first failover of a gateway.
    [Fact]
    public async Task The_histogram_of_held_requests_is_there_before_the_first_one()
    {
        await using var gateway = await TestGateway.StartAsync();
        Assert.Contains("\nbaton_gateway_held_seconds_count 0\n", await gateway.MetricsAsync(), StringComparison.Ordinal);
    }

    private static async Task<IReadOnlyList<PrometheusFamily>> ReadAsync(TestGateway gateway) =>
        PrometheusText.Parse(await gateway.MetricsAsync());

    // | `name`, type | …, or as in the table that gateways share with nodes: | `name` | type | …
    [GeneratedRegex(
        @"^\| `(?<name>baton_(gateway|tls|job|limit|budget)_[a-z_]+)`(,| \|) (?<type>counter|gauge|histogram) \|",
        RegexOptions.Multiline | RegexOptions.CultureInvariant | RegexOptions.ExplicitCapture,
        60_000)]
    private static partial Regex Row();
}
