using Baton.Gateway.Kafka.Produce;
using Microsoft.Extensions.Time.Testing;

namespace Baton.Gateway.Tests.Kafka;

/// <summary>One of 16 connections. By default its producer sends 1,000 messages a second to 1,000 partitions in turn.</summary>
public sealed class WindowMeterTests
{
    [Theory]
    [InlineData(80, 1_000)]
    [InlineData(100, 1_000)]
    [InlineData(160, 1_000)]
    [InlineData(300, 1_000)]
    [InlineData(160, 200)]
    public void A_full_window_counts_within_three_seconds(int latencyMs, int partitions) =>
        Assert.InRange(HeldBackAtMs(_ => latencyMs, partitions) ?? 0, 2_000, 3_000);

    [Theory]
    [InlineData(45, 0)]
    [InlineData(45, 300)]
    [InlineData(45, 1_500)]
    [InlineData(55, 1_500)]
    [InlineData(55, 10_000)]
    public void Catching_up_after_a_stall_does_not_count(int latencyMs, int stallMs)
    {
        foreach (var start in new[] { 5_000, 5_130, 5_270, 5_400 })
        {
            Assert.Null(HeldBackAtMs(now => latencyMs + (now < start ? 0 : Math.Max(0, start + stallMs - now))));
        }
    }

    [Fact]
    public void A_stall_does_not_hide_a_producer_that_is_held_back() =>
        Assert.InRange(HeldBackAtMs(now => 100 + Math.Max(0, 5_000 - now)) ?? 0, 5_000, 8_000);

    [Theory]
    [InlineData(5, false)]
    [InlineData(70, true)]
    public void The_round_trip_to_the_producer_counts(int roundTripMs, bool isHeldBack) =>
        Assert.Equal(isHeldBack, HeldBackAtMs(_ => 45, roundTripMs: roundTripMs) is not null);

    [Fact]
    public void An_overloaded_cluster_does_not_count() => Assert.Null(HeldBackAtMs(_ => 1_000));

    [Fact]
    public void A_bulk_load_does_not_count() => Assert.Null(HeldBackAtMs(_ => 160, messageBytes: 100_000));

    [Fact]
    public void Few_partitions_do_not_count() => Assert.Null(HeldBackAtMs(_ => 160, partitions: 128));

    private static int? HeldBackAtMs(Func<int, int> latencyMsAt, int partitions = 1_000, int messageBytes = 1_000, int roundTripMs = 0)
    {
        var time = new FakeTimeProvider();
        var meter = new WindowMeter(time);
        var (records, waiting, responses) = (new int[partitions], new Queue<int>(), new Queue<int>());
        var travelling = new Queue<int>();
        for (var now = 0; now < 30_000; now++)
        {
            if (now % partitions / 6 % 16 == 0 && records[now % partitions]++ == 0)
            {
                waiting.Enqueue(now % partitions);
            }

            while (responses.TryPeek(out var due) && due <= now)
            {
                responses.Dequeue();
                meter.Dispose();
                travelling.Enqueue(now + roundTripMs);
            }

            while (travelling.TryPeek(out var arrival) && arrival <= now)
            {
                travelling.Dequeue();
            }

            while (responses.Count + travelling.Count < 5 && waiting.TryDequeue(out var partition))
            {
                var place = new BatchPlace("t", partition, UsualId: 0, GrownId: partition / 6 % 64);
                if (meter.OnRequest(place, records[partition], records[partition] * messageBytes) == WindowMeter.MaxPeriods)
                {
                    return now;
                }

                records[partition] = 0;
                responses.Enqueue(now + latencyMsAt(now));
            }

            time.Advance(TimeSpan.FromMilliseconds(1));
        }

        return null;
    }
}
