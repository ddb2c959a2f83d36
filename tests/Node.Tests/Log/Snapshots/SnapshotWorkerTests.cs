using Baton.Node.Log.Channels.Opening;
using Baton.Node.Runtime.Metrics;
using Baton.Node.Tests.Monitoring;
using Microsoft.Extensions.Logging.Abstractions;

namespace Baton.Node.Tests.Log.Snapshots;

public sealed class SnapshotWorkerTests : IDisposable
{
    private readonly NodeMetrics _metrics = TestMetrics.OfNode();
    private readonly SnapshotTurns _turns = new(1);
    private int _taken;

    private int Taken => Volatile.Read(ref _taken);

    public void Dispose() => _turns.Dispose();

    [Fact]
    public async Task A_snapshot_is_due_after_so_many_records()
    {
        await using var worker = New(CountAsync);
        worker.Grown(99, 0);
        await TestMachine.UntilIdleAsync();
        Assert.Equal(0, Taken);
        worker.Grown(1, 0);
        await TestMachine.UntilIdleAsync();
        Assert.Equal(1, Taken);
    }

    [Fact]
    public async Task A_snapshot_is_due_after_so_much_payload()
    {
        await using var worker = New(CountAsync);
        worker.Grown(1, SnapshotWorker.EveryBytes - 1);
        await TestMachine.UntilIdleAsync();
        Assert.Equal(0, Taken);
        worker.Grown(1, 1);
        await TestMachine.UntilIdleAsync();
        Assert.Equal(1, Taken);
    }

    [Fact]
    public async Task What_comes_while_one_is_taken_counts_towards_the_next_which_waits_its_turn()
    {
        using var turn = new SemaphoreSlim(0);
        var underWay = 0;
        await using var worker = New(async ct =>
        {
            Assert.Equal(1, Interlocked.Increment(ref underWay));
            Interlocked.Increment(ref _taken);
            await turn.WaitAsync(ct);
            Interlocked.Decrement(ref underWay);
            return 1;
        });
        worker.Grown(100, 0);
        await TestMachine.UntilIdleAsync();
        Assert.Equal(1, Taken);
        worker.Grown(70, 0);
        worker.Grown(70, 0);
        await TestMachine.UntilIdleAsync();
        Assert.Equal(1, Taken);
        turn.Release();
        await TestMachine.UntilIdleAsync();
        Assert.Equal(2, Taken);
        turn.Release();
    }

    [Fact]
    public async Task A_failure_is_counted_and_tried_again_after_as_many_records_once_more()
    {
        await using var worker = New(ct => Interlocked.Increment(ref _taken) == 1 ? throw new InvalidOperationException("no room") : Task.FromResult<long?>(1));
        worker.Grown(100, 0);
        await Eventually.HoldsAsync(() => Failures() == 1, "the failure is counted");
        worker.Grown(99, 0);
        await TestMachine.UntilIdleAsync();
        Assert.Equal(1, Taken);
        worker.Grown(1, 0);
        await TestMachine.UntilIdleAsync();
        Assert.Equal(2, Taken);
    }

    [Fact]
    public async Task A_failure_is_a_problem_until_the_retry_which_an_idle_channel_gets_after_a_minute()
    {
        await using var worker = New(
            _ => Interlocked.Increment(ref _taken) == 1 ? throw new IOException("refused") : Task.FromResult<long?>(1));
        worker.Grown(100, 0);
        await Eventually.HoldsAsync(() => Failures() == 1, "it has failed");
        Assert.Equal("refused", worker.Health.Problem);

        await TestMachine.AdvanceAsync(TimeSpan.FromMinutes(1));

        Assert.Null(worker.Health.Problem);
    }

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task Nothing_follows_the_end_of_the_channel(bool closedWriter)
    {
        var worker = New(_ =>
        {
            Interlocked.Increment(ref _taken);
            return closedWriter ? throw new ObjectDisposedException("the writer") : Task.FromResult<long?>(null);
        });
        worker.Grown(100, 0);
        await TestMachine.UntilIdleAsync();
        Assert.Equal(1, Taken);
        await worker.DisposeAsync();
        worker.Grown(100, 0);
        await TestMachine.UntilIdleAsync();
        Assert.Equal((1, 0), (Taken, Failures()));
    }

    [Fact]
    public async Task Closing_gives_up_the_one_under_way()
    {
        var worker = New(async ct =>
        {
            Interlocked.Increment(ref _taken);
            await Task.Delay(Timeout.InfiniteTimeSpan, TestMachine.Time, ct);
            return 1;
        });
        worker.Grown(100, 0);
        await TestMachine.UntilIdleAsync();
        Assert.Equal(1, Taken);
        await worker.DisposeAsync();
        Assert.Equal(0, Failures());
    }

    [Fact]
    public async Task Channels_take_theirs_in_turn_in_the_order_of_asking()
    {
        using var go = new SemaphoreSlim(0);
        var order = new System.Collections.Concurrent.ConcurrentQueue<int>();
        SnapshotWorker Channel(int number) => New(async ct =>
        {
            order.Enqueue(number);
            await go.WaitAsync(ct);
            return 1;
        });
        await using var first = Channel(1);
        await using var second = Channel(2);
        await using var third = Channel(3);
        foreach (var (channel, waiting) in new[] { (first, 0), (second, 1), (third, 2) })
        {
            channel.Grown(100, 0);
            await Eventually.HoldsAsync(() => order.Count == 1 && _turns.Waiting == waiting, "it has its turn, or waits for one");
        }

        go.Release();
        await Eventually.HoldsAsync(() => order.Count == 2, "the second has its turn");
        go.Release();
        await Eventually.HoldsAsync(() => order.Count == 3, "the third has its turn");
        go.Release();
        Assert.Equal([1, 2, 3], order);
    }

    [Fact]
    public async Task Who_waits_for_a_turn_waits_no_longer_than_its_channel_lives_and_the_turn_is_not_lost()
    {
        using var go = new SemaphoreSlim(0);
        await using var first = New(async ct =>
        {
            Interlocked.Increment(ref _taken);
            await go.WaitAsync(ct);
            return 1;
        });
        var second = New(CountAsync);
        await using var third = New(CountAsync);
        first.Grown(100, 0);
        await TestMachine.UntilIdleAsync();
        Assert.Equal(1, Taken);
        second.Grown(100, 0);
        await Eventually.HoldsAsync(() => _turns.Waiting == 1, "the second waits");

        await second.DisposeAsync();
        await TestMachine.UntilIdleAsync();
        Assert.Equal((1, 0), (Taken, _turns.Waiting));
        third.Grown(100, 0);
        go.Release();
        await TestMachine.UntilIdleAsync();
        Assert.Equal(2, Taken);
        Assert.Equal(0, Failures());
    }

    [Fact]
    public async Task A_small_snapshot_is_due_sooner_when_the_last_one_is_long_ago()
    {
        await using var worker = New(CountAsync, everyRecords: 20_000);
        await TestMachine.AdvanceAsync(SnapshotWorker.EarlyAfter);
        worker.Grown(1_999, 0);
        await TestMachine.UntilIdleAsync();
        Assert.Equal(0, Taken);
        worker.Grown(1, 0);
        await TestMachine.UntilIdleAsync();
        Assert.Equal(1, Taken);

        await TestMachine.AdvanceAsync(SnapshotWorker.EarlyAfter - TimeSpan.FromTicks(1));
        worker.Grown(19_999, 0);
        await TestMachine.UntilIdleAsync();
        Assert.Equal(1, Taken);
        worker.Grown(1, 0);
        await TestMachine.UntilIdleAsync();
        Assert.Equal(2, Taken);
        await TestMachine.AdvanceAsync(SnapshotWorker.EarlyAfter);
        worker.Grown(2_000, 0);
        await TestMachine.UntilIdleAsync();
        Assert.Equal(3, Taken);
    }

    [Fact]
    public async Task Of_few_records_none_is_taken_sooner()
    {
        await using var worker = New(CountAsync, everyRecords: 9_000);
        await TestMachine.AdvanceAsync(2 * SnapshotWorker.EarlyAfter);
        worker.Grown(SnapshotWorker.EarlyRecords - 1, 0);
        await TestMachine.UntilIdleAsync();
        Assert.Equal(0, Taken);
        worker.Grown(1, 0);
        await TestMachine.UntilIdleAsync();
        Assert.Equal(1, Taken);
    }

    [Fact]
    public async Task A_large_snapshot_waits_longer_before_it_is_due_early()
    {
        var bytes = SnapshotWorker.SmallBytes + 1;
        await using var worker = New(
            ct =>
            {
                Interlocked.Increment(ref _taken);
                return Task.FromResult<long?>(bytes);
            },
            everyRecords: 10_000);
        worker.Grown(10_000, 0);
        await TestMachine.UntilIdleAsync();
        Assert.Equal(1, Taken);
        (await _turns.TakeAsync(CancellationToken.None)).Dispose();
        await TestMachine.AdvanceAsync(2 * SnapshotWorker.EarlyAfter);
        worker.Grown(5_000, 0);
        await TestMachine.UntilIdleAsync();
        Assert.Equal(1, Taken);
        await TestMachine.AdvanceAsync(SnapshotWorker.LargeEarlyAfter);
        worker.Grown(1, 0);
        await TestMachine.UntilIdleAsync();
        Assert.Equal(2, Taken);
    }

    [Fact]
    public async Task A_log_that_is_paced_at_100_ms_gets_a_snapshot_every_30_seconds_at_most()
    {
        await using var worker = new SnapshotWorker("ch", 100, _turns, CountAsync, TestMachine.Time, _metrics, NullLogger.Instance)
        {
            Pace = TimeSpan.FromSeconds(0.1),
        };
        worker.Grown(1_000, 0);
        for (var taken = 0; taken < 3; taken++)
        {
            await TestMachine.AdvanceAsync(TimeSpan.FromMilliseconds(29_999));
            Assert.Equal(taken, Taken);
            await TestMachine.AdvanceAsync(TimeSpan.FromMilliseconds(1));
            Assert.Equal(taken + 1, Taken);
            worker.Grown(1_000, 0);
        }
    }

    private SnapshotWorker New(Func<CancellationToken, Task<long?>> take, int everyRecords = 100) =>
        new("ch", everyRecords, _turns, take, TestMachine.Time, _metrics, NullLogger.Instance);

    private Task<long?> CountAsync(CancellationToken ct)
    {
        Interlocked.Increment(ref _taken);
        return Task.FromResult<long?>(1);
    }

    private long Failures() => _metrics.SnapshotsFailed;
}
