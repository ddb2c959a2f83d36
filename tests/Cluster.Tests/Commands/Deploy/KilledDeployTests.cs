using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Microsoft.AspNetCore.Http;
using static Baton.Cluster.Tests.Commands.Deploy.DeployScene;

namespace Baton.Cluster.Tests.Commands.Deploy;

/// <summary><c>baton deploy</c> is killed before and after each effect: those of azd, and each request that changes a cluster.</summary>
public sealed class KilledDeployTests
{
    private const string Create = "create", Update = "update", RebuildA = "rebuild a", RebuildB = "rebuild b";

    public static TheoryData<string> Jobs { get; } = [Create, Update, RebuildA, RebuildB];

    [Theory]
    [InlineData(Create)]
    [ExtraData(Update)]
    [ExtraData(RebuildA)]
    [ExtraData(RebuildB)]
    public Task A_job_ends_well_although_each_run_is_killed_at_the_next_point(string job) => RunAsync(async s =>
    {
        await PrepareAsync(s, job);
        var killedAt = new HashSet<string>(StringComparer.Ordinal);

        while (await RunUntilAsync(s, killedAt.Add) is null)
        {
            Assert.InRange(killedAt.Count, 1, 200);
        }

        Assert.InRange(killedAt.Count, 15, 200);
        Assert.Contains(killedAt, point => point.StartsWith("after PUT", StringComparison.Ordinal));
        await AssertDoneAsync(s, job);
    });

    [Theory, Tier(Tier.Nightly)]
    [MemberData(nameof(Jobs))]
    public async Task One_more_run_ends_a_job_that_was_killed_at_any_point(string job)
    {
        var wasKilled = true;
        for (var nth = 0; wasKilled; nth++)
        {
            await RunAsync(async s =>
            {
                await PrepareAsync(s, job);
                var passed = 0;
                wasKilled = await RunUntilAsync(s, _ => passed++ == nth) is null;

                await s.DeployAsync();

                await AssertDoneAsync(s, job);
            });
        }
    }

    private static async Task PrepareAsync(DeployScene s, string job)
    {
        if (job == Create)
        {
            return;
        }

        await s.DeployAsync();
        await s.WriteAsync("a");
        s.ChangeMachine();
        if (job == Update)
        {
            s.Keys = """ "settings": { "BATON_LEADER_POLICY": "Spread" } """;
            return;
        }

        await s.Templates.DeleteAsync(job == RebuildA ? A : B);
        var survivor = job == RebuildA ? s.Cluster.B : s.Cluster.A;
        await s.Cluster.EventuallyAsync($"{survivor} takes writes", async () => (await survivor.Client.MirrorAsync()).TakesWrites);
    }

    private static async Task AssertDoneAsync(DeployScene s, string job)
    {
        await s.AssertProtectedAsync(job == RebuildA ? "b" : "a", hasMessage: job != Create);
        Every.Item(s.Templates.Deployed.Values, settings => Assert.Equal(job == Update, settings["BATON_LEADER_POLICY"] == "Spread"));
    }

    /// <summary>Runs the command, which must succeed. Null if it was killed, at the first point that <paramref name="kills"/>.</summary>
    private static async Task<CommandResult?> RunUntilAsync(DeployScene s, Func<string, bool> kills)
    {
        var process = s.Cluster.Network.Spawn("deployer");
        var never = new TaskCompletionSource().Task;
        s.Azd.Checkpoint = point => Dies(point) ? never : Task.CompletedTask;
        var controlPlanes = s.Cluster.Regions.Select(region => region.ControlPlane).ToList();
        Func<HttpContext, RequestDelegate, Task> intercept = InterceptAsync;
        controlPlanes.ForEach(server => server.Middleware.Add(intercept));

        var run = s.Operator.RunAsync(s.CommandLine(), process);
        await Task.WhenAny(run, process.Ended);

        s.Azd.Checkpoint = _ => Task.CompletedTask;
        controlPlanes.ForEach(server => server.Middleware.Remove(intercept));
        var result = process.IsAlive ? await run : null;
        Assert.True(result is null or { Succeeded: true }, result?.Output);
        return result;

        bool Dies(string point)
        {
            if (process.IsAlive && kills(point))
            {
                s.Cluster.Log.Write(process.Host, $"(killed {point})");
                process.Kill();
            }

            return !process.IsAlive;
        }

        // The CLI names its user in each request that is not a read.
        async Task InterceptAsync(HttpContext http, RequestDelegate next)
        {
            var request = http.Request;
            var point = $"{request.Method} {request.Host}{request.Path} of {request.ContentLength} bytes";
            var isChange = request.Headers.ContainsKey(Core.Http.Messages.BatonHeaders.By) && request.Method == HttpMethods.Put;
            if (isChange && Dies($"before {point}"))
            {
                return;
            }

            await next(http);
            if (isChange)
            {
                Dies($"after {point}");
            }
        }
    }
}
