using System.Text.Json.Serialization;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Core.Runtime.Text;

namespace Baton.Core.Pairs.Protection;

/// <summary><c>POST /api/mirror/sync-topics</c>: changes the <see cref="SyncTopics"/>. A retry changes nothing more.</summary>
/// <param name="Patterns">Topic names or patterns.</param>
/// <param name="IsChosen">True adds them. False removes the stored patterns that they match.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record SyncTopicsChange(IReadOnlyList<string> Patterns, bool IsChosen) : IRequestBody
{
    /// <summary>Null if it is well formed.</summary>
    public ApiError? Check() => new TopicFilter(Patterns, []).Check();

    /// <summary>Null if it can be applied to <paramref name="state"/>, which has a mirror state.</summary>
    public ApiError? Check(MetadataState state)
    {
        ArgumentNullException.ThrowIfNull(state);
        var mirror = state.Mirror!;
        var next = ApplyTo(mirror.SyncTopics);
        if (!IsChosen)
        {
            var stored = mirror.SyncTopics?.Patterns ?? [];
            var covered = Patterns.FirstOrDefault(p => next?.Matches(p) == true && !stored.Contains(p, StringComparer.Ordinal));
            if (covered is null)
            {
                return null;
            }

            var wider = next!.Patterns.First(p => TopicFilter.MatchesAny([p], covered));
            return ApiError.Conflict($"{covered} has RPO 0 by the pattern '{wider}'. Run `baton rpo off --topic '{wider}'`.");
        }

        if (next!.Patterns.Count > TopicFilter.MaxPatterns)
        {
            return ApiError.InvalidArgument($"At most {TopicFilter.MaxPatterns} names and patterns can have RPO 0. Use wider patterns.");
        }

        var existing = state.Topics.Values.Select(t => t.KafkaName).Where(n => TopicFilter.MatchesAny(Patterns, n));
        var named = existing.Union(Patterns.Where(p => KafkaNames.IsValid(p)), StringComparer.Ordinal);
        return named.Where(name => !mirror.Topics.Matches(name)).ToList() is { Count: > 0 } excluded
            ? ApiError.Conflict(
                $"RPO 0 needs mirroring, and the mirrored topics ({mirror.Topics}) leave out {InWords.Few(excluded)}. "
                + "Run `baton attach` with a wider --include first.")
            : null;
    }

    /// <summary>The choice after this change; null if no pattern is left.</summary>
    public SyncTopics? ApplyTo(SyncTopics? current)
    {
        current ??= new SyncTopics([]);
        string[] patterns = IsChosen
            ? [.. current.Patterns.Union(Patterns, StringComparer.Ordinal)]
            : [.. current.Patterns.Where(p => !TopicFilter.MatchesAny(Patterns, p))];
        return patterns.Length == 0
            ? null
            : current with { Patterns = patterns, Confirmed = [.. current.Confirmed.Intersect(patterns, StringComparer.Ordinal)] };
    }
}

/// <summary>The response to a <see cref="SyncTopicsChange"/>.</summary>
/// <param name="Patterns">All that are chosen now.</param>
/// <param name="Unaware">The secondaries that have not confirmed the change.</param>
public sealed record SyncTopicsChanged(IReadOnlyList<string> Patterns, IReadOnlyList<string> Unaware);
