namespace Baton.Core.Cluster.Operations;

/// <summary>Who sent a command, and why.</summary>
/// <param name="By">
/// The verified principal. What the caller says of itself follows as <c>(client: …)</c>. Before 0.11.0 only that was stored.
/// </param>
/// <param name="Reason">Why, as the caller says.</param>
public sealed record OrderNote(string? By = null, string? Reason = null)
{
    /// <summary>The most characters of what a caller says of itself.</summary>
    public const int MaxBy = 200;

    /// <summary>The most characters of a reason.</summary>
    public const int MaxReason = 1_000;
}
