using Baton.Core.Runtime.Errors;
using Baton.Node.Tests.Harness;
using Baton.Node.Tests.Log.Retention;
using Baton.Storage.Wal;

namespace Baton.Node.Tests.Log.Compaction;

/// <summary>A second pass, with its roll, snapshot and trim, meets a fault at each of its storage calls in turn.</summary>
public sealed class CompactionFaultTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    /// <summary>A pass begins with a flush of one call and a roll of four. A leader for which they fail has ended.</summary>
    private const int RollCalls = 5;

    public enum Fault
    {
        DiesBeforeTheCall,
        DiesBehindTheCall,
        IsReplacedAndGoesOn,
        LosesTheStorageForAWhile,
    }

    [Theory, Tier(Tier.Gate)]
    [InlineData(Fault.DiesBeforeTheCall)]
    [InlineData(Fault.DiesBehindTheCall)]
    [InlineData(Fault.IsReplacedAndGoesOn)]
    [InlineData(Fault.LosesTheStorageForAWhile)]
    public async Task No_key_is_lost_and_the_next_pass_leaves_neither_an_old_value_nor_an_orphaned_blob(Fault fault)
    {
        await using var scene = await PartitionScene.StartAsync(fixture, ("Wal:RetryDelayMs", "0"));
        scene.Configure("cleanup.policy=compact segment.ms=1 min.cleanable.dirty.ratio=0");
        var calls = await RunAsync(scene, fault, nth: int.MaxValue);
        Assert.InRange(calls, 20, 60);

        // Each fault samples other calls.
        foreach (var nth in Sampled.Every(4, Enumerable.Range(1, calls).Skip(Sampled.Count((int)fault, all: 0))))
        {
            await scene.NewLogAsync();
            await RunAsync(scene, fault, nth);
        }
    }

    private static async Task<int> RunAsync(PartitionScene scene, Fault fault, int nth)
    {
        await scene.ProduceAsync(new("a", "old"), new("b", "old"), new("c", "1"), new("a", "old"));
        await CleanAsync(scene);
        await scene.ProduceAsync(new("a", "2"), new("b", null), new("d", "1"));

        var calls = scene.Calls;
        calls.Reset();
        calls.Before = fault switch
        {
            Fault.DiesBeforeTheCall => StorageCalls.FailFrom(nth),
            Fault.IsReplacedAndGoesOn => call => call == nth ? TakeOverAsync() : Task.CompletedTask,
            _ => StorageCalls.FailFrom(nth == int.MaxValue ? nth : nth + 1),
        };
        calls.After = fault is Fault.DiesBehindTheCall or Fault.LosesTheStorageForAWhile ? StorageCalls.FailFrom(nth) : calls.After;
        var failure = await Record.ExceptionAsync(() => CleanAsync(scene));
        Assert.True(
            failure is null or WalFaultedException or WalFencedException or WalTrimmedException or ApiException, $"{nth}: {failure}");
        var made = calls.Count;

        if (fault == Fault.LosesTheStorageForAWhile && nth > RollCalls)
        {
            calls.Reset();
        }
        else if (fault != Fault.IsReplacedAndGoesOn)
        {
            await scene.FailOverAsync();
        }

        var restored = (await scene.ConsumeAsync()).GroupBy(m => m.Key).Select(k => $"{k.Key}={k.Last().Value}").Order();
        Assert.Equal((nth, "a=2 b= c=1 d=1"), (nth, string.Join(' ', restored)));
        await scene.ProduceAsync(new Message("e", "1"));
        await CleanAsync(scene);
        Assert.Equal((nth, "2 4 5 6 7"), (nth, string.Join(' ', (await scene.ConsumeAsync()).Select(m => m.Offset))));
        var (manifest, blobs) = (await scene.VerifyAsync(), await scene.BlobsAsync());
        Assert.Equal(manifest.AllSegments.Select(s => s.BlobName(scene.Channel)).Order(), blobs.Keys.Order());
        Assert.DoesNotContain("old", string.Concat(blobs.Values), StringComparison.Ordinal);
        return made;

        async Task TakeOverAsync()
        {
            await scene.FailOverAsync();
            await CleanAsync(scene);
        }
    }

    private static Task CleanAsync(PartitionScene scene)
    {
        scene.Time.Skew += TimeSpan.FromSeconds(1);
        return scene.CleanAsync();
    }
}
