using System.Text.Json;
using System.Text.Json.Serialization;
using Baton.Core.Runtime.Json;

namespace Baton.Core.Cluster.Hooks;

/// <summary>What a hook says to a planned promotion.</summary>
/// <param name="Allow">It may go on.</param>
/// <param name="Reason">Why, or why not.</param>
public sealed record VetoAnswer([property: JsonRequired] bool Allow, string? Reason = null)
{
    private const int MostReason = 300;

    /// <summary>Reads a body; null where it says neither yes nor no.</summary>
    public static VetoAnswer? Read(ReadOnlySpan<byte> body)
    {
        try
        {
            return JsonSerializer.Deserialize<VetoAnswer>(body, BatonJson.Options) is { } answer
                ? answer with { Reason = answer.Reason is { Length: > MostReason } words ? $"{words[..MostReason]}…" : answer.Reason }
                : null;
        }
        catch (JsonException)
        {
            return null;
        }
    }
}
