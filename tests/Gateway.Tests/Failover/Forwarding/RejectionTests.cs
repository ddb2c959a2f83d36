using System.Net.Http.Headers;
using Baton.Core.Runtime.Errors;
using Baton.Gateway.Tests.Harness;
using static Baton.TestLibrary.TestUsers;

namespace Baton.Gateway.Tests.Failover.Forwarding;

/// <summary>Errors that a gateway returns without a node. It reaches none, so whatever it tries to forward ends with 503.</summary>
public sealed class RejectionTests
{
    [Fact]
    public async Task Routes_that_are_not_for_clients_are_not_found()
    {
        await using var gateway = await StartAsync();
        string[] routes =
        [
            "GET /", "GET /channels", "GET /channels/ch/status", "POST /channels/ch/open", "POST /channels/ch/control",
            "POST /channels/ch/replicate", "POST /replicas/ch/connect", "POST /channels/open",
        ];

        await Assert.AllAsync(routes, route => gateway.Anonymous
            .SendAsAsync($"Bearer {TestGateway.ClientSecret}", route.Split(' ')[0], route.Split(' ')[1])
            .ProblemAsync(ApiErrorCode.NotFound));
    }

    [Theory]
    [InlineData(null)]
    [InlineData("another-secret-of-the-test")]
    public async Task Without_the_client_secret_nothing_is_forwarded(string? secret)
    {
        await using var gateway = await StartAsync();
        gateway.Client.DefaultRequestHeaders.Authorization = secret is null ? null : new AuthenticationHeaderValue("Bearer", secret);

        await gateway.AppendAsync("ch").ProblemAsync(ApiErrorCode.Unauthorized);
    }

    [Fact]
    public async Task A_user_gets_503_and_not_401_while_the_gateway_cannot_read_the_users()
    {
        await using var gateway = await StartAsync();

        await gateway.Anonymous.SendAsAsync(Basic("alice"), "GET", "channels/ch/messages").ProblemAsync(ApiErrorCode.Unavailable);
    }

    [Fact]
    public async Task A_body_above_8_MiB_is_not_forwarded()
    {
        await using var gateway = await StartAsync();
        using var body = new ByteArrayContent(new byte[(8 * 1024 * 1024) + 1]);
        body.Headers.ContentType = new MediaTypeHeaderValue("application/json");

        await gateway.Client.PostAsync(new Uri("channels/ch/messages", UriKind.Relative), body).ProblemAsync(ApiErrorCode.PayloadTooLarge);
    }

    [Fact]
    public async Task After_the_hold_time_the_503_names_the_leader_also_to_requests_that_had_no_attempt()
    {
        await using var gateway = await StartAsync();
        using var response = await gateway.AppendAsync("ch");
        Assert.Equal(TimeSpan.FromSeconds(1), response.Headers.RetryAfter?.Delta);
        var first = await Task.FromResult(response).ProblemAsync(ApiErrorCode.Unavailable);
        Assert.Contains("Gateway:HoldMs", first.Detail, StringComparison.Ordinal);
        Assert.Contains("no connection to node node-1", first.Detail, StringComparison.Ordinal);

        // More than the backoff lets through in that time.
        var others = Enumerable.Range(0, 100).Select(_ => gateway.AppendAsync("ch").ProblemAsync(ApiErrorCode.Unavailable)).ToArray();

        Every.Item(await Task.WhenAll(others), problem => Assert.Contains("node-1", problem.Detail, StringComparison.Ordinal));
    }

    private static async Task<TestGateway> StartAsync()
    {
        var gateway = await TestGateway.StartAsync(("Gateway:HoldMs", "300"));
        await gateway.RouteToAsync(ClosedPort.Address);
        return gateway;
    }
}
