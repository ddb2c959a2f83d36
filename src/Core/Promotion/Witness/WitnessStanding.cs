using System.Text.Json.Serialization;
using Baton.Core.Pairs.Configuration;

namespace Baton.Core.Promotion.Witness;

/// <summary>What a primary knows of its entry in the witness. <see cref="WitnessRules"/> has the transitions.</summary>
public enum WitnessPhase
{
    /// <summary>The secondary is not listed, and the configuration's lag limit applies. Secondaries stay in this phase.</summary>
    Unlisted,

    /// <summary>Writes wait for the secondary, which may be listed at any moment.</summary>
    Joining,

    /// <summary>Writes wait for the secondary, which is listed.</summary>
    Protected,

    /// <summary>The secondary is not listed, and writes do not wait for it although the configuration has RPO 0.</summary>
    Alone,

    /// <summary>The secondary has promoted itself, and has every acknowledged write. This cluster becomes its secondary.</summary>
    Replaced,

    /// <summary>An operator's override has made the other cluster the primary. This one may have writes of its own, and waits.</summary>
    Diverged,
}

/// <summary>The witness in a cluster's <see cref="Pairs.Roles.PairRole"/>. Only the control plane changes it.</summary>
/// <param name="Uri">See <see cref="WitnessConfiguration.Uri"/>.</param>
/// <param name="Token">See <see cref="WitnessConfiguration.Token"/>.</param>
/// <param name="DelayMs">See <see cref="WitnessConfiguration.DelayMs"/>.</param>
/// <param name="Pair">See <see cref="WitnessConfiguration.PairOf"/>.</param>
public sealed record WitnessStanding(string Uri, string? Token, long DelayMs, string Pair)
{
    /// <summary>The phase.</summary>
    public WitnessPhase Phase { get; init; }

    /// <summary>
    /// Both clusters have this witness in their configuration. Until then the primary cannot go on alone: an operator could promote the
    /// secondary without it.
    /// </summary>
    public bool IsShared { get; init; }

    /// <summary>The operation that has unlisted the secondary to change the configuration. It stays unlisted while that runs.</summary>
    public string? HeldBy { get; init; }

    /// <summary>The promotion that has won the witness, until the former primary is in the configuration again.</summary>
    public string? PromotionId { get; init; }

    /// <summary>Whether the witness must be written before this primary stops waiting for its secondary.</summary>
    [JsonIgnore]
    public bool MayBeListed => Phase is WitnessPhase.Joining or WitnessPhase.Protected;

    /// <summary>Whether the witness has named the other cluster as the primary.</summary>
    [JsonIgnore]
    public bool HasLost => Phase is WitnessPhase.Replaced or WitnessPhase.Diverged;

    /// <summary>The standing of a pair that has just been given the witness of <paramref name="configuration"/>, if it has one.</summary>
    public static WitnessStanding? Of(ReplicateConfiguration? configuration) => configuration?.Witness is { Uri: { } uri } witness
        ? new(uri, witness.Token, witness.DelayMs ?? WitnessConfiguration.DefaultDelayMs, WitnessConfiguration.PairOf(configuration))
        : null;

    /// <summary>This witness of a primary's next configuration, in the phase that the primary has reached with it.</summary>
    /// <param name="present">The primary's witness so far.</param>
    /// <param name="maxLagMs">The lag limit of the next configuration.</param>
    internal WitnessStanding Continuing(WitnessStanding? present, long? maxLagMs)
    {
        if (present?.Uri != Uri)
        {
            return this;
        }

        var endsAlone = present.Phase == WitnessPhase.Alone && maxLagMs != 0;
        return this with { Phase = endsAlone ? WitnessPhase.Unlisted : present.Phase, IsShared = present.IsShared };
    }
}
