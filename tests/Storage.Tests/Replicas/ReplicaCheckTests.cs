using System.Text;
using Baton.Core.Wal;
using Baton.Storage.Replicas;
using Microsoft.Extensions.Logging.Abstractions;
using Microsoft.Extensions.Time.Testing;

namespace Baton.Storage.Tests.Replicas;

/// <summary>What a log notices of what happens to its files behind its back.</summary>
public sealed class ReplicaCheckTests : IDisposable
{
    private const string First = "0000000001-00000000000000000001.seg";
    private const string Last = "0000000003-00000000000000000021.seg";

    private readonly ModelDisk _disk = new();
    private readonly FakeTimeProvider _time = new(DateTimeOffset.UnixEpoch);
    private readonly SemaphoreSlim _reading = new(1);

    public void Dispose() => _reading.Dispose();

    [Fact]
    public async Task What_it_has_written_itself_it_does_not_read_again()
    {
        await using var log = await FilledAsync();
        var before = _disk.BytesRead;
        for (var lsn = 31; lsn <= 50; lsn++)
        {
            await log.AppendAsync(3 + (lsn / 40), Batch(lsn), default);
            await CheckAllAsync(log);
        }

        await log.TruncateAsync(45, default);
        await CheckAllAsync(log);
        await log.TruncateAsync(12, default);
        await CheckAllAsync(log);
        await log.ResetAsync(70, default);
        await CheckAllAsync(log);

        // The cuts look for where a batch ends.
        Assert.InRange(_disk.BytesRead - before, 0, 3 * _disk.Bytes(_disk.Names.Single()).Length + 3_000);
    }

    [Theory]
    [InlineData(First, 1)]
    [InlineData(Last, 21)]
    public async Task A_file_that_is_gone_is_missed(string name, long firstLsn)
    {
        await using var log = await FilledAsync();
        _disk.Remove(name);

        var missing = await DamageAsync(log);

        Assert.Equal((name, firstLsn), (missing.File, missing.FirstMissingLsn));
    }

    [Fact]
    public async Task So_is_the_one_that_says_where_an_empty_log_begins()
    {
        await using var log = await FilledAsync();
        await log.ResetAsync(100, default);
        await log.CheckAsync(_reading, default);
        _disk.Remove(Assert.Single(_disk.Names));

        Assert.Equal(100, (await DamageAsync(log)).FirstMissingLsn);
    }

    /// <summary>Writes would go into the one that nobody opens again.</summary>
    [Fact]
    public async Task Where_another_file_is_in_the_last_ones_place_the_log_must_be_opened_again()
    {
        var log = await FilledAsync();
        _disk.Swap(Last);

        await Assert.ThrowsAsync<ReplicaFaultedException>(() => log.CheckAsync(_reading, default));
        Assert.True(log.Faulted);
        await log.DisposeAsync();

        await using var again = Open();
        await again.AppendAsync(3, Batch(31), default);
        await CheckAllAsync(again);
        Assert.Equal(31, again.LastLsn);
    }

    [Theory]
    [InlineData(First, 1, false)]
    [InlineData(First, 1, true)]
    [InlineData(Last, 21, false)]
    [InlineData(Last, 21, true)]
    public async Task What_somebody_else_has_changed_is_read_through_and_damage_is_found_where_it_is(string name, long firstLsn, bool cut)
    {
        await using var log = await FilledAsync();
        _disk.Tamper(name, bytes => cut ? bytes[..^5] : Flip(bytes, bytes.Length - 5));

        // Also where more is written behind it.
        await log.AppendAsync(3, Batch(31), default);
        var damage = await DamageAsync(log);

        Assert.Equal((name, firstLsn + 9), (damage.File, damage.FirstMissingLsn));
        await log.TruncateAsync(damage.FirstMissingLsn - 1, default);
        await log.AppendAsync(4, Batch(damage.FirstMissingLsn), default);
        await CheckAllAsync(log);
        Assert.Equal(damage.FirstMissingLsn, log.LastLsn);
    }

    [Fact]
    public async Task A_file_that_was_touched_and_is_whole_is_read_once()
    {
        await using var log = await FilledAsync();
        _disk.Tamper(First, bytes => bytes);
        _disk.Tamper(Last, bytes => bytes);
        var before = _disk.BytesRead;

        await CheckAllAsync(log);

        var read = _disk.BytesRead - before;
        Assert.True(read >= _disk.Bytes(First).Length + _disk.Bytes(Last).Length, $"{read} bytes were read");
        await CheckAllAsync(log);
        Assert.Equal(read, _disk.BytesRead - before);
    }

    /// <summary>No time tells of it, so everything is read now and then.</summary>
    [Fact]
    public async Task What_the_disk_forgets_is_found_within_a_week_and_a_restart_does_not_begin_the_week_anew()
    {
        var log = await FilledAsync();
        _time.Advance(TimeSpan.FromDays(4));
        await log.DisposeAsync();
        await using var again = Open();
        _disk.Tamper(First, bytes => Flip(bytes, bytes.Length - 5), rots: true);
        await CheckAllAsync(again);
        _time.Advance(TimeSpan.FromDays(3));

        Assert.Equal(10, (await DamageAsync(again)).FirstMissingLsn);
    }

    [Fact]
    public async Task What_was_changed_while_the_log_was_closed_is_found_when_it_is_opened()
    {
        await (await FilledAsync()).DisposeAsync();
        _disk.Tamper(First, bytes => Flip(bytes, bytes.Length / 2));

        await using var log = Open();

        Assert.InRange(log.LastLsn, 3, 7);
        Assert.Equal(log.LastLsn, (await log.PositionAsync(log.LastLsn, default))?.Lsn);
        Assert.Equal([First], _disk.Names.Where(n => n.EndsWith(".seg", StringComparison.Ordinal)));
    }

    private static byte[] Batch(long lsn) => WalBatchCodec.Encode(
        lsn, [new WalRecord { Type = WalRecordType.Message, TimeTick = lsn, Payload = Encoding.UTF8.GetBytes($"record {lsn}") }]);

    private static byte[] Flip(byte[] bytes, int at)
    {
        byte[] flipped = [.. bytes];
        flipped[at] ^= 1;
        return flipped;
    }

    private async Task<ReplicaDamagedException> DamageAsync(ReplicaLog log)
    {
        _time.Advance(TimeSpan.FromSeconds(5));
        return await Assert.ThrowsAsync<ReplicaDamagedException>(() => CheckAllAsync(log));
    }

    // One of the older files is looked at in a call.
    private async Task CheckAllAsync(ReplicaLog log)
    {
        _time.Advance(TimeSpan.FromSeconds(5));
        for (var i = 0; i < 5; i++)
        {
            await log.CheckAsync(_reading, default);
        }
    }

    private ReplicaLog Open() =>
        ReplicaLog.Open("ch", _disk.Open(), new ReplicaLogOptions { Fsync = ReplicaFsync.Never }, _time, NullLogger.Instance);

    // Three files of ten records.
    private async Task<ReplicaLog> FilledAsync()
    {
        var log = Open();
        for (var lsn = 1; lsn <= 30; lsn++)
        {
            await log.AppendAsync(1 + ((lsn - 1) / 10), Batch(lsn), default);
        }

        return log;
    }
}
