using System.Text.Json;
using Baton.Core.Log.Wal;
using Baton.Core.Runtime.Json;
using Baton.Storage.Tests.Wal;
using Baton.Storage.Tests.Wal.Journals;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.Journals;
using Baton.Storage.Wal.Store;

namespace Baton.Storage.Tests.Cache;

/// <summary>A node with a cache, whose blob reads are counted. A record's time tick is its LSN, and a state is its seek index.</summary>
internal sealed class CachingLeader : ILogInterceptor, IAsyncDisposable
{
    public const int KiB = 1024;
    public const int MiB = 1024 * KiB;

    private int _reads;
    private long _readBytes;

    public CachingLeader(ModelWalStorage model, long cacheBytes = 64 * MiB, WalOptions? options = null)
        : this(model.Direct(), cacheBytes, options)
    {
    }

    public CachingLeader(IWalStorage storage, long cacheBytes = 64 * MiB, WalOptions? options = null)
    {
        Node = new JournalNode(new InterceptedLogs(storage, this), options);
        Store.Cache.MaxBytes = cacheBytes;
    }

    public JournalNode Node { get; }

    public WalStore Store => Node.Store;

    public int Reads => Volatile.Read(ref _reads);

    /// <summary>Runs before each read, with its number from 1.</summary>
    public Func<int, Task> BeforeRead { get; set; } = _ => Task.CompletedTask;

    public static WalRecord Message(long lsn, int bytes) =>
        new() { Type = WalRecordType.Message, TimeTick = lsn, Payload = new byte[bytes] };

    /// <summary>Appends batches of one record to each log in turn.</summary>
    public static async Task FillAsync(int batches, int bytes, params JournalledWriter[] logs)
    {
        for (var i = 0; i < batches; i++)
        {
            await Task.WhenAll(logs.Select(log => log.Append([Message(log.LastDurableLsn + 1, bytes)]).Durable));
        }
    }

    /// <summary>A pass of compaction that leaves every record with so many bytes.</summary>
    public static async Task CompactAsync(JournalledWriter log, int bytes)
    {
        await log.RollAsync();
        var pass = await log.BeginCompactionAsync(default);
        for (var lsn = 1; lsn <= log.LastDurableLsn; lsn++)
        {
            await pass.AddAsync(lsn, Message(lsn, bytes), 0, default);
        }

        await pass.ListAsync([], 0, null, default);
    }

    public async Task<JournalledWriter> OpenAsync(long term, string channel = "p0")
    {
        WalSeekIndex? index = null;
        var replay = new WalReplay(_ => ValueTask.CompletedTask, RestoreAsync) { SeekIndex = () => index };
        var log = await Node.Journal.OpenAsync(channel, term, replay);
        await log.SaveStateAsync(_ => Task.FromResult<WalSnapshot?>(
            new(log.LastDurableLsn, JsonSerializer.SerializeToUtf8Bytes(log.CaptureSeekIndex(), BatonJson.Options))));
        return log;

        ValueTask<bool> RestoreAsync(WalSnapshot state)
        {
            index = JsonSerializer.Deserialize<WalSeekIndex>(state.Content.Span, BatonJson.Options);
            return ValueTask.FromResult(true);
        }
    }

    public Task<JournalledWriter[]> OpenAllAsync(long term, int channels) =>
        Task.WhenAll(Enumerable.Range(0, channels).Select(n => OpenAsync(term, $"p{n}")));

    /// <summary>Reads as a fetch does, which names no end but stops.</summary>
    public async Task<List<WalEntry>> FetchAsync(long lsn, int records, string channel = "p0", CancellationToken ct = default)
    {
        List<WalEntry> read = [];
        await using var entries = Store.ReadCompactedAsync(channel, lsn, long.MaxValue, ct).GetAsyncEnumerator(ct);
        while (read.Count < records && await entries.MoveNextAsync())
        {
            read.Add(entries.Current);
        }

        Assert.Equal(Enumerable.Range(0, records).Select(n => (lsn + n, lsn + n)), read.Select(e => (e.Lsn, e.Record.TimeTick)));
        Assert.InRange(Store.Cache.Bytes, 0, Store.Cache.MaxBytes);
        return read;
    }

    public async Task<(int Calls, long Bytes)> CountAsync(Func<Task> read)
    {
        var (calls, bytes) = (Reads, Volatile.Read(ref _readBytes));
        await read();
        return (Reads - calls, Volatile.Read(ref _readBytes) - bytes);
    }

    public async Task<T> CallAsync<T>(LogCall call, Func<Task<T>> send, CancellationToken ct)
    {
        await (call.Kind == LogCallKind.Read ? BeforeRead(Interlocked.Increment(ref _reads)).WaitAsync(ct) : Task.CompletedTask);
        var response = await send();
        Interlocked.Add(ref _readBytes, response is int bytes ? bytes : 0);
        return response;
    }

    public ValueTask DisposeAsync() => Node.DisposeAsync();
}
