using System.Text.Json.Nodes;
using Baton.Core.Runtime.Errors;
using Baton.Functions.Runtime;
using Microsoft.AspNetCore.Http;

namespace Baton.Functions.Tests.Runtime;

public sealed class ProblemTests
{
    public static TheoryData<ApiErrorCode> Codes => [.. Enum.GetValues<ApiErrorCode>()];

    [Theory]
    [MemberData(nameof(Codes))]
    public async Task Every_error_is_a_problem_with_its_status(ApiErrorCode code)
    {
        var (response, problem) = await AnswerAsync(new ApiException(code, $"This is {code}."));

        Assert.Equal("application/problem+json", response.ContentType);
        Assert.Equal(code.Status(), response.StatusCode);
        Assert.Equal(code.Status(), (int?)problem["status"]);
        Assert.Equal(code.ToString(), (string?)problem["code"]);
        Assert.Equal($"This is {code}.", (string?)problem["detail"]);
        Assert.Equal($"urn:baton:error:{code}", (string?)problem["type"]);
        Assert.NotEmpty((string)problem["title"]!);
        Assert.Equal(code is ApiErrorCode.Overloaded or ApiErrorCode.Unavailable ? "1" : null, (string?)response.Headers.RetryAfter);
    }

    [Fact]
    public async Task An_error_says_when_to_try_again_and_where()
    {
        var leader = new LeaderHint("n1", new Uri("http://n1:7301/"), 3);

        var (response, problem) = await AnswerAsync(
            new ApiException(ApiErrorCode.NotLeader, "Elsewhere.") { RetryAfterSeconds = 7, Leader = leader });

        Assert.Equal("7", response.Headers.RetryAfter);
        Assert.Equal("""{"nodeId":"n1","endpoint":"http://n1:7301/","term":3}""", problem["leader"]!.ToJsonString());
    }

    [Fact]
    public async Task A_fault_is_internal_and_says_nothing_of_the_inside()
    {
        var (response, problem) = await AnswerAsync(new InvalidOperationException("hunter2"));

        Assert.Equal(500, response.StatusCode);
        Assert.Equal("Internal", (string?)problem["code"]);
        Assert.DoesNotContain("hunter2", problem.ToJsonString(), StringComparison.Ordinal);
    }

    private static async Task<(HttpResponse Response, JsonObject Problem)> AnswerAsync(Exception exception)
    {
        using var body = new MemoryStream();
        var context = new DefaultHttpContext { Response = { Body = body } };
        await ProblemResult.From(exception).ExecuteAsync(context);
        return (context.Response, JsonNode.Parse(body.ToArray())!.AsObject());
    }
}
