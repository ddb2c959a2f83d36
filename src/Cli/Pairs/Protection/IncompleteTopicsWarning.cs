using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Status;
using Baton.Core.Runtime.Text;

namespace Baton.Cli.Pairs.Protection;

/// <summary>What <c>status</c>, <c>promote</c> and <c>drill</c> say of topics that a secondary's cut does not cover yet.</summary>
internal static class IncompleteTopicsWarning
{
    /// <param name="topics">All of them.</param>
    /// <param name="added">Those that were added by new patterns; null for none.</param>
    public static string Of(IReadOnlyList<string> topics, IReadOnlyList<string>? added)
    {
        var text = $"Incomplete topics: {InWords.Few(topics)}. They are still being copied, and a promotion loses the rest of them.";
        var holding = topics.Except(added ?? [], StringComparer.Ordinal).ToList();
        return holding.Count == 0
            ? $"{text} Until they have caught up, they count as not mirrored: no RPO covers them, and nothing waits for them."
            : $"{text} The cut of all topics may wait for {InWords.Few(holding)}.";
    }

    /// <summary>What an attach gives up of the topics that were being added at the promotion; null if nothing.</summary>
    /// <param name="status">That of the promoted cluster.</param>
    /// <param name="view">Its configuration.</param>
    /// <param name="secondary">The cluster that is to be attached.</param>
    /// <param name="topics">The topics that are to be mirrored.</param>
    public static string? BeforeFailback(MirrorStatus? status, ReplicateConfigurationView view, string secondary, TopicFilter topics)
    {
        var mirrored = view.Role == ClusterRole.Primary ? view.Configuration?.Topics : null;
        var lost = status?.Cut?.AddedTopics?.Where(name => topics.Matches(name) && mirrored?.Matches(name) != true).ToList();
        return lost is null or []
            ? null
            : $"The copy of {InWords.Few(lost)} was incomplete at the promotion. If {secondary} is the former primary, only it has the "
                + "rest, and this attach gives that up. To keep a topic whole there, read-only, leave it out with --exclude.";
    }
}
