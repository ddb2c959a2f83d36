using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime.Text;

namespace Baton.Core.Pairs.Status;

/// <summary>What every report on a pair's protection says of the topics that its patterns leave out.</summary>
public static class UnmirroredTopics
{
    /// <summary>The warning; null if the patterns match every name, or there are none.</summary>
    /// <param name="patterns">The mirrored topics.</param>
    /// <param name="names">The primary's topics outside them. Only the primary knows those, so they may be missing.</param>
    public static string? Describe(TopicFilter? patterns, IReadOnlyCollection<string>? names = null) =>
        Describe(patterns, names, "Such a topic is lost with its cluster.");

    /// <summary>The same for a switchover, which loses no cluster.</summary>
    public static string? DescribeSwitchover(MirrorStatus ofPrimary) => Describe(
        ofPrimary.Topics,
        ofPrimary.Excluded,
        "Kafka clients lose such a topic until its cluster is the primary again, and from now on none is auto-created.");

    private static string? Describe(TopicFilter? patterns, IReadOnlyCollection<string>? names, string consequence)
    {
        if (patterns is null || (patterns.Exclude.Count == 0 && patterns.Include.Contains("*", StringComparer.Ordinal)))
        {
            return null;
        }

        var topics = names is { Count: > 0 } ? $"{InWords.Few(names)}, and any new topic" : "any topic";
        return $"Not mirrored: {topics} outside the patterns ({patterns}). {consequence}";
    }
}
