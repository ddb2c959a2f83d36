using Azure.Data.Tables;
using Azure.Storage.Blobs.Specialized;
using Baton.Storage;
using Baton.Storage.Wal.JournalFormats;
using Baton.WalApp;

namespace Baton.Bench.Wal;

/// <summary>Taking a channel over from another node's journal, beside the bare storage calls that read all of that journal.</summary>
internal static class Opening
{
    /// <summary>Journal blocks that the channel has written.</summary>
    public const int Blocks = 100;

    private const int Rounds = 5;

    public static async Task<(Samples Baton, Samples Raw)> MeasureAsync(
        BatonStorage storage, int records, int payloadBytes, CancellationToken cancellationToken)
    {
        var append = Enumerable.Repeat(Appends.Record(new byte[payloadBytes]), records / Blocks).ToList();
        var (baton, raw) = (new Samples(), new Samples());
        for (var round = 0; round < Rounds; round++)
        {
            var channel = $"tail-{round}";
            await using var old = WalBench.NewJournal(storage);
            var log = await CountedLog.OpenAsync(old, channel, 1);
            for (var i = 0; i < Blocks; i++)
            {
                await log.Append(append).Durable.WaitAsync(cancellationToken);
            }

            await using (var next = WalBench.NewJournal(storage))
            {
                await baton.TimeAsync(async () => log = await CountedLog.OpenAsync(next, channel, 2));
            }

            if (log.Writer.LastDurableLsn != records)
            {
                throw new InvalidOperationException($"Took over {log.Writer.LastDurableLsn} records of {records}.");
            }

            var segment = JournalFormat.Segment(1).BlobName(JournalFormat.NameOf(old.Current!.Id));
            await raw.TimeAsync(() => RawAsync(storage, segment, cancellationToken));
        }

        return (baton, raw);
    }

    // Read the directory, write it, seal the old journal, read it.
    private static async Task RawAsync(BatonStorage storage, string segment, CancellationToken cancellationToken)
    {
        var manifests = storage.Tables.GetTableClient("WalManifests");
        var row = (await manifests.GetEntityAsync<TableEntity>("__journals", "directory", cancellationToken: cancellationToken)).Value;
        row.RowKey = "raw";
        await manifests.UpsertEntityAsync(row, TableUpdateMode.Replace, cancellationToken);
        var blob = storage.Blobs.GetBlobContainerClient("wal").GetAppendBlobClient(segment);
        await blob.SealAsync(cancellationToken: cancellationToken);
        using var content = (await blob.DownloadStreamingAsync(cancellationToken: cancellationToken)).Value;
        await content.Content.CopyToAsync(Stream.Null, cancellationToken);
    }
}
