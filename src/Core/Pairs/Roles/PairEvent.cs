using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Protection;
using Baton.Core.Promotion;
using Baton.Core.Promotion.Witness;

namespace Baton.Core.Pairs.Roles;

/// <summary>What has happened to a cluster's <see cref="PairRole"/>. Each event is one conditional write of its row.</summary>
public closed record PairEvent
{
    /// <summary>What a configuration that is not forced means for <paramref name="clusterId"/>.</summary>
    /// <param name="configuration">The configuration.</param>
    /// <param name="clusterId">The cluster.</param>
    /// <param name="broadcastId">Its broadcast.</param>
    /// <param name="isFailback">See <see cref="MadeSource.IsFailback"/>.</param>
    public static Configured Of(ReplicateConfiguration configuration, string clusterId, long broadcastId = 0, bool isFailback = false)
    {
        ArgumentNullException.ThrowIfNull(configuration);
        if (!ReplicateAdmission.Replicates(configuration, clusterId))
        {
            return new Detached(configuration.Topics, broadcastId, IsDropped: configuration.Find(clusterId) is null);
        }

        var source = ReplicateRoles.SourceOf(configuration, clusterId);
        if (configuration.Topics is not { } topics)
        {
            return new ChannelsPaired(source);
        }

        var others = configuration.Clusters!.Where(c => c!.ClusterId != clusterId);
        var terms = new PairTerms(
            topics,
            [.. others.Select(c => new MirrorPeer(c!.ClusterId!, c.Uri!, c.Token, c.Kafka) { Since = configuration.SinceOf(c.ClusterId) })],
            configuration.MaxLagMs,
            WitnessStanding.Of(configuration));
        return source is null ? new MadeSource(terms, broadcastId, isFailback) : new Attached(source, terms);
    }

    /// <summary>Another configuration is in force.</summary>
    public closed record Configured : PairEvent;

    /// <summary>The configuration makes the cluster a secondary of <paramref name="Source"/>.</summary>
    public sealed record Attached(string Source, PairTerms Terms) : Configured;

    /// <summary>The configuration makes the cluster the source of all others.</summary>
    /// <param name="Terms">The configuration.</param>
    /// <param name="BroadcastId">Its broadcast.</param>
    /// <param name="IsFailback">A primary that was replaced has sent it, and has handed nothing over.</param>
    public sealed record MadeSource(PairTerms Terms, long BroadcastId, bool IsFailback) : Configured;

    /// <summary>The configuration has no other cluster, or not this one.</summary>
    /// <param name="Topics">Its topics, if it names any.</param>
    /// <param name="BroadcastId">Its broadcast.</param>
    /// <param name="IsDropped">The configuration is that of its primary, which goes on without it.</param>
    public sealed record Detached(TopicFilter? Topics, long BroadcastId, bool IsDropped) : Configured;

    /// <summary>The configuration replicates only its <c>pchannels</c>, and mirrors no topics.</summary>
    /// <param name="Source">The cluster that this one replicates from, if any.</param>
    public sealed record ChannelsPaired(string? Source) : Configured;

    /// <summary>A forced promotion has stored its configuration.</summary>
    /// <param name="Topics">Its topics, if it names any.</param>
    /// <param name="BroadcastId">Its broadcast.</param>
    /// <param name="Mode">The mode that the operator chose; null for the best that is possible.</param>
    /// <param name="WonBy">Its operation, if that has claimed the witness.</param>
    /// <param name="SkippedWitness">Its override could not write the witness.</param>
    public sealed record Forced(TopicFilter? Topics, long BroadcastId, PromotionMode? Mode, string? WonBy, bool SkippedWitness)
        : Configured
    {
        /// <summary>An epoch that the other cluster may have reached, as the operator says; else 0.</summary>
        public long AboveEpoch { get; init; }

        /// <summary>See <see cref="RoleOrigin.Promotion.Author"/>.</summary>
        public string? Author { get; init; }
    }

    /// <summary>Another cluster says that it was promoted in this one's place.</summary>
    /// <param name="Notice">What it says.</param>
    /// <param name="Epoch">Its epoch; 0 from a replication task, which does not know it.</param>
    public sealed record Superseded(Supersession Notice, long Epoch = 0) : PairEvent;

    /// <summary>A switchover has paused the writes.</summary>
    public sealed record WritesPaused(string Successor, string OperationId) : PairEvent;

    /// <summary>That switchover was called off.</summary>
    public sealed record WritesResumed(string OperationId) : PairEvent;

    /// <summary>A primary has reached another phase of its witness, by <see cref="WitnessRules"/>.</summary>
    public sealed record PhaseEntered(WitnessPhase Phase) : PairEvent;

    /// <summary>An operation has unlisted the secondary to change the configuration.</summary>
    /// <param name="OperationId">The operation. The secondary stays unlisted while it runs.</param>
    /// <param name="KeepsWitness">The next configuration has the same witness.</param>
    public sealed record WitnessReleased(string OperationId, bool KeepsWitness) : PairEvent;

    /// <summary>A cluster that was promoted by the override has written the witness since.</summary>
    public sealed record WitnessTaken : PairEvent;

    /// <summary>A primary ends RPO 0 before it drops its secondaries.</summary>
    public sealed record RpoWithdrawn : PairEvent;

    /// <summary>An operator replaces <see cref="RoleBasis.Suspended"/>, to restore it or to drop some of it.</summary>
    public sealed record SuspensionChanged(SuspendedProtection Wanted) : PairEvent;

    /// <summary>An operator lets the cluster discard what its next source lacks.</summary>
    public sealed record DiscardAllowed : PairEvent;
}

/// <summary>What a configuration that mirrors topics says to one of its clusters.</summary>
/// <param name="Topics">The topics.</param>
/// <param name="Peers">The other clusters.</param>
/// <param name="MaxLagMs">See <see cref="ReplicateConfiguration.MaxLagMs"/>.</param>
/// <param name="Witness">The witness, in its first phase; null without one.</param>
public sealed record PairTerms(TopicFilter Topics, IReadOnlyList<MirrorPeer> Peers, long? MaxLagMs, WitnessStanding? Witness);
