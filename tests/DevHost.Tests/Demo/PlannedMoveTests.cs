using System.Net;
using Baton.Core.Cluster.Operations;
using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.DevHost.Clusters;
using Baton.DevHost.Demo;
using Baton.DevHost.Tests.EndToEnd;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.Logging;
using Spectre.Console;

namespace Baton.DevHost.Tests.Demo;

/// <summary>The demo's move against a control plane that responds by a script, one outcome for each request.</summary>
public sealed class PlannedMoveTests
{
    private static readonly Problem Late =
        Problem.From(ApiError.Conflict("Node 'n1' has sent no heartbeat for 3143 ms: choose another node."));
    private static readonly Outcome Succeeds = new(Accepted: true, null);

    [Theory, Tier(Tier.Gate)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_conflict_at_the_request_or_in_the_operation_is_printed_and_retried(bool accepted)
    {
        var (passed, output, requests) = await RunAsync(new(accepted, Late), Succeeds);

        Assert.True(passed, output);
        Assert.Contains(Late.Detail, output, StringComparison.Ordinal);
        Assert.Equal(2, requests);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Any_other_failure_is_printed_with_its_reason_and_not_retried(bool accepted)
    {
        var error = Problem.From(new ApiError(ApiErrorCode.Unavailable, "The new leader has not said that it leads."));

        var (passed, output, requests) = await RunAsync(new(accepted, error), Succeeds);

        Assert.Equal((false, 1), (passed, requests));
        Assert.Contains(error.Detail, output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_conflict_that_lasts_fails_the_demo_after_the_last_attempt()
    {
        var (passed, output, requests) = await RunAsync([.. Enumerable.Repeat(new Outcome(true, Late), PlannedMove.MaxAttempts), Succeeds]);

        Assert.Equal((false, PlannedMove.MaxAttempts), (passed, requests));
        Assert.Contains($"expected Succeeded, saw Failed (Conflict: {Late.Detail})", output, StringComparison.Ordinal);
    }

    private static async Task<(bool Passed, string Output, int Requests)> RunAsync(params Outcome[] script)
    {
        var (requests, heartbeats) = (0, 0);
        var builder = WebApplication.CreateSlimBuilder();
        builder.Logging.ClearProviders();
        builder.WebHost.ConfigureKestrel(k => k.Listen(IPAddress.Loopback, 0));
        await using var app = builder.Build();
        var url = new Uri("http://127.0.0.1/");
        app.MapGet("/api/topology", () => Json(new TopologyView(
            "a", 1, ClusterRole.Standalone, [new("n1", url, 1, false, null, 1, DateTimeOffset.UnixEpoch.AddSeconds(++heartbeats))], [])));
        app.MapPost("/api/channels/ch/move", () => script[requests++] is { Accepted: false, Error: { } problem }
            ? Results.Json(problem, BatonJson.Options, Problem.MediaType, problem.Status)
            : Json(new OperationAccepted("move", url)));
        app.MapGet("/api/operations/move", () => Json(script[requests - 1].Operation));
        await app.StartAsync();

        await using var output = new StringWriter();
        var console = AnsiConsole.Create(new AnsiConsoleSettings { Ansi = AnsiSupport.No, Out = new AnsiConsoleOutput(output) });
        console.Profile.Width = 500;
        var narrator = new Narrator(console);
        using var client = new ClusterClient(new Uri(app.Urls.First()), ClusterSecrets.Create("a"));
        await new PlannedMove(narrator, client, OneCluster.Patience).RunAsync("ch", "n1", CancellationToken.None);
        return (narrator.AllSeen, output.ToString(), requests);
    }

    private static IResult Json<T>(T body) => Results.Json(body, BatonJson.Options);

    private sealed record Outcome(bool Accepted, Problem? Error)
    {
        public Operation Operation =>
            new("move", "move", Error is null ? OperationStatus.Succeeded : OperationStatus.Failed, 1, default, default, [], Error);
    }
}
