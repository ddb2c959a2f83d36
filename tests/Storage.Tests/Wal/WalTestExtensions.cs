using System.Text;
using Baton.Core.Log.Wal;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.Journals;
using Baton.Storage.Wal.Segments;
using Baton.Storage.Wal.Store;

namespace Baton.Storage.Tests.Wal;

/// <summary>Short forms that the log's tests share.</summary>
internal static class WalTestExtensions
{
    /// <summary>Options with quick retries.</summary>
    public static WalOptions Quick => new() { RetryDelayMs = 0, RetryMaxDelayMs = 0 };

    public static string NewChannel() => $"ch-{Guid.NewGuid():N}";

    /// <summary>The snapshots that these blobs hold. One may have two blobs.</summary>
    public static IEnumerable<string> Snapshots(this IEnumerable<string> blobs) =>
        blobs.Select(blob => blob.Replace(WalSnapshots.CopySuffix, "", StringComparison.Ordinal)).Distinct(StringComparer.Ordinal);

    public static WalRecord Message(string text) => new() { Type = WalRecordType.Message, TimeTick = 1, Payload = Encoding.UTF8.GetBytes(text) };

    public static string Text(this WalRecord record) => Encoding.UTF8.GetString(record.Payload.Span);

    /// <summary>A store in the local storage service, every call of which passes <paramref name="faults"/>.</summary>
    public static async Task<WalStore> NewWalAsync(
        this StorageFixture fixture, WalOptions? options = null, FaultInjectingPolicy? faults = null)
    {
        var storage = fixture.Open(
            tables => Add(tables, faults),
            blobs => Add(blobs, faults));
        await fixture.PrepareLogsAsync();
        return TestWalStore.On(storage, options ?? Quick);
    }

    public static Task<JournalledWriter> OpenAsync(
        this WalStore store, string channel, long term, List<(long Lsn, string Text)>? replayed = null) => store.OpenAsync(
        channel,
        term,
        new WalReplay(entry =>
        {
            replayed?.Add((entry.Lsn, entry.Record.Text()));
            return ValueTask.CompletedTask;
        }));

    public static Task AppendAsync(this JournalledWriter writer, params string[] texts) =>
        writer.Append([.. texts.Select(Message)]).Durable;

    /// <summary>Appends, and flushes: the batch is then a block of the channel's own log.</summary>
    public static async Task StoreAsync(this JournalledWriter writer, params string[] texts)
    {
        await writer.AppendAsync(texts);
        await writer.FlushAsync(default);
    }

    /// <summary>The texts of a channel, in order, after checking that the LSNs are dense from <paramref name="from"/>.</summary>
    public static async Task<List<string>> ReadTextsAsync(this WalStore store, string channel, long from = 1, long through = long.MaxValue)
    {
        var texts = new List<string>();
        await foreach (var entry in store.ReadAsync(channel, from, through, CancellationToken.None))
        {
            Assert.Equal(from + texts.Count, entry.Lsn);
            texts.Add(entry.Record.Text());
        }

        return texts;
    }

    /// <summary>Retries a call that always fails. Returns the milliseconds between its attempts.</summary>
    public static async Task<List<double>> DelaysUntilFaultAsync(this WalOptions options, string what, Func<CancellationToken, Task> call)
    {
        var (time, attempts) = (TestMachine.Time, new List<DateTimeOffset>());
        var retry = new WalRetry(options, time, random: new SeededRandom());
        await Assert.ThrowsAsync<WalFaultedException>(() => retry.RunAsync(what, AttemptAsync, CancellationToken.None));
        return [.. attempts.Zip(attempts.Skip(1), (one, next) => (next - one).TotalMilliseconds)];

        Task AttemptAsync(CancellationToken ct)
        {
            attempts.Add(time.GetUtcNow());
            return call(ct);
        }
    }

    private static void Add(Azure.Core.ClientOptions options, FaultInjectingPolicy? faults)
    {
        if (faults is not null)
        {
            options.AddPolicy(faults, Azure.Core.HttpPipelinePosition.BeforeTransport);
        }
    }

    /// <summary>Offers a state, and has the journal write it now.</summary>
    public static Task SaveStateAsync(this JournalledWriter writer, Func<CancellationToken, Task<WalSnapshot?>> capture)
    {
        writer.OfferState(capture);
        return writer.TrySaveStateAsync();
    }
}
