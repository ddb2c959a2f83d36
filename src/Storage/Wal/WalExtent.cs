using System.Globalization;
using System.Text.Json.Serialization;

namespace Baton.Storage.Wal;

/// <summary>An entry of a manifest or of a page: one <see cref="WalSegment"/>, or a <see cref="WalPage"/> that lists many.</summary>
/// <param name="Term">Term of its writer. Of a page, the newest.</param>
/// <param name="FirstLsn">LSN of its first record.</param>
/// <param name="LastLsn">LSN of its last record, once sealed.</param>
/// <param name="LengthBytes">Its length, once sealed. Of a page, the sum of its segments.</param>
[JsonConverter(typeof(WalExtentConverter<WalExtent>))]
public closed record WalExtent(long Term, long FirstLsn, long? LastLsn, long? LengthBytes)
{
    /// <summary>When its last segment was sealed; retention by age counts from here.</summary>
    public DateTimeOffset? SealedAt { get; init; }

    /// <summary>The version that its header says. Absent where it is the first.</summary>
    public ushort FormatVersion { get; init; }

    /// <summary>The earlier term at which its records were journalled, where they were flushed by a later leader.</summary>
    public long InheritedTerm { get; init; }

    /// <summary>The term at which its records were appended.</summary>
    public long RecordTerm => InheritedTerm > 0 ? InheritedTerm : Term;

    /// <summary>In a compacted segment: the pass of its term that wrote it, from 1.</summary>
    public long Pass { get; init; }

    /// <summary>The times of its records, if it is compacted or paged.</summary>
    public WalTimes? Times { get; init; }

    /// <summary>How many segments it stands for.</summary>
    public long Count => this is WalPage page ? page.Blob.Segments : 1;

    /// <summary>The last LSN of the first of them.</summary>
    public long? FirstEndLsn => this is WalPage page ? page.Blob.FirstEndLsn : LastLsn;

    /// <summary>It can grow no more, and its end is written here.</summary>
    public bool Sealed => LastLsn is not null;

    /// <summary>Name of its blob.</summary>
    public abstract string BlobName(string channel);

    /// <summary>
    /// About the bytes of its segments that end below <paramref name="lsn"/>. Only for scheduling: inside a page it interpolates by LSN,
    /// and a promotion's gap may have nearly all of those.
    /// </summary>
    public long EstimateBytesBelow(long lsn)
    {
        if (!(FirstEndLsn < lsn))
        {
            return 0;
        }

        var share = (double)(lsn - FirstLsn) / (LastLsn!.Value + 1 - FirstLsn);
        return (long)(Math.Clamp(share, 1.0 / Count, 1) * (LengthBytes ?? 0));
    }
}

/// <summary>One blob of a channel's log.</summary>
[JsonConverter(typeof(WalExtentConverter<WalSegment>))]
public sealed record WalSegment(long Term, long FirstLsn, long? LastLsn = null, long? LengthBytes = null)
    : WalExtent(Term, FirstLsn, LastLsn, LengthBytes)
{
    /// <summary>Its seek index: the LSN and offset of a batch in every 4 MiB. Older manifests lack it.</summary>
    public string? Places { get; init; }

    /// <summary>In a page: its time index, as base64. Null if its records were never indexed.</summary>
    public string? Ranges { get; init; }

    /// <summary>Name of its blob: the term first, so that a list shows who wrote last.</summary>
    public override string BlobName(string channel) => Pass == 0
        ? string.Create(CultureInfo.InvariantCulture, $"{channel}/{Term:D10}-{FirstLsn:D20}.seg")
        : string.Create(CultureInfo.InvariantCulture, $"{channel}/{Term:D10}-{Pass:D10}-{FirstLsn:D20}.cmp");

    /// <summary>Bytes before its first batch.</summary>
    internal int HeaderSizeBytes(string channel) =>
        new Core.Log.Wal.WalSegmentHeader(channel, Term, FirstLsn, DateTimeOffset.UnixEpoch).Encode().Length;
}

/// <summary>Many sealed segments, with their sums. Only its blob tells where they end, and how old each is.</summary>
[JsonConverter(typeof(WalExtentConverter<WalPage>))]
public sealed record WalPage(long Term, long FirstLsn, long? LastLsn, long? LengthBytes, WalPageBlob Blob)
    : WalExtent(Term, FirstLsn, LastLsn, LengthBytes)
{
    /// <inheritdoc/>
    public override string BlobName(string channel) => $"{channel}/{Blob.Name}";
}

/// <summary>An immutable blob that lists sealed segments, or further pages. Those below its entry's first LSN are deleted.</summary>
/// <param name="Name">Its name in the channel's folder.</param>
/// <param name="Segments">How many segments are below it.</param>
/// <param name="FirstEndLsn">The last LSN of the first of them, so that retention need not read it to see that nothing is due.</param>
public sealed record WalPageBlob(string Name, long Segments, long FirstEndLsn);
