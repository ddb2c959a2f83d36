using Baton.Core.Api;
using Baton.Core.Mirror;
using Microsoft.AspNetCore.Http;

namespace Baton.Cli.Tests;

/// <summary>What <c>attach</c> and <c>rpo</c> refuse, and which states of the mirror <c>rpo</c> waits for.</summary>
public sealed class AttachTopicsTests
{
    private static readonly MirrorStatus Connected = new(TopicFilter.All, 0, true, 1, 1, 0, [new("b", true, true, 0, 0)], []);

    [Fact]
    public async Task Tokens_are_not_rotated_without_the_replication_secrets()
    {
        await using var pair = await StartAsync(maxLagMs: null);

        var run = await RunAsync(pair, "attach b --rotate-tokens");

        Assert.Equal(1, run.ExitCode);
        Assert.Contains("replicationSecret of a", run.Error, StringComparison.Ordinal);
        Assert.Empty(pair.A.Orders);
    }

    [Fact]
    public async Task Rpo_0_returns_only_when_the_promise_is_made_and_the_secondary_has_what_came_before()
    {
        await using var pair = await StartAsync(maxLagMs: 0);
        var (off, on) = (Connected with { Sync = SyncPhase.Off }, Connected with { Sync = SyncPhase.On });
        var behind = on with { Links = [new("b", true, false, 600_000, 1)] };
        var statuses = new Queue<MirrorStatus>([off, off, behind, behind, on]);
        pair.A.Answers["/api/mirror"] = () => Results.Json(statuses.Dequeue(), BatonJson.Options);

        var run = await RunAsync(pair, "rpo 0");

        Assert.Equal((0, 0), (run.ExitCode, statuses.Count));
    }

    [Theory]
    [InlineData(SyncPhase.Off, false)]
    [InlineData(SyncPhase.Unconfirmed, true)]
    public async Task Rpo_off_warns_if_a_secondary_has_missed_it(SyncPhase phase, bool warns)
    {
        await using var pair = await StartAsync(maxLagMs: 0);
        var phases = new Queue<SyncPhase>([SyncPhase.Ending, phase]);
        pair.A.Answers["/api/mirror"] = () => Results.Json(Connected with { Sync = phases.Dequeue() }, BatonJson.Options);

        var run = await RunAsync(pair, "rpo off");

        Assert.Equal((0, warns), (run.ExitCode, run.Lines.Any(l => l.Contains("--rpo-was-off", StringComparison.Ordinal))));
        Assert.StartsWith("a: no lag limit", run.Lines[^1], StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("rpo 0", 1, "b is 12 s behind")]
    [InlineData("rpo 5s", 2, "5s")]
    [InlineData("rpo 86400001", 2, "86400000")]
    public async Task Rpo_sets_no_bound_that_is_malformed_or_would_stop_writes(string command, int exitCode, string named)
    {
        await using var pair = await StartAsync(maxLagMs: null);
        pair.A.Answer("/api/mirror", Connected with { Problems = ["Mirroring to cluster b is 12 s behind."] });

        var run = await RunAsync(pair, command);

        Assert.Equal(exitCode, run.ExitCode);
        Assert.Contains(named, run.Error, StringComparison.Ordinal);
        Assert.Empty(pair.A.Orders);
    }

    private static async Task<ScriptedPair> StartAsync(long? maxLagMs)
    {
        var pair = await ScriptedPair.StartAsync();
        var configuration = pair.Attached(TopicFilter.All) with { MaxLagMs = maxLagMs };
        ScriptedPair.Show(pair.A, "a", configuration, "a-ch0");
        ScriptedPair.Show(pair.B, "b", configuration, "b-ch0");
        pair.A.Answer("/api/mirror", Connected);
        return pair;
    }

    private static Task<BatonRun> RunAsync(ScriptedPair pair, string command) =>
        pair.Operator.RunAsync([.. command.Split(' ', StringSplitOptions.RemoveEmptyEntries), "--cluster", "a", "--yes"]);
}
