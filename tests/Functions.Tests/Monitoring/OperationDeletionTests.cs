using Azure;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Runtime;
using Baton.Functions.Tests.Harness;
using Operation = Baton.Core.Cluster.Operations.Operation;

namespace Baton.Functions.Tests.Monitoring;

/// <summary>A crash, a request and a second sweep before each storage call of an operation's deletion.</summary>
public sealed class OperationDeletionTests(ModelAccounts storage) : IClassFixture<ModelAccounts>
{
    private const string Id = "move-ch1";

    public static TheoryData<int> Steps => [1, 2, 3, 4, 5];

    [Theory]
    [MemberData(nameof(Steps))]
    public async Task After_a_crash_the_operation_is_whole_or_hidden_and_the_next_sweep_deletes_the_rest(int step)
    {
        await using var plane = await StartAsync();
        var whole = await plane.SendAsync($"GET operations/{Id}");

        await CrashAsync(plane, step);

        var (read, isWhole) = (await plane.SendAsync($"GET operations/{Id}"), step <= 2);
        Assert.True(isWhole ? read == whole : read.Status == 404, read.Body);
        Assert.Equal(isWhole ? 1 : 0, (await plane.SendAsync("GET operations")).Read<List<Operation>>().Count);
        await plane.ExpireAsync();
        Assert.Empty(await plane.RowsOfAsync(Id));
    }

    [Theory]
    [MemberData(nameof(Steps))]
    public async Task After_a_crash_a_request_for_the_same_id_runs_with_an_input_and_without_stale_rows(int step)
    {
        await using var plane = await StartAsync();
        await CrashAsync(plane, step);

        await plane.BeginAsync(Id, mark: 2);
        await plane.ExpireAsync();

        await AssertRunsAsync(plane, isNew: step > 2);
    }

    [Theory]
    [MemberData(nameof(Steps))]
    public async Task A_deletion_that_stalls_while_the_id_is_requested_again_leaves_the_new_run_alone(int step)
    {
        await using var plane = await StartAsync();

        await DeleteAsync(plane, step, async () =>
        {
            var head = await plane.BeginAsync(Id, mark: 2);

            // The same keys as the old run's, so that only the ETags tell them apart.
            await plane.Operations.RecordStepAsync(Id, 1, "Plan", null, default);
            await plane.Operations.KeepNoteAsync(Id, $"plan-{head.FirstAttempt}-0", "new", default);
            await plane.Operations.KeepResultAsync(Id, "new", default);
        });

        await AssertRunsAsync(plane, isNew: step > 2, written: "new");
    }

    [Theory]
    [MemberData(nameof(Steps))]
    public async Task Two_deletions_at_once_leave_no_row(int step)
    {
        await using var plane = await StartAsync();

        await DeleteAsync(plane, step, plane.ExpireAsync);

        Assert.Empty(await plane.RowsOfAsync(Id));
    }

    [Fact]
    public async Task A_deletion_that_has_begun_is_completed_after_the_retention_was_raised()
    {
        await using var plane = await StartAsync();
        await CrashAsync(plane, 3);
        await using var restarted = await ControlPlane.StartAsync(plane.Account, ("History:RetentionDays", "365"));

        await restarted.ExpireAsync();

        Assert.Empty(await plane.RowsOfAsync(Id));
    }

    private static async Task AssertRunsAsync(ControlPlane plane, bool isNew, string? written = null)
    {
        var head = Assert.Single(await plane.Operations.ListRunningAsync(default));
        Assert.Equal((isNew ? 1 : 2, false), (head.FirstAttempt, head.Expired));
        Assert.Equal(isNew ? 2 : 1, (await plane.Operations.ReadInputAsync(Id, default)).GetProperty("broadcastId").GetInt64());
        Assert.Equal(written, await plane.Operations.ReadNoteAsync<string>(Id, $"plan-{head.FirstAttempt}-0", default));
        Assert.Equal(written, await plane.Operations.ReadResultAsync<string>(Id, default));
        var listed = Assert.Single((await plane.SendAsync("GET operations")).Read<List<Operation>>());
        Assert.Equal(written is null ? 0 : 1, listed.Steps.Count);
    }

    private static async Task CrashAsync(ControlPlane plane, int step) =>
        Assert.IsType<InvalidOperationException>(await InterruptAsync(plane, step, () => throw new InvalidOperationException("Crashed.")));

    private static async Task DeleteAsync(ControlPlane plane, int step, Func<Task> meanwhile)
    {
        var fault = await InterruptAsync(plane, step, meanwhile);
        Assert.True(fault is null || (fault is RequestFailedException e && ConditionalWrite.IsLostRace(e)), fault?.ToString());
    }

    /// <summary>Deletes the operation in a second process, with <paramref name="meanwhile"/> before its nth storage call.</summary>
    private static async Task<Exception?> InterruptAsync(ControlPlane plane, int step, Func<Task> meanwhile)
    {
        await using var deleter = await ControlPlane.StartAsync(plane.Account);
        var tables = deleter.Get<ControlPlaneTables>();
        await tables.ExecuteTask!;
        var head = (await plane.Operations.ReadHeadAsync(Id, default))!;
        var calls = 0;
        deleter.Storage.Before = _ => ++calls == step ? meanwhile() : Task.CompletedTask;
        var fault = await Record.ExceptionAsync(() => OperationDeletion.RunAsync(tables.Operations, head, default));
        Assert.InRange(calls, step, 5);
        return fault;
    }

    private async Task<ControlPlane> StartAsync()
    {
        var plane = await ControlPlane.StartAsync(storage.NewAccount());
        await plane.Get<OperationIndexBackfill>().IndexAllAsync(default);
        await plane.AddFinishedAsync(Id);
        await plane.Operations.ListRunningAsync(default);
        await TestMachine.AdvanceAsync(TimeSpan.FromDays(31));
        return plane;
    }
}
