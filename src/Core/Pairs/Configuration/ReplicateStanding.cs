using System.Text.Json.Serialization;
using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion;

namespace Baton.Core.Pairs.Configuration;

/// <summary>What nodes must know about the replicate configuration beyond each channel's own log.</summary>
/// <param name="Version">Version of the configuration. When it increases, the CDC tasks may have changed.</param>
/// <param name="Replicates">Several clusters are configured, so a channel accepts no writes until a configuration names it.</param>
/// <param name="Superseded">Another cluster was promoted in this one's place.</param>
public sealed record ReplicateStanding(long Version, bool Replicates, Supersession? Superseded = null)
{
    /// <summary>Another cluster was promoted in this one's place. A pair that mirrors no topics has this too.</summary>
    public Supersession? Superseded { get; init => (field, Role) = (value, Mirror?.ToRole(value)); } = Superseded;

    /// <summary>The stored form of <see cref="Role"/>.</summary>
    public StoredRole? Mirror { get; init => (field, Role) = (value, value?.ToRole(Superseded)); }

    /// <summary>The role of its topics; null if they were never mirrored. Every produce reads it, so it is computed once.</summary>
    [JsonIgnore]
    public PairRole? Role { get; private init; }

    /// <summary>
    /// The cluster belongs to a pair, is not attached, and has no copy of mirrored topics: it is new or rebuilt, or was the secondary of
    /// channels only. It takes no writes and serves no Kafka clients until its next configuration.
    /// </summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool AwaitsAttach { get; init; }

    /// <summary>The row after <paramref name="happened"/>.</summary>
    /// <exception cref="Runtime.Errors.ApiException">See <see cref="PairTransitions.Apply"/>.</exception>
    public ReplicateStanding After(PairEvent happened)
    {
        // A supersession keeps the version, by which repeated requests are recognised. Nodes compare the whole row.
        var version = happened is PairEvent.Superseded ? Version : Version + 1;
        var role = PairTransitions.Apply(Role, happened, version);
        var superseded = (role, happened) switch
        {
            (PairRole.Replaced replaced, _) => replaced.Notice,
            (_, PairEvent.Superseded told) => Superseded ?? told.Notice,
            (_, PairEvent.Configured) => null,
            _ => Superseded,
        };
        var replicates = happened is PairEvent.Configured ? happened is not (PairEvent.Detached or PairEvent.Forced) : Replicates;
        return new ReplicateStanding(version, replicates, superseded)
        {
            Mirror = role is null ? null : StoredRole.Of(role),
            AwaitsAttach = happened switch
            {
                PairEvent.Detached { IsDropped: true } => role is not PairRole.ReadOnlyCopy,
                PairEvent.Configured => false,
                _ => AwaitsAttach,
            },
        };
    }

    /// <summary>See <see cref="StoredRole.Redacted"/>.</summary>
    public ReplicateStanding Redacted() => this with { Mirror = Mirror?.Redacted() };

    /// <summary>Whether both say the same.</summary>
    public bool Equals(ReplicateStanding? other) => other is not null
        && (Version, Replicates, Superseded, Mirror) == (other.Version, other.Replicates, other.Superseded, other.Mirror)
        && AwaitsAttach == other.AwaitsAttach;

    /// <inheritdoc/>
    public override int GetHashCode() => HashCode.Combine(Version, Superseded, Mirror);
}
