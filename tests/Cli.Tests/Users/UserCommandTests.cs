using Baton.Core.Api;
using Baton.Core.Users;
using Microsoft.AspNetCore.Http;

namespace Baton.Cli.Tests.Users;

/// <summary>What <c>baton users</c> does without input, and at a cluster of an earlier version.</summary>
public sealed class UserCommandTests
{
    [Fact]
    public async Task A_removal_that_nobody_confirms_is_not_sent()
    {
        await using var pair = await ScriptedPair.StartAsync();
        var ann = new User("ann", [ScramVerifier.Of(ScramMechanism.Sha256, "old"u8, "salt"u8)]);
        pair.GatewayOfA.Answer("/metadata/users", new UsersView(1, [ann], []));

        var run = await pair.Operator.RunAsync("users", "remove", "ann", "--cluster", "a");

        Assert.Equal((1, 0), (run.ExitCode, pair.GatewayOfA.Orders.Count));
        Assert.Contains("--yes", run.Error, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_cluster_of_an_earlier_version_is_named_as_such()
    {
        await using var pair = await ScriptedPair.StartAsync();
        var problem = Problem.From(new ApiError(ApiErrorCode.NotFound, "no such path"));
        pair.GatewayOfA.Answers["/metadata/users"] = () => Results.Json(problem, BatonJson.Options, Problem.MediaType, problem.Status);

        var run = await pair.Operator.RunAsync("users", "add", "ann", "--cluster", "a");

        Assert.Equal(1, run.ExitCode);
        Assert.Contains("a version without users", run.Error, StringComparison.Ordinal);
    }
}
