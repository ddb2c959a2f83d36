using System.Diagnostics.Metrics;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Calls;

namespace Baton.Storage.Tests.Wal;

public sealed class WalRetryTests
{
    private readonly string _what = $"call {Guid.NewGuid():N}";
    private int _calls;

    [Theory]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(10)]
    public async Task It_gives_up_after_MaxAttempts_and_counts_each_retry(int maxAttempts)
    {
        var retries = 0L;
        using var listener = new MeterListener();
        listener.InstrumentPublished = (instrument, _) =>
        {
            if (instrument.Name == "baton_wal_storage_retries_total")
            {
                listener.EnableMeasurementEvents(instrument);
            }
        };
        listener.SetMeasurementEventCallback<long>((_, count, tags, _) =>
            Interlocked.Add(ref retries, tags is [{ Key: "call" } tag] && Equals(tag.Value, _what) ? count : 0));
        listener.Start();

        await DelaysUntilFaultAsync(new WalOptions { MaxAttempts = maxAttempts });

        Assert.Equal(maxAttempts, _calls);
        Assert.Equal(maxAttempts - 1, retries);
    }

    [Fact]
    public async Task Delays_double_up_to_the_maximum_and_jitter_takes_up_to_a_fifth_off()
    {
        var delays = await DelaysUntilFaultAsync(
            new WalOptions { MaxAttempts = 20, GiveUpMs = 600_000, RetryDelayMs = 100, RetryMaxDelayMs = 1_000 });

        double[] steps = [100, 200, 400, 800, .. Enumerable.Repeat(1_000.0, 15)];
        Assert.Equal(steps.Length, delays.Count);
        Every.Item(delays.Zip(steps), pair => Assert.InRange(pair.First, pair.Second * 0.8, pair.Second));
        Assert.NotEqual(1, delays.Skip(4).Distinct().Count());
    }

    [Fact]
    public async Task It_gives_up_at_the_first_failure_after_GiveUpMs()
    {
        var delays = await DelaysUntilFaultAsync(
            new WalOptions { MaxAttempts = 1_000, GiveUpMs = 10_000, RetryDelayMs = 1_000, RetryMaxDelayMs = 1_000 });

        Assert.InRange(10_000, delays.Sum() - delays[^1] + 1, delays.Sum());
    }

    [Fact]
    public async Task A_call_that_succeeds_returns_its_result_although_it_was_cancelled_meanwhile()
    {
        using var stop = new CancellationTokenSource();

        var result = await new WalRetry(new WalOptions(), TestMachine.Time).RunAsync(
            _what,
            async _ =>
            {
                await stop.CancelAsync();
                return 7;
            },
            stop.Token);

        Assert.Equal(7, result);
    }

    [Fact]
    public async Task Cancelling_ends_a_backoff()
    {
        using var stop = new CancellationTokenSource();
        var running = new WalRetry(new WalOptions(), TestMachine.Time).RunAsync(_what, FailAsync, stop.Token);
        await TestMachine.UntilIdleAsync();

        await stop.CancelAsync();

        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => running.AtOnceAsync());
        Assert.Equal(1, _calls);
    }

    private Task<List<double>> DelaysUntilFaultAsync(WalOptions options) => options.DelaysUntilFaultAsync(_what, FailAsync);

    private Task FailAsync(CancellationToken cancellationToken)
    {
        _calls++;
        return Task.FromException(new WalStorageUncertainException(_what));
    }
}
