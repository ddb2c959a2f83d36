using Baton.Core.Log.Wal;
using Baton.Core.Promotion;
using Baton.Storage.Wal.Verification;

namespace Baton.Storage.Tests.Wal;

/// <summary>Gaps in the storage: one that fits a batch's count field, and one that does not.</summary>
public sealed class GapRecordsTests(StorageFixture fixture) : IClassFixture<StorageFixture>
{
    [Theory]
    [InlineData(1)]
    [InlineData(8)]
    public async Task A_log_with_a_gap_is_read_verified_and_opened_again_in_format_3(int epoch)
    {
        var (store, channel) = (await fixture.NewWalAsync(), WalTestExtensions.NewChannel());
        var gapLsn = 1 + (epoch * LogGap.LsnsPerEpoch);
        await using (var writer = await store.OpenAsync(channel, 1))
        {
            await writer.Append([Message(timeTick: 50)]).Durable;
            await writer.Append([new LogGap(0, [new EpochStart(epoch, 0, gapLsn)]).ToRecord(1, gapLsn, 10), Message(timeTick: 11)]).Durable;
        }

        var replayed = new List<(long Lsn, string Text)>();
        await using var next = await store.OpenAsync(channel, 2, replayed);
        var verifier = new WalVerifier(fixture.Open(), WalTestExtensions.Quick, TestMachine.Time);
        var read = new List<long>();
        await foreach (var entry in store.ReadAsync(channel, 1_000, long.MaxValue, default))
        {
            read.Add(entry.Lsn);
        }

        var appended = next.Append([Message(timeTick: 12)]);
        await appended.Durable;
        await next.FlushAsync(default);
        var manifest = (await store.ReadManifestAsync(channel, default))!;

        Assert.Equal([1, gapLsn, gapLsn + 1], replayed.Select(r => r.Lsn));
        Assert.Equal([gapLsn, gapLsn + 1], read);
        Assert.Equal([3, 3], manifest.Segments.Select(s => (int)s.FormatVersion));
        Assert.Empty((await verifier.VerifyAsync(manifest, null, default)).Damages);
        Assert.Equal(gapLsn + 2, appended.FirstLsn);
    }

    private static WalRecord Message(long timeTick) => new() { Type = WalRecordType.Message, TimeTick = timeTick };
}
