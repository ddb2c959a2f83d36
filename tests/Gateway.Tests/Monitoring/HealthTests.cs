using System.Net;
using Baton.Gateway.Tests.Harness;

namespace Baton.Gateway.Tests.Monitoring;

public sealed class HealthTests
{
    [Theory]
    [InlineData("GET")]
    [InlineData("HEAD")]
    public async Task Whoever_asks_for_health_gets_it_by_either_method(string method)
    {
        await using var gateway = await TestGateway.StartAsync();
        await gateway.RouteToAsync(ClosedPort.Address);
        using var request = new HttpRequestMessage(new HttpMethod(method), new Uri("health", UriKind.Relative));
        using var answer = await gateway.Anonymous.SendAsync(request);
        Assert.Equal(HttpStatusCode.OK, answer.StatusCode);
        Assert.Equal(method == "GET", (await answer.Content.ReadAsStringAsync()).Contains("gateway-1", StringComparison.Ordinal));
    }
}
