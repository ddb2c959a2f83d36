using System.Globalization;
using Baton.Core.Log.Wal;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Time;
using Baton.Node.Tests.Harness;
using Baton.Node.Tests.Log.Retention;

namespace Baton.Node.Tests.Restore;

/// <summary>Restores of logs with the time ticks that 0.8.0 has written.</summary>
public sealed class AppendTimesTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    private const long TwentySeconds = 20_000 * TimeTicks.PerMillisecond;

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_time_at_which_the_log_was_ahead_is_refused_and_the_named_one_has_every_message(bool hasSkipped)
    {
        await using var scene = await PartitionScene.StartAsync(fixture);
        await scene.AppendAsync("k", "before");
        var before = scene.Mark();
        var tick = TimeTicks.FromInstant(scene.Time.GetUtcNow());
        await StoreAsync(scene, new() { Type = WalRecordType.Message, TimeTick = tick, Payload = "copied"u8.ToArray() });
        await StoreAsync(scene, new() { Type = WalRecordType.Hole, TimeTick = tick + TwentySeconds, Positions = TwentySeconds });
        if (hasSkipped)
        {
            var lsn = scene.Led.Log.Machine.LastLsn;
            await StoreAsync(scene, new LogGap(lsn, []).ToRecord(lsn, lsn + 100, tick + TwentySeconds));
        }

        await scene.FailOverAsync();
        await scene.AppendAsync("k", "acknowledged");
        var during = scene.Mark();
        scene.Time.Skew += TimeSpan.FromMinutes(1);
        await scene.AppendAsync("k", "later");

        var refusal = (await Assert.ThrowsAsync<ApiException>(() => scene.RestoreAsync(during))).Error;

        Assert.Equal(ApiErrorCode.Conflict, refusal.Code);
        var next = DateTimeOffset.Parse(refusal.Detail[^21..^1], CultureInfo.InvariantCulture);
        Assert.InRange((next - TimeTicks.ToInstant(tick)).TotalSeconds, 20, 21);
        Assert.Equal(["before", "copied", "acknowledged"], (await scene.RestoreAsync(next)).Select(m => m.Value));
        Assert.Equal(["before"], (await scene.RestoreAsync(before)).Select(m => m.Value));
    }

    [Fact]
    public async Task A_large_batch_counts_from_its_first_tick()
    {
        await using var scene = await PartitionScene.StartAsync(fixture);
        var (at, count) = (scene.Time.GetUtcNow(), 5_000);
        await StoreAsync(scene, new()
        {
            Type = WalRecordType.KafkaBatch,
            TimeTick = TimeTicks.FromInstant(at) + count - 1,
            Positions = count,
            Payload = TestBatches.Of([.. Enumerable.Range(0, count).Select(i => new Message("k", $"{i}"))]),
        });

        Assert.Equal(count, (await scene.RestoreAsync(at)).Count);
        Assert.Empty(await scene.RestoreAsync(at.AddMilliseconds(-1)));
    }

    private static async Task StoreAsync(PartitionScene scene, WalRecord record)
    {
        var log = scene.Led.Log;
        await await log.WriteLockedAsync(() => log.QueueAsync(log.Machine.PrepareMirrored(new(log.Machine.LastLsn + 1, [record]))));
    }
}
