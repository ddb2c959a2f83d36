using Baton.Core.Mirror;
using Baton.Core.Replication;
using Baton.Functions.Mirror;
using Baton.Functions.Tests.Doubles;
using Baton.Functions.Tests.ForcedPromotion;
using Baton.Testing;
using Configuration = Baton.Core.Replication.ReplicateConfiguration;

namespace Baton.Functions.Tests.Mirror;

/// <summary>A switchover of mirrored topics from b to a: writes pause, the link drains, and only then the roles change.</summary>
public sealed class TopicHandoverTests(ModelAccounts storage) : IClassFixture<ModelAccounts>
{
    private const int MaxCalls = 300;

    private static readonly ReplicateCluster[] Both = [Clusters.A with { Token = "token-of-a" }, Clusters.B with { Token = "token-of-b" }];
    private static readonly Configuration FromB = new(Both, Clusters.BToA.Topology) { Topics = TopicFilter.All };
    private static readonly Configuration FromA = new(Both, Clusters.AToB.Topology) { Topics = TopicFilter.All };
    private static readonly MirrorLink Equal = new("a", IsConnected: true, IsEqual: true, 0, 0);
    private static readonly MirrorLink Behind = new("a", IsConnected: true, IsEqual: false, 20, 1);

    private readonly ShiftedTime _clock = new();

    [Fact]
    public async Task The_roles_change_only_when_writes_are_paused_and_the_successor_has_everything()
    {
        await using var plane = await StartAsync();
        var pausedSurveys = 0;
        Respond(plane, paused =>
        {
            Assert.Empty(plane.Logs.Appended);
            return paused && ++pausedSurveys < 3 ? Behind : Equal;
        });

        Assert.Equal(200, (await plane.UpdateAsync(FromA)).Status);

        Assert.Equal(3, pausedSurveys);
        Assert.Equal(("a", null), await RoleAsync(plane));
    }

    [Fact]
    public async Task A_link_that_does_not_drain_calls_the_switchover_off_and_writes_resume()
    {
        await using var plane = await StartAsync();
        Respond(plane, _ => Behind, takes: TimeSpan.FromSeconds(8));

        var response = await plane.UpdateAsync(FromA, waitMs: 60_000);

        Assert.Equal(409, response.Status);
        Assert.Contains("was aborted", response.Problem.Detail, StringComparison.Ordinal);
        Assert.Equal((null, null), await RoleAsync(plane));
        Assert.Empty(plane.Logs.Appended);

        Respond(plane, _ => Equal);
        Assert.Equal(200, (await plane.UpdateAsync(FromA)).Status);
    }

    [Fact]
    public async Task A_successor_that_is_away_is_refused_without_a_pause()
    {
        await using var plane = await StartAsync();
        var version = (await plane.MetaAsync()).Version;
        Respond(plane, _ => Behind with { IsConnected = false }, takes: TimeSpan.FromSeconds(16));

        var response = await plane.UpdateAsync(FromA, waitMs: 60_000);

        Assert.Equal((409, version), (response.Status, (await plane.MetaAsync()).Version));
    }

    [Fact]
    public async Task The_topics_cannot_change_in_a_switchover()
    {
        await using var plane = await StartAsync();

        var response = await plane.UpdateAsync(FromA with { Topics = new TopicFilter(["orders"], []) });

        Assert.Equal(400, response.Status);
        Assert.Equal((null, null), await RoleAsync(plane));
    }

    [Fact]
    public async Task Killed_at_any_call_the_next_attempt_completes_it()
    {
        foreach (var call in Sampled.Every(11, Enumerable.Range(0, MaxCalls)))
        {
            await using var plane = await StartAsync();
            var process = DyingProcess.Of(plane);
            plane.Engine.BeforeActivity = _ =>
            {
                plane.Engine.BeforeActivity = null;
                process.DieAfter(call);
                return Task.CompletedTask;
            };
            await RunFirstAttemptAsync(plane, process);
            var died = process.StartAgain();

            await plane.SweepAsync();

            Assert.Equal((call, 200), (call, (await plane.UpdateAsync(FromA)).Status));
            Assert.Equal((call, ("a", null)), (call, await RoleAsync(plane)));
            Assert.Equal((call, 2), (call, plane.Logs.Appended.Count));
            if (!died)
            {
                return;
            }
        }

        Assert.Fail($"A switchover has more than {MaxCalls} calls.");
    }

    [Fact]
    public async Task A_pause_whose_operation_is_gone_is_ended_by_the_backstop()
    {
        await using var plane = await StartAsync();
        var stored = await plane.Configurations.ReadAsync(default);
        var paused = stored with { Mirror = stored.Mirror! with { HandingOverTo = "a", HandoverId = "alter-gone" } };
        await plane.Configurations.RaiseAsync(stored.ChangeId, stored, paused, default);
        Assert.Equal((null, "a"), await RoleAsync(plane));

        await plane.Get<TopicHandover>().ResumeIfAbandonedAsync(default);

        Assert.Equal((null, null), await RoleAsync(plane));
    }

    [Fact]
    public async Task Topics_are_not_mirrored_while_a_live_node_is_of_an_earlier_version()
    {
        await using var plane = await ControlPlane.StartAsync(storage.NewAccount());
        await plane.WithTwoNodesAsync();
        Respond(plane, _ => Equal);
        plane.Nodes[1].Mirror = null;

        var response = await plane.UpdateAsync(FromB);

        Assert.Equal(409, response.Status);
        Assert.Contains("n2", response.Problem.Detail, StringComparison.Ordinal);
        Assert.Null((await plane.MetaAsync()).Configuration);
    }

    private static async Task RunFirstAttemptAsync(ControlPlane plane, DyingProcess process)
    {
        try
        {
            await plane.UpdateAsync(FromA, waitMs: 0);
        }
        catch (Exception) when (process.IsDead)
        {
            // The operator gets no response, and asks again.
        }

        await Task.WhenAll(plane.Engine.InstanceIds.Select(plane.Engine.EndOfAsync));
    }

    private static async Task<(string? Source, string? HandingOverTo)> RoleAsync(ControlPlane plane) =>
        (await plane.Configurations.ReadAsync(default)).Mirror is { } mirror ? (mirror.Source, mirror.HandingOverTo) : ("none", "none");

    /// <summary>The nodes report <paramref name="link"/>, given whether writes are paused. Each report moves the clock on.</summary>
    private void Respond(ControlPlane plane, Func<bool, MirrorLink> link, TimeSpan takes = default)
    {
        foreach (var node in plane.Nodes)
        {
            node.Mirror = async () =>
            {
                _clock.Skip(takes);
                var paused = (await RoleAsync(plane)).HandingOverTo == "a";
                return new MirrorStatus(TopicFilter.All, 0, TakesWrites: !paused, 1, 1, 0, [link(paused)], []);
            };
        }
    }

    private async Task<ControlPlane> StartAsync()
    {
        var plane = await ControlPlane.StartAtAsync(storage.NewAccount(), _clock);
        await plane.WithTwoNodesAsync();
        await plane.PutInForceAsync(FromB);
        Respond(plane, _ => Equal);
        return plane;
    }
}
