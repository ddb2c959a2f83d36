using System.Globalization;
using Baton.Core.Runtime.Json;

namespace Baton.Core.Metadata;

/// <summary>
/// How releases store an <see cref="OffsetState"/>. Earlier nodes stop at a new field, and at an LSN outside 0 to 2^53 − 1, so all else
/// is in the one text <see cref="GroupOffset.Note"/>. They return LSN 0 to clients as "no offset".
/// <code>
/// state                            LSN          note
/// deleted                          0            none
/// started at LSN n                 0            "\0start=" + n
/// lost                             0            "\0start=0"
/// committed, 0 to 2^53 − 2         offset + 1   metadata
/// committed, negative              0            metadata + "\0offset=" + offset
/// committed, higher                2^53 − 1     the same
/// ... with leader epoch n                       that text + "\0epoch=" + n
/// ... with epoch 0 and no text                  "", which Java's client and librdkafka commit; earlier nodes read it correctly
/// </code>
/// </summary>
internal static class OffsetCodec
{
    /// <summary>The start that stands for <see cref="OffsetKind.Lost"/>.</summary>
    public const long UnknownStart = 0;

    /// <summary>The metadata that marks <see cref="CommittedOffset.LogStart"/> in the stored form. Nobody is shown it.</summary>
    public const string LogStartText = "its first commit was lost in a promotion";

    /// <summary>Room for an offset and a leader epoch with their marks.</summary>
    public const int MarkLength = 48;

    private const int NoEpoch = -1;
    private const string StartMark = "\0start=";
    private const string OffsetMark = "\0offset=";
    private const string EpochMark = "\0epoch=";

    public static long LsnOf(long offset) => Math.Clamp(offset, -1, ExactNumbers.End - 2) + 1;

    public static OffsetKind KindOf(long lsn, string? note)
    {
        if (lsn != 0)
        {
            return OffsetKind.Committed;
        }

        return StartOf(note) switch
        {
            null when note is null => OffsetKind.Deleted,
            null => OffsetKind.Committed,
            UnknownStart => OffsetKind.Lost,
            _ => OffsetKind.Started,
        };
    }

    public static string StartNote(long lsn) => string.Create(CultureInfo.InvariantCulture, $"{StartMark}{lsn}");

    public static long? StartOf(string? note) =>
        note?.StartsWith(StartMark, StringComparison.Ordinal) == true
        && long.TryParse(note.AsSpan(StartMark.Length), NumberStyles.None, CultureInfo.InvariantCulture, out var lsn)
            ? lsn
            : null;

    public static CommittedOffset CommitOf(long lsn, string? note)
    {
        var (text, epoch) = SplitEpoch(note);
        var (metadata, marked) = SplitOffset(text);

        // A promotion may have moved the LSN, and kept the note.
        var offset = marked is { } exact && LsnOf(exact) == lsn ? exact : lsn - 1;
        return new(offset, metadata, epoch);
    }

    /// <summary>A mark is dropped where the metadata leaves no room for it.</summary>
    public static string? NoteOf(CommittedOffset commit)
    {
        var needsMark = commit.Offset < 0 || !CommittedOffset.FitsLsn(commit.Offset) || SplitOffset(commit.Metadata).Offset is not null;
        var hasRoom = (commit.Metadata?.Length ?? 0) <= MetadataLimits.MaxNoteLength - MarkLength;
        var text = needsMark && hasRoom
            ? string.Create(CultureInfo.InvariantCulture, $"{commit.Metadata}{OffsetMark}{commit.Offset}")
            : commit.Metadata;
        return WithEpoch(string.IsNullOrEmpty(text) ? null : text, Math.Max(commit.LeaderEpoch, NoEpoch));
    }

    public static int TextLength(string? note) => SplitEpoch(note).Text?.Length ?? 0;

    private static string? WithEpoch(string? text, int epoch)
    {
        if (epoch == NoEpoch && SplitEpoch(text).Text == text)
        {
            return text;
        }

        var marked = text is null && epoch == 0 ? "" : string.Create(CultureInfo.InvariantCulture, $"{text}{EpochMark}{epoch}");
        return marked.Length <= MetadataLimits.MaxNoteLength ? marked : text;
    }

    private static (string? Text, int Epoch) SplitEpoch(string? note)
    {
        if (note?.LastIndexOf(EpochMark, StringComparison.Ordinal) is >= 0 and var at
            && int.TryParse(note.AsSpan(at + EpochMark.Length), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var epoch))
        {
            return (note[..at], epoch);
        }

        return (note, note?.Length == 0 ? 0 : NoEpoch);
    }

    private static (string? Text, long? Offset) SplitOffset(string? text)
    {
        if (text?.LastIndexOf(OffsetMark, StringComparison.Ordinal) is >= 0 and var at
            && long.TryParse(text.AsSpan(at + OffsetMark.Length), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var n))
        {
            return (text[..at], n);
        }

        return (text, null);
    }
}
