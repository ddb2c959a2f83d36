using Baton.Storage.Disks;

namespace Baton.Storage.Tests.Replicas;

/// <summary>Disk calls that block stay off the thread pool.</summary>
[RealTime("Threads of its own")]
public sealed class DiskThreadsTests
{
    private static readonly TimeSpan Limit = TimeSpan.FromSeconds(120);

    [Fact]
    public async Task A_thousand_blocking_calls_take_four_threads_and_none_of_the_pool()
    {
        var disk = new DiskThreads();
        using var blocked = new SemaphoreSlim(0);
        using var slowDisk = new ManualResetEventSlim();
        var calls = Enumerable.Range(0, 1_000).Select(_ => disk.RunAsync(() =>
        {
            blocked.Release();
            slowDisk.Wait(Limit);
            return (Id: Environment.CurrentManagedThreadId, Thread.CurrentThread.IsThreadPoolThread);
        })).ToArray();
        for (var i = 0; i < DiskThreads.MaxThreads; i++)
        {
            await blocked.WaitAsync().WaitAsync(Limit, TestMachine.Time);
        }

        slowDisk.Set();

        var threads = await Task.WhenAll(calls).WaitAsync(Limit, TestMachine.Time);
        Assert.Equal(DiskThreads.MaxThreads, threads.Distinct().Count());
        Assert.DoesNotContain(threads, t => t.IsThreadPoolThread);
    }

    [Fact]
    public async Task A_call_that_fails_fails_its_caller_only()
    {
        var disk = new DiskThreads();

        await Assert.ThrowsAsync<IOException>(() => disk.RunAsync<int>(() => throw new IOException("the disk is gone")));

        Assert.Equal(1, await disk.RunAsync(() => 1).WaitAsync(Limit, TestMachine.Time));
    }
}
