using System.Globalization;

namespace Baton.Core.Metadata;

/// <summary>
/// What a consumer commits beside an offset. Both parts are stored in the one text <see cref="GroupOffset.Note"/>, because nodes of earlier
/// versions stop at a command or a snapshot with a new field.
/// <code>
/// text     leader epoch   stored
/// none     none           null
/// none     0              ""                       what Java's client and librdkafka commit; earlier nodes read it correctly
/// any      none           text
/// any      n              text + "\0epoch=" + n
/// </code>
/// </summary>
/// <param name="Text">The consumer's free text, which Kafka calls metadata.</param>
/// <param name="LeaderEpoch">Kafka's leader epoch of the last record that was consumed; negative for none.</param>
public readonly record struct OffsetNote(string? Text, int LeaderEpoch)
{
    private const int NoEpoch = -1;
    private const string Mark = "\0epoch=";

    /// <summary>The parts of a stored note.</summary>
    public static OffsetNote Decode(string? note) =>
        note?.LastIndexOf(Mark, StringComparison.Ordinal) is >= 0 and var at
        && int.TryParse(note.AsSpan(at + Mark.Length), NumberStyles.AllowLeadingSign, CultureInfo.InvariantCulture, out var epoch)
            ? new OffsetNote(note[..at], epoch)
            : new OffsetNote(note, note?.Length == 0 ? 0 : NoEpoch);

    /// <summary>The note to store. The epoch is dropped where the text leaves no room for it.</summary>
    public string? Encode()
    {
        var (text, epoch) = (string.IsNullOrEmpty(Text) ? null : Text, Math.Max(LeaderEpoch, NoEpoch));
        if (epoch == NoEpoch && Decode(text).Text == text)
        {
            return text;
        }

        var marked = text is null && epoch == 0 ? "" : string.Create(CultureInfo.InvariantCulture, $"{text}{Mark}{epoch}");
        return marked.Length <= MetadataLimits.MaxNoteLength ? marked : text;
    }
}
