using Baton.Bench.Kafka;
using Baton.Bench.Promotion;
using Baton.Core.Cluster;
using Baton.Deployment.Pricing;
using Baton.Storage.Wal;

namespace Baton.Bench.Cost;

internal enum CallKind
{
    JournalAppend,
    MetadataAppend,
    PartitionAppend,

    /// <summary>Creating, sealing and listing blobs, and writing snapshots.</summary>
    OtherBlobWrite,
    BlobRead,

    /// <summary>Free in Azure.</summary>
    BlobDelete,
    Table,
}

/// <summary>The storage calls of a steady load, per second, and their price for a month in Azure.</summary>
/// <param name="calls">What was counted.</param>
/// <param name="partitions">Partitions that the load writes to.</param>
/// <param name="messagesPerSecond">Messages of 1 KiB that it writes to them.</param>
internal sealed class StorageBill(Calls calls, int partitions, double messagesPerSecond)
{
    private const double MonthSeconds = Price.MonthSeconds;
    private readonly Dictionary<CallKind, int> _counts = calls.Storage.CountBy(KindOf).ToDictionary();

    /// <summary>Calls that Azure bills as blob writes.</summary>
    public double CountedWrites =>
        Rate(CallKind.JournalAppend) + Rate(CallKind.MetadataAppend) + Rate(CallKind.PartitionAppend) + Rate(CallKind.OtherBlobWrite);

    /// <summary>Flushes that a long run adds: they begin minutes after the start.</summary>
    public double LaterFlushes => Math.Max(0, SteadyFlushes(ReplicatedTopic.Nodes, partitions, Bytes) - Rate(CallKind.PartitionAppend));

    public double Writes => CountedWrites + LaterFlushes;

    public double WritesUsd => Price.BlobWrites.Of(Writes * MonthSeconds);

    public double TotalUsd =>
        WritesUsd + Price.BlobReads.Of(Rate(CallKind.BlobRead) * MonthSeconds) + Price.Tables.Of(Rate(CallKind.Table) * MonthSeconds);

    private double Bytes => messagesPerSecond * (KafkaBench.MessageBytes + 256.0);

    /// <summary>Journal blocks of both kinds. Under a steady load, nearly every table transaction is one.</summary>
    public double Blocks => Rate(CallKind.JournalAppend)
        + (calls.Storage.Count(call => call.Contains("/$batch", StringComparison.Ordinal)) / calls.Elapsed.TotalSeconds);

    public double Rate(CallKind kind) => _counts.GetValueOrDefault(kind) / calls.Elapsed.TotalSeconds;

    /// <summary>Flushes a second. A partition is flushed by age, with a full block, or with its share of its node's disk.</summary>
    public static double SteadyFlushes(int nodes, int partitions, double bytesPerSecond)
    {
        var defaults = new WalOptions();
        var bytes = Math.Min(defaults.MaxBatchBytes, defaults.MaxSpilledBytes / 2.0 * nodes / partitions);
        return Math.Max(partitions * 1_000.0 / defaults.FlushAfterMs, bytesPerSecond / bytes);
    }

    private static CallKind KindOf(string call)
    {
        bool Has(string text) => call.Contains(text, StringComparison.Ordinal);
        return call.Split(' ')[0] switch
        {
            _ when !Has("/wal") && !Has("/snapshots") => CallKind.Table,
            "DELETE" => CallKind.BlobDelete,
            not "PUT" when !Has("comp=list") => CallKind.BlobRead,
            _ when !Has("comp=appendblock") || Has("/snapshots/") => CallKind.OtherBlobWrite,
            _ when Has("/wal/__journals/") => CallKind.JournalAppend,
            _ when Has($"/wal/{MetadataChannel.Name}/") => CallKind.MetadataAppend,
            _ => CallKind.PartitionAppend,
        };
    }
}
