using Baton.Core.Runtime.Text;

namespace Baton.Cli.Monitoring.Status;

/// <summary>What a promotion means for topics that are still importing.</summary>
internal static class ImportWarning
{
    /// <summary>The topics, the effect and what to run; null if there is no such topic.</summary>
    public static string? Of(IReadOnlyList<string>? topics) => topics is { Count: > 0 }
        ? $"Still importing: {InWords.Few(topics)}. A promotion ends an import for good, unlike a switchover. "
            + "The topic then stays read-only: run `baton import abort --include TOPIC` at the promoted cluster, and import it again."
        : null;
}
