using Baton.Core.Api;

namespace Baton.Cli.Mirror;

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
            : $"{text} The cut of all topics waits for {InWords.Few(holding)}.";
    }
}
