using System.Buffers.Binary;
using System.Globalization;
using System.IO.Compression;
using System.Text.Json;
using Baton.Core.Log.Wal;
using Baton.Core.Runtime.Json;

namespace Baton.Storage.Wal.Pages;

/// <summary>The bytes of a page, and the entry that stands for it: docs/design/formats.md, "Page".</summary>
internal static class PageFormat
{
    /// <summary>With <see cref="InnerEntries"/>, three levels list 33 million segments.</summary>
    public const int LeafEntries = 128;
    public const int InnerEntries = 512;

    public static byte[] Encode(IReadOnlyList<WalExtent> entries)
    {
        var stream = new MemoryStream();
        stream.Write(new byte[sizeof(uint)]);
        using (var brotli = new BrotliStream(stream, CompressionLevel.Fastest, leaveOpen: true))
        {
            JsonSerializer.Serialize(brotli, entries, BatonJson.Options);
        }

        var bytes = stream.ToArray();
        BinaryPrimitives.WriteUInt32LittleEndian(bytes, Crc32C.Compute(bytes.AsSpan(sizeof(uint))));
        return bytes;
    }

    /// <summary>Null if the bytes are damaged.</summary>
    public static WalExtent[]? TryDecode(ReadOnlySpan<byte> bytes)
    {
        if (bytes.Length <= sizeof(uint) || ChecksumOf(bytes) != Crc32C.Compute(bytes[sizeof(uint)..]))
        {
            return null;
        }

        using var brotli = new BrotliStream(new MemoryStream(bytes[sizeof(uint)..].ToArray()), CompressionMode.Decompress);
        return JsonSerializer.Deserialize<WalExtent[]>(brotli, BatonJson.Options);
    }

    public static uint ChecksumOf(ReadOnlySpan<byte> bytes) => BinaryPrimitives.ReadUInt32LittleEndian(bytes);

    /// <summary>The entry for the page of this name, of which <paramref name="entries"/> are not deleted.</summary>
    public static WalPage EntryFor(string name, IReadOnlyList<WalExtent> entries)
    {
        var (term, pass) = entries.Max(entry => (entry.Term, entry.Pass));
        var ranges = entries.Select(SegmentTimes.Whole).ToList();
        var blob = new WalPageBlob(name, entries.Sum(entry => entry.Count), entries[0].FirstEndLsn!.Value);
        return new WalPage(term, entries[0].FirstLsn, entries[^1].LastLsn, entries.Sum(entry => entry.LengthBytes), blob)
        {
            Pass = pass,
            InheritedTerm = entries[^1].RecordTerm,
            SealedAt = entries[^1].SealedAt,
            FormatVersion = entries.Max(entry => entry.FormatVersion),
            Times = SegmentTimes.Of(ranges),
        };
    }

    /// <summary>The stored entries that are not deleted. A page that is partly deleted gets what the others leave of the sums.</summary>
    public static List<WalExtent> Live(WalPage page, IEnumerable<WalExtent> stored)
    {
        var entries = stored.SkipWhile(entry => entry.LastLsn < page.FirstLsn).ToList();
        if (entries is [WalPage first, .. var others] && first.FirstLsn < page.FirstLsn)
        {
            entries[0] = first with
            {
                FirstLsn = page.FirstLsn,
                LengthBytes = page.LengthBytes - others.Sum(entry => entry.LengthBytes),
                Blob = page.Blob with { Name = first.Blob.Name, Segments = page.Count - others.Sum(entry => entry.Count) },
                Times = first.Times! with
                {
                    FirstAppendMs = page.Times!.FirstAppendMs,
                    RecordBytes = page.Times.RecordBytes - others.Sum(entry => SegmentTimes.Whole(entry).Bytes),
                },
            };
        }

        return entries;
    }
}

/// <summary>The name of a page.</summary>
/// <param name="Revision">Only the manifest's change from this revision can list it.</param>
/// <param name="List">The list that it belongs to.</param>
/// <param name="Level">0 if it lists segments.</param>
/// <param name="FirstLsn">Its first LSN when it was written.</param>
/// <param name="LastLsn">Its last.</param>
/// <param name="Checksum">Keeps apart two writers that start from the same revision.</param>
internal sealed record PageName(long Revision, SegmentList List, int Level, long FirstLsn, long LastLsn, long Checksum)
{
    public static PageName Of(WalPage page) => TryParse("", page.BlobName(""))!;

    public static PageName? TryParse(string channel, string blob) =>
        BlobNames.Numbers(channel, blob, BlobNames.PageSuffix) is [var revision, var list, var level, var first, var last, var checksum]
            ? new PageName(revision, (SegmentList)list, (int)level, first, last, checksum)
            : null;

    public override string ToString() => string.Create(
        CultureInfo.InvariantCulture, $"{Revision:D10}-{(int)List}-{Level}-{FirstLsn}-{LastLsn}-{Checksum}{BlobNames.PageSuffix}");
}
