using System.Globalization;

namespace Baton.TestLibrary;

/// <summary>How a manifest lists its sealed segments.</summary>
internal enum ManifestLayout
{
    /// <summary>All but the last are in pages.</summary>
    Paged,

    /// <summary>All are in the row, and the state has the whole time index, as 0.6.0 wrote them.</summary>
    Flat,

    /// <summary>The same with as many as fit the row. The older ones have expired.</summary>
    FullRow,
}

/// <summary>A partition's past: messages of one size, at least a millisecond apart, each in a batch of its own.</summary>
/// <param name="Messages">How many.</param>
/// <param name="Age">The time over which they are evenly spread.</param>
internal sealed record LogHistory(long Messages, TimeSpan Age)
{
    public const int Keys = 10;
    public const int TextBytes = 20;

    private const int LargeMessageBytes = 64 * 1024;
    private const int FullSegmentMessages = 4_096;

    /// <summary>112 MiB: nearly the most that stays in the row and the state once it is sealed.</summary>
    private const int UnpagedMessages = 1_792;

    public static TimeSpan Week { get; } = TimeSpan.FromDays(7);

    public static TimeSpan ThreeYears { get; } = TimeSpan.FromDays(3 * 365);

    public int MessageBytes { get; init; } = LargeMessageBytes;

    public int SegmentMessages { get; init; } = FullSegmentMessages;

    public ManifestLayout Layout { get; init; }

    public long Segments => (Messages + SegmentMessages - 1) / SegmentMessages;

    /// <summary>So many bytes in whole segments of 256 MiB, and a last segment.</summary>
    public static LogHistory OfSize(long bytes, TimeSpan age, int lastSegmentMessages = UnpagedMessages) =>
        new((bytes / LargeMessageBytes / FullSegmentMessages * FullSegmentMessages) + lastSegmentMessages, age);

    /// <summary>Segments of two short messages, so that all can be stored and read.</summary>
    public static LogHistory OfTinySegments(int segments, TimeSpan age) =>
        new(2 * segments, age) { MessageBytes = TextBytes, SegmentMessages = 2 };

    public static string KeyOf(long lsn) => (lsn % Keys).ToString(CultureInfo.InvariantCulture);

    /// <summary>What a message's value begins with. Zero bytes follow.</summary>
    public static string TextOf(long lsn) => lsn.ToString("D20", CultureInfo.InvariantCulture);
}
