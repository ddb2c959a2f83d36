using Baton.Core.Metadata;
using Baton.Node.Restore.Copying;
using Baton.Node.Tests.Harness;
using Baton.Node.Tests.Log.Retention;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Node.Tests.Restore;

/// <summary>How many steps of restores a node runs at a time.</summary>
public sealed class CopyConcurrencyTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(1);

    [Fact]
    public async Task Small_partitions_are_copied_side_by_side_while_a_third_large_one_waits()
    {
        await using var scene = await PartitionScene.StartAsync(fixture);
        await scene.AppendAsync("k", "v");
        var logs = scene.Leader.Services.GetRequiredService<PastLogs>();
        var small = await logs.PlanAsync(new(scene.Channel, scene.Mark()), MetadataState.Empty, default);
        var plans = Enumerable.Repeat(small with { Bytes = 100_000_000 }, 3).Concat(Enumerable.Repeat(small, 8)).ToList();
        var begun = plans.ConvertAll(_ => new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));
        var released = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);

        var copies = plans.Zip(begun, (plan, signal) => logs.CopyAsync(plan, (_, end, _) => AppendAsync(signal, end), default)).ToList();
        await Task.WhenAll(begun.Where((_, index) => index != 2).Select(signal => signal.Task)).WaitAsync(Timeout, TestMachine.Time);

        Assert.False(begun[2].Task.IsCompleted);
        released.SetResult();
        Every.Item(await Task.WhenAll(copies), progress => Assert.Equal((1, true), (progress.NextOffset, progress.IsComplete)));

        async Task<long> AppendAsync(TaskCompletionSource signal, long endOffset)
        {
            signal.TrySetResult();
            await released.Task;
            return endOffset;
        }
    }
}
