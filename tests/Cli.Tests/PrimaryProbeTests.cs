using System.Net;
using System.Net.Sockets;
using Microsoft.AspNetCore.Http;

namespace Baton.Cli.Tests;

/// <summary>How <c>promote</c> decides that the primary is gone.</summary>
public sealed class PrimaryProbeTests
{
    private const string Waiting = "Waiting for a";

    private static IResult Healthy => Results.Json(new { status = "healthy", clusterId = "a", role = "primary" });

    [Fact]
    public async Task A_primary_that_is_slow_to_start_is_waited_for_and_is_not_gone()
    {
        await using var pair = await ScriptedPair.StartAsync();
        var started = new TaskCompletionSource();
        pair.A.Answers["/api/health"] = () => new Held(started.Task);
        pair.FollowA(pair.A.Address);

        using var process = pair.Operator.Start("promote", "--cluster", "b", "--dry-run");
        var first = await process.StandardOutput.ReadLineAsync();
        started.SetResult();
        var run = await pair.Operator.EndAsync(process);

        Assert.StartsWith(Waiting, first, StringComparison.Ordinal);
        AssertGone(run, false);
    }

    [Fact]
    public async Task A_primary_whose_host_answers_503_while_it_starts_is_not_gone()
    {
        await using var pair = await ScriptedPair.StartAsync();
        var requests = 0;
        pair.A.Answers["/api/health"] = () => Interlocked.Increment(ref requests) == 1 ? Results.StatusCode(503) : Healthy;
        pair.FollowA(pair.A.Address);

        AssertGone(await pair.Operator.RunAsync("promote", "--cluster", "b", "--dry-run"), false);
    }

    [Fact]
    public async Task A_primary_that_stays_silent_is_gone_after_the_timeout()
    {
        await using var pair = await ScriptedPair.StartAsync();
        pair.A.Answers["/api/health"] = () => new Held(new TaskCompletionSource().Task);
        pair.FollowA(pair.A.Address);

        var run = await pair.Operator.RunAsync("promote", "--cluster", "b", "--dry-run", "--primary-timeout", "1");

        AssertGone(run, true);
        Assert.Contains("did not respond within 1 s", run.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_refused_connection_is_not_waited_for()
    {
        await using var pair = await ScriptedPair.StartAsync();
        using var notListening = new Socket(SocketType.Stream, ProtocolType.Tcp);
        notListening.Bind(new IPEndPoint(IPAddress.Loopback, 0));
        pair.FollowA(new Uri($"http://127.0.0.1:{((IPEndPoint)notListening.LocalEndPoint!).Port}"));

        var run = await pair.Operator.RunAsync("promote", "--cluster", "b", "--dry-run");

        AssertGone(run, true);
        Assert.DoesNotContain("within", run.Output, StringComparison.Ordinal);
    }

    private static void AssertGone(BatonRun run, bool gone)
    {
        Assert.Equal((gone ? 0 : 1, ""), (run.ExitCode, run.Error));
        Assert.Contains(run.Lines, l => l.StartsWith($"{(gone ? "pass" : "FAIL")}  the primary is gone", StringComparison.Ordinal));
    }

    private sealed class Held(Task until) : IResult
    {
        public async Task ExecuteAsync(HttpContext httpContext)
        {
            await until.WaitAsync(httpContext.RequestAborted);
            await Healthy.ExecuteAsync(httpContext);
        }
    }
}
