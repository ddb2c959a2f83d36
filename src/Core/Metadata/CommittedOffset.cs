using System.Globalization;
using Baton.Core.Api;

namespace Baton.Core.Metadata;

/// <summary>
/// What a Kafka client commits for a partition. It reads back as given, whatever the offset. The metadata has an LSN from 0 to 2^53 − 1,
/// and earlier versions stop at anything else, so an offset outside that range is stored in the note.
/// <code>
/// offset             LSN          text of the note
/// 0 to 2^53 − 2      offset + 1   metadata
/// negative           0            metadata + "\0offset=" + offset     earlier nodes read −1
/// higher             2^53 − 1     the same
/// deleted            0            none
/// </code>
/// </summary>
/// <param name="Offset">Kafka's offset. kafkajs commits −2 for "earliest" and −1 for "latest".</param>
/// <param name="Metadata">The consumer's free text.</param>
/// <param name="LeaderEpoch">See <see cref="OffsetNote"/>.</param>
public readonly record struct CommittedOffset(long Offset, string? Metadata, int LeaderEpoch)
{
    private const string Mark = "\0offset=";

    /// <summary>Room for an offset and a leader epoch with their marks.</summary>
    private const int MarkLength = 48;

    /// <summary>What a partition without a committed offset reads as.</summary>
    public static CommittedOffset None { get; } = new(-1, null, -1);

    /// <summary>The LSN to store.</summary>
    public long Lsn => LsnOf(Offset);

    /// <summary>Whether the LSN alone tells the offset.</summary>
    public static bool FitsLsn(long offset) => LsnOf(offset) - 1 == offset;

    /// <summary>The most characters of metadata that can be stored with an offset.</summary>
    public static int MaxMetadataLength(long offset) => MetadataLimits.MaxNoteLength - (FitsLsn(offset) ? 0 : MarkLength);

    /// <summary>What was committed; null if nothing was, or if it was deleted.</summary>
    public static CommittedOffset? Of(GroupOffset? stored)
    {
        if (stored is null or { Offset: 0, Note: null } || StartPosition.Of(stored) is not null)
        {
            return null;
        }

        var note = OffsetNote.Decode(stored.Note);
        var (text, marked) = Split(note.Text);

        // A promotion may have moved the LSN, and kept the note.
        return new(marked is { } offset && LsnOf(offset) == stored.Offset ? offset : stored.Offset - 1, text, note.LeaderEpoch);
    }

    /// <summary>The note to store.</summary>
    public string? EncodeNote()
    {
        var needsMark = Lsn == 0 || !FitsLsn(Offset) || Split(Metadata).Offset is not null;
        var hasRoom = (Metadata?.Length ?? 0) <= MetadataLimits.MaxNoteLength - MarkLength;
        var text = needsMark && hasRoom ? string.Create(CultureInfo.InvariantCulture, $"{Metadata}{Mark}{Offset}") : Metadata;
        return new OffsetNote(text, LeaderEpoch).Encode();
    }

    private static long LsnOf(long offset) => Math.Clamp(offset, -1, ExactNumbers.End - 2) + 1;

    private static (string? Text, long? Offset) Split(string? text)
    {
        if (text?.LastIndexOf(Mark, StringComparison.Ordinal) is >= 0 and var at
            && long.TryParse(text.AsSpan(at + Mark.Length), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var offset))
        {
            return (text[..at], offset);
        }

        return (text, null);
    }
}
