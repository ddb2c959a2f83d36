using Azure.Data.Tables;
using Baton.Core.Cluster.Operations;
using Baton.Core.Runtime.Errors;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Log.Broadcasts;
using Baton.Functions.Runtime;
using Baton.Functions.Tests.Harness;

namespace Baton.Functions.Tests.Cluster.Operations;

/// <summary><c>GET /api/operations</c>.</summary>
public sealed class OperationListTests(ModelAccounts storage) : IClassFixture<ModelAccounts>
{
    [Fact]
    public async Task The_newest_come_first_and_those_that_run_can_be_asked_for_alone()
    {
        await using var plane = await ControlPlane.StartAsync(storage.NewAccount());
        foreach (var id in new[] { "first", "second", "third" })
        {
            await BeginAsync(plane, id);
        }

        await FinishAsync(plane, "second");
        await FinishAsync(plane, "first", ApiError.Conflict("no"));
        await BeginAsync(plane, "first");

        Assert.Equal(["first running", "third running", "second succeeded"], await ListAsync(plane));
        Assert.Equal(["first running"], await ListAsync(plane, "?last=1"));
        Assert.Equal(["first running", "third running"], await ListAsync(plane, "?status=running"));
        Assert.Equal(400, (await plane.SendAsync("GET operations?status=failed")).Status);
        Assert.Equal(400, (await plane.SendAsync("GET operations?last=101")).Status);
    }

    [Fact]
    public async Task What_runs_is_found_without_a_look_at_what_has_ended()
    {
        await using var plane = await ControlPlane.StartAsync(storage.NewAccount());
        await ListAsync(plane);
        foreach (var id in Enumerable.Range(0, 20).Select(i => $"op-{i}"))
        {
            await BeginAsync(plane, id);
            await FinishAsync(plane, id);
        }

        await BeginAsync(plane, "at-work");
        Assert.Equal(["at-work"], (await plane.Operations.ListRunningAsync(default)).Select(h => h.Id));
        plane.Storage.Clear();

        Assert.Equal(["at-work running"], await ListAsync(plane, "?status=running"));
        Assert.Equal(["at-work"], (await plane.Operations.ListRunningAsync(default)).Select(h => h.Id));
        Assert.Equal(5, plane.Storage.Calls.Count);
    }

    // As the first release wrote them: heads, and nothing that leads to them.
    [Fact]
    public async Task Operations_that_were_stored_before_the_index_are_listed_and_resumed()
    {
        await using var plane = await ControlPlane.StartAsync(storage.NewAccount(), ("History:RetentionDays", "0"));
        await AddHeadAsync(plane, "old-end", OperationStatus.Failed, daysAgo: 300);
        await AddHeadAsync(plane, "old-run", OperationStatus.Running, daysAgo: 1);
        Assert.Equal(["old-run"], (await plane.Operations.ListRunningAsync(default)).Select(h => h.Id));

        Assert.Equal(["old-run running", "old-end failed"], await ListAsync(plane));
        await plane.BackstopAsync();

        Assert.Equal(2, (await plane.Operations.ReadHeadAsync("old-run", default))!.Attempt);
        await FinishAsync(plane, "old-run");
        await BeginAsync(plane, "old-end");
        Assert.Equal(["old-end running", "old-run succeeded"], await ListAsync(plane));
    }

    private static async Task<IReadOnlyList<string>> ListAsync(ControlPlane plane, string query = "")
    {
        var listed = (await plane.SendAsync($"GET operations{query}")).Read<IReadOnlyList<Operation>>();
        return [.. listed.Select(o => $"{o.Id} {o.Status.ToString().ToLowerInvariant()}")];
    }

    private static async Task BeginAsync(ControlPlane plane, string id)
    {
        await TestMachine.AdvanceAsync(TimeSpan.FromSeconds(1));
        await plane.Operations.RequestAsync(id, "Broadcast", new BroadcastInput(id, 1), OperationStarter.UnlessSucceeded, default);
    }

    private static async Task FinishAsync(ControlPlane plane, string id, ApiError? error = null)
    {
        var head = await plane.Operations.ReadHeadAsync(id, default);
        Assert.True(await plane.Operations.FinishAsync(new OperationEnd(id, head!.InstanceId, error), default));
    }

    private static async Task AddHeadAsync(ControlPlane plane, string id, OperationStatus status, int daysAgo)
    {
        var at = plane.Time.GetUtcNow().AddDays(-daysAgo).AddMinutes(-1);
        var table = plane.Get<ControlPlaneTables>().Operations;
        await table.AddEntityAsync(new TableEntity("operation", id)
        {
            ["Kind"] = "Broadcast",
            ["Status"] = status.ToString(),
            ["Attempt"] = 1,
            ["FirstAttempt"] = 1,
            ["Requests"] = 1L,
            ["StartedAt"] = at,
            ["AttemptAt"] = at,
        });
        var input = new TableEntity(id, "input");
        input.SetValue(new BroadcastInput(id, 1));
        await table.AddEntityAsync(input);
    }
}
