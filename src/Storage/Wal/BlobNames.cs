using System.Globalization;

namespace Baton.Storage.Wal;

/// <summary>The blobs in a channel's folder are named by numbers and a suffix.</summary>
internal static class BlobNames
{
    public const string SegmentSuffix = ".seg";
    public const string SnapshotSuffix = ".snap";
    public const string CompactedSuffix = ".cmp";
    public const string PageSuffix = ".page";

    /// <summary>Null for a name of another form.</summary>
    public static long[]? Numbers(string channel, string name, string suffix)
    {
        if (!name.StartsWith(channel + "/", StringComparison.Ordinal) || !name.EndsWith(suffix, StringComparison.Ordinal))
        {
            return null;
        }

        var numbers = Array.ConvertAll(
            name[(channel.Length + 1)..^suffix.Length].Split('-'),
            part => long.TryParse(part, NumberStyles.None, CultureInfo.InvariantCulture, out var number) ? number : -1);
        return numbers.Contains(-1) ? null : numbers;
    }
}
