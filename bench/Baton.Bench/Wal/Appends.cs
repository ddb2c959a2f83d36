using System.Diagnostics;
using Azure.Storage.Blobs.Models;
using Azure.Storage.Blobs.Specialized;
using Baton.Core.Log.Wal;
using Baton.Storage;
using Baton.Storage.Wal;
using Baton.WalApp;

namespace Baton.Bench.Wal;

/// <summary>Appends through the journal, beside raw AppendBlock calls.</summary>
internal static class Appends
{
    /// <summary>One append after the other, and a raw call after each.</summary>
    public static async Task<(Samples Baton, Samples Raw)> LoneAsync(
        BatonStorage storage, int payloadBytes, TimeSpan duration, CancellationToken cancellationToken)
    {
        const int warmUp = 200;
        const int rounds = 2_000;
        await using var journal = WalBench.NewJournal(storage);
        var writer = await CountedLog.OpenAsync(journal, "lone", 1);
        var blob = storage.Blobs.GetBlobContainerClient("raw").GetAppendBlobClient("lone");
        await blob.CreateAsync(cancellationToken: cancellationToken);
        var payload = new byte[payloadBytes];
        var (baton, raw) = (new Samples(), new Samples());
        var clock = Stopwatch.StartNew();
        for (var i = 0; i < 2 * warmUp || (i < warmUp + rounds && clock.Elapsed < duration); i++)
        {
            var (batonTime, rawTime) = (i < warmUp ? new Samples() : baton, i < warmUp ? new Samples() : raw);
            await batonTime.TimeAsync(() => writer.Append([Record(payload)]).Durable);
            await rawTime.TimeAsync(() => blob.AppendBlockAsync(new MemoryStream(payload), cancellationToken: cancellationToken));
        }

        return (baton, raw);
    }

    /// <summary>Many writers of one channel, each with one append in flight. Time and allocations include the flushes.</summary>
    public static async Task<(double MessagesPerSecond, int BytesPerBatch, long AllocatedPerMessage)> SharedAsync(
        BatonStorage storage, int writers, int payloadBytes, TimeSpan duration, CancellationToken cancellationToken)
    {
        var channel = $"shared-{writers}";
        await using var journal = WalBench.NewJournal(storage);
        var writer = await CountedLog.OpenAsync(journal, channel, 1);
        WalRecord[] append = [Record(new byte[payloadBytes])];
        var batches = new BatchSizes();
        writer.Writer.Observe(batches);
        var allocated = GC.GetTotalAllocatedBytes();
        var clock = Stopwatch.StartNew();
        var counts = await Task.WhenAll(Enumerable.Range(0, writers).Select(_ => Task.Run(
            async () =>
            {
                var count = 0;
                while (clock.Elapsed < duration)
                {
                    await writer.Append(append).Durable;
                    count++;
                }

                return count;
            },
            cancellationToken)));

        await writer.Writer.FlushAsync(cancellationToken);
        return (counts.Sum() / clock.Elapsed.TotalSeconds, batches.Mean, (GC.GetTotalAllocatedBytes() - allocated) / counts.Sum());
    }

    /// <summary>Raw calls one after the other; bytes a second.</summary>
    public static async Task<double> RawRateAsync(BatonStorage storage, int blockBytes, TimeSpan duration, CancellationToken cancellationToken)
    {
        var blob = storage.Blobs.GetBlobContainerClient("raw").GetAppendBlobClient($"blocks-{blockBytes}");
        await blob.CreateAsync(cancellationToken: cancellationToken);
        var block = new byte[blockBytes];
        var clock = Stopwatch.StartNew();
        var blocks = 0;
        while (clock.Elapsed < duration)
        {
            await blob.AppendBlockAsync(new MemoryStream(block), (AppendBlobAppendBlockOptions?)null, cancellationToken);
            blocks++;
        }

        var rate = (double)blocks * blockBytes / clock.Elapsed.TotalSeconds;
        await blob.DeleteAsync(cancellationToken: cancellationToken);
        return rate;
    }

    /// <summary>A plain message.</summary>
    public static WalRecord Record(byte[] payload) => new() { Type = WalRecordType.Message, TimeTick = 1, Payload = payload };

    /// <summary>Bytes of a block of a channel's segments, on average.</summary>
    public static async Task<int> BytesPerBlockAsync(BatonStorage storage, string channel, CancellationToken cancellationToken)
    {
        var container = storage.Blobs.GetBlobContainerClient("wal");
        var (bytes, blocks) = (0L, 0);
        await foreach (var item in container.GetBlobsAsync(new GetBlobsOptions { Prefix = $"{channel}/" }, cancellationToken))
        {
            var properties = (await container.GetAppendBlobClient(item.Name).GetPropertiesAsync(cancellationToken: cancellationToken)).Value;
            bytes += properties.ContentLength;
            blocks += properties.BlobCommittedBlockCount;
        }

        return (int)(bytes / blocks);
    }

    private sealed class BatchSizes : IWalBatchObserver
    {
        private long _bytes;
        private int _batches;

        public int Mean => (int)(_bytes / _batches);

        public void Durable(WalRawBatch batch) => _bytes += batch.Bytes.Length;

        public void BlockDurable() => _batches++;
    }
}
