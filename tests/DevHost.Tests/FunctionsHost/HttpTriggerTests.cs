using System.Net;
using System.Text;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;

namespace Baton.DevHost.Tests.FunctionsHost;

[Tier(Tier.Gate)]
public sealed class HttpTriggerTests(RunningHost running) : IClassFixture<RunningHost>
{
    [Fact]
    public async Task A_function_gets_the_callers_request_and_its_answer_goes_back_unchanged()
    {
        using var request = Request(HttpMethod.Put, "/api/Echo", HostUnderTest.Keys.Master);
        request.Content = new StringContent("{\"é\":1}", Encoding.UTF8, "text/x-tea");

        using var answer = await running.Host.Http.SendAsync(request);

        Assert.Equal(418, (int)answer.StatusCode);
        Assert.Equal("PUT", Assert.Single(answer.Headers.GetValues("x-method")));
        Assert.Equal("text/x-tea; charset=utf-8", answer.Content.Headers.ContentType!.ToString());
        Assert.Equal("{\"é\":1}", await answer.Content.ReadAsStringAsync());
    }

    [Fact]
    public async Task Values_of_the_route_and_the_query_reach_the_function()
    {
        using var request = Request(HttpMethod.Get, "/api/hello/a%20b?title=x%26y", HostUnderTest.Keys.Function);

        using var answer = await running.Host.Http.SendAsync(request);

        Assert.Equal("Hello a b, x&y", await answer.Content.ReadAsStringAsync());
    }

    [Theory]
    [InlineData("GET /api/hello/x", null, false)]
    [InlineData("GET /api/hello/x", "function-key", true)]
    [InlineData("GET /api/hello/x", "master-key", true)]
    [InlineData("GET /api/hello/x", "system-key", false)]
    [InlineData("GET /api/hello/x", "function-ke", false)]
    [InlineData("GET /api/hello/x", "", false)]
    [InlineData("POST /api/Echo", "function-key", false)]
    [InlineData("POST /api/Echo", "master-key", true)]
    [InlineData("GET /runtime/webhooks/durabletask/instances", "function-key", false)]
    [InlineData("GET /runtime/webhooks/durabletask/instances", "system-key", true)]
    public async Task A_function_asks_for_the_key_of_its_level_in_the_header_or_the_query(string call, string? key, bool allowed)
    {
        var (method, path) = (new HttpMethod(call.Split(' ')[0]), call.Split(' ')[1]);
        using var http = new HttpClient { BaseAddress = running.Host.Host.BaseAddress };
        using var byHeader = Request(method, path, key);
        using var byQuery = Request(method, $"{path}?code={key}", null);

        using var first = await http.SendAsync(byHeader);
        using var second = await http.SendAsync(byQuery);

        Assert.Equal(
            (allowed, allowed), (first.StatusCode != HttpStatusCode.Unauthorized, second.StatusCode != HttpStatusCode.Unauthorized));
        if (!allowed)
        {
            await AssertProblemAsync(first, ApiErrorCode.Unauthorized);
        }
    }

    [Theory]
    [InlineData("GET", "/api/nothing")]
    [InlineData("DELETE", "/api/Echo")]
    [InlineData("POST", "/Echo")]
    public async Task An_unknown_path_or_method_is_a_404(string method, string path)
    {
        using var request = Request(new HttpMethod(method), path, HostUnderTest.Keys.Master);

        using var answer = await running.Host.Http.SendAsync(request);

        await AssertProblemAsync(answer, ApiErrorCode.NotFound);
    }

    [Theory]
    [InlineData(RunningHost.BodyLimit, 418)]
    [InlineData(RunningHost.BodyLimit + 1, 413)]
    public async Task A_body_above_the_limit_is_a_413(int bytes, int status)
    {
        using var request = Request(HttpMethod.Post, "/api/Echo", HostUnderTest.Keys.Master);
        request.Content = new StringContent(new string('x', bytes));

        using var answer = await running.Host.Http.SendAsync(request);

        Assert.Equal(status, (int)answer.StatusCode);
    }

    [Fact]
    public async Task A_body_above_the_limit_is_refused_before_it_is_sent_where_the_caller_asks_first()
    {
        using var connections = new SocketsHttpHandler { Expect100ContinueTimeout = Timeout.InfiniteTimeSpan };
        using var http = new HttpClient(connections) { BaseAddress = running.Host.Host.BaseAddress };
        // The client sends less than 1 KiB all the same.
        using var body = new MemoryStream(new byte[RunningHost.BodyLimit * 2]);
        using var request = Request(HttpMethod.Post, "/api/Echo", HostUnderTest.Keys.Master);
        (request.Content, request.Headers.ExpectContinue) = (new StreamContent(body), true);

        using var answer = await http.SendAsync(request);

        await AssertProblemAsync(answer, ApiErrorCode.PayloadTooLarge);
        Assert.Equal(0, body.Position);
    }

    [Fact]
    public async Task A_function_that_fails_is_a_500_that_says_nothing_of_the_reason()
    {
        using var answer = await running.Host.Http.GetAsync(new Uri("/api/Fail", UriKind.Relative));

        Assert.Equal(HttpStatusCode.InternalServerError, answer.StatusCode);
        Assert.DoesNotContain("secret", await answer.Content.ReadAsStringAsync(), StringComparison.Ordinal);
    }

    private static HttpRequestMessage Request(HttpMethod method, string path, string? key)
    {
        var request = new HttpRequestMessage(method, path);
        if (key is not null)
        {
            request.Headers.Add("x-functions-key", key);
        }

        return request;
    }

    private static async Task AssertProblemAsync(HttpResponseMessage answer, ApiErrorCode code)
    {
        Assert.Equal(code.Status(), (int)answer.StatusCode);
        Assert.Equal(code.ToString(), (await answer.Content.ReadFromJsonAsync<Problem>(BatonJson.Options))!.Code);
    }
}
