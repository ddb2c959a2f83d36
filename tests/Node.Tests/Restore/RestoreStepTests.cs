using Baton.Core.Runtime.Errors;
using Baton.Node.Tests.Coordination.Groups;
using Baton.Node.Tests.Harness;

namespace Baton.Node.Tests.Restore;

public sealed class RestoreStepTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    private const string Time = "\"2020-01-01T00:00:00Z\"";

    [Theory]
    [InlineData("""{"topics":[],"at":TIME}""")]
    [InlineData("""{"topics":[]}""")]
    [InlineData("""{"topics":["t"]}""")]
    [InlineData("""{"topics":[null],"at":TIME}""")]
    [InlineData("""{"topics":[""],"at":TIME}""")]
    [InlineData("""{"topics":["t","t"],"at":TIME}""")]
    [InlineData("""{"topics":["t"],"at":TIME,"newName":""}""")]
    [InlineData("""{"topics":["t"],"at":TIME,"groups":[null]}""")]
    [InlineData("""{"topics":["t"],"at":TIME,"groups":null}""")]
    [InlineData("""{"topics":["t"],"at":TIME,"groups":["g","g"]}""")]
    [InlineData("""{"topics":[null],"undoes":"restore-0","replaces":true}""")]
    [InlineData("""{"topics":[],"undoes":"restore-0","replaces":true,"groups":[null]}""")]
    public async Task A_malformed_request_is_rejected_by_every_step_and_stores_nothing(string request)
    {
        await using var a = await CoordinatorScene.StartAsync(fixture, 1);
        request = request.Replace("TIME", Time, StringComparison.Ordinal);

        await AssertRejectedAsync("preview", $$"""{"request":{{request}}}""");
        await AssertRejectedAsync("begin", $$"""{"id":"restore-1","startedAt":{{Time}},"request":{{request}}}""");
        await AssertRejectedAsync("end", $$"""{"id":"restore-1","request":{{request}}}""");

        Assert.Empty(a.State.Restores);

        Task AssertRejectedAsync(string step, string body) =>
            TestNode.ProblemAsync(a.Leader.PostRawAsync($"restores/{step}", body, a.Leader.Control), ApiErrorCode.InvalidArgument);
    }
}
