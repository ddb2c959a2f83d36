namespace Baton.Core.Promotion.Witness;

/// <summary>
/// The content of the witness blob. Control planes change it by ETag, so of two competing writes one fails. The competition that matters
/// is between <see cref="Unlisted"/>, which lets the primary acknowledge alone, and <see cref="ClaimedBy"/>, which promotes the secondary.
/// </summary>
/// <param name="Pair">See <see cref="WitnessConfiguration.PairOf"/>.</param>
/// <param name="Epoch">Rises with every change of the primary.</param>
/// <param name="Primary">The only cluster that may change <see cref="InSync"/>.</param>
/// <param name="Version">The primary's configuration version at that change. No secondary can be listed under it or an older one.</param>
public sealed record WitnessRecord(string Pair, long Epoch, string Primary, long Version)
{
    /// <summary>The secondaries that have every acknowledged write, and may therefore promote themselves.</summary>
    public IReadOnlyList<string> InSync { get; init; } = [];

    /// <summary>The secondary of a switchover. It may take the witness once its configuration makes it the primary.</summary>
    public string? Successor { get; init; }

    /// <summary>The cluster that the primary replaced while it was listed. That cluster has acknowledged nothing alone.</summary>
    public string? FormerPrimary { get; init; }

    /// <summary>The end of the primary's <c>baton pause</c>, which a secondary cannot read from a primary that is down.</summary>
    public DateTimeOffset? PausedUntil { get; init; }

    /// <summary>Whether no secondary is listed, and none can be while the primary's configuration has <paramref name="version"/>.</summary>
    public bool IsFencedAt(long version) => InSync.Count == 0 && Version >= version;

    /// <summary>The primary removes its secondary, and cancels any listing that is in flight.</summary>
    public WitnessRecord Unlisted(long version) => this with { InSync = [], Successor = null, Version = version };

    /// <summary>The primary lists a secondary that it has proven to be in sync under <paramref name="version"/>.</summary>
    public WitnessRecord Listed(string secondary, long version) =>
        this with { InSync = [secondary], Successor = null, FormerPrimary = null, Version = version };

    /// <summary>The primary names its successor. A listed secondary stays listed, in case the primary dies in the switchover.</summary>
    public WitnessRecord HandedOver(string successor, long version) =>
        this with { Successor = successor, FormerPrimary = null, Version = version };

    /// <summary>The next epoch, without a listed secondary: for a successor, a new witness, and an operator's override.</summary>
    public WitnessRecord TakenBy(string clusterId, long version) => new(Pair, Epoch + 1, clusterId, version);

    /// <summary>Whether <paramref name="secondary"/> has won the witness from <paramref name="primary"/>.</summary>
    public bool IsClaimedBy(string secondary, string primary) => (Primary, FormerPrimary) == (secondary, primary);

    /// <summary>The record that promotes <paramref name="secondary"/>; this one if it does so already; null if it is not listed.</summary>
    public WitnessRecord? ClaimedBy(string secondary, string primary, long version) =>
        IsClaimedBy(secondary, primary) ? this
        : Primary == primary && InSync.Contains(secondary, StringComparer.Ordinal)
            ? TakenBy(secondary, version) with { FormerPrimary = primary }
        : null;
}
