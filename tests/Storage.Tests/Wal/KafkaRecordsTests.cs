using Baton.Core.Log.Wal;

namespace Baton.Storage.Tests.Wal;

/// <summary>Records that take several LSNs, in the storage.</summary>
public sealed class KafkaRecordsTests(StorageFixture fixture) : IClassFixture<StorageFixture>
{
    private readonly string _channel = WalTestExtensions.NewChannel();

    [Fact]
    public async Task They_are_read_whole_from_any_of_their_lsns_and_the_next_opening_goes_on_behind_them()
    {
        var store = await fixture.NewWalAsync();
        await using (var writer = await store.OpenAsync(_channel, 1))
        {
            await writer.AppendAsync("before");
            var append = writer.Append([Batch(3)]);
            Assert.Equal((2, 4), (append.FirstLsn, append.LastLsn));
            await append.Durable;
            await writer.AppendAsync("after");
        }

        Assert.Equal([1, 4, 5], await ReadAsync(1, long.MaxValue));
        Assert.Equal([4, 5], await ReadAsync(3, long.MaxValue));
        Assert.Equal([1], await ReadAsync(1, 3));
        var replayed = new List<(long Lsn, string Text)>();
        await using var next = await store.OpenAsync(_channel, 2, replayed);
        Assert.Equal([1, 4, 5], replayed.Select(r => r.Lsn));
        Assert.Equal(6, next.Append([WalTestExtensions.Message("next")]).FirstLsn);
    }

    private static WalRecord Batch(int positions) =>
        new() { Type = WalRecordType.KafkaBatch, TimeTick = 9, Positions = positions, Payload = new byte[] { 1, 2 } };

    private async Task<List<long>> ReadAsync(long from, long through)
    {
        var lsns = new List<long>();
        await foreach (var entry in (await fixture.NewWalAsync()).ReadAsync(_channel, from, through, default))
        {
            lsns.Add(entry.Lsn);
        }

        return lsns;
    }
}
