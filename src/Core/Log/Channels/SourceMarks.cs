using System.Diagnostics.CodeAnalysis;
using System.Text.Json;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Runtime.Json;

namespace Baton.Core.Log.Channels;

/// <summary>
/// The payload of replicated time ticks: JSON of a <see cref="SourceMark"/>. A time tick without payload says nothing to a target.
/// </summary>
public static class SourceMarks
{
    /// <summary>The payload.</summary>
    public static byte[] Encode(SourceMark mark) => JsonSerializer.SerializeToUtf8Bytes(mark, BatonJson.Options);

    /// <summary>Reads it; false where there is none, or it is something else.</summary>
    public static bool TryDecode(ReadOnlySpan<byte> payload, [NotNullWhen(true)] out SourceMark? mark)
    {
        try
        {
            mark = payload.IsEmpty ? null : JsonSerializer.Deserialize<SourceMark>(payload, BatonJson.Options);
        }
        catch (JsonException)
        {
            mark = null;
        }

        return mark is { Missing: null or { FirstLsn: >= 1 } } && !(mark.Missing?.LastLsn < mark.Missing?.FirstLsn)
            && mark.Taken?.Any(t => t is null) != true;
    }
}
