using Baton.Core.Api;
using Baton.Core.Metadata;
using Baton.Core.Mirror;
using Baton.Core.Replication;
using Baton.Core.Transactions;
using Baton.Core.Witness;
using Baton.Node.Channels;
using Baton.Node.Cluster;
using Baton.Node.Leadership;
using Baton.Node.Metadata;
using Baton.Node.Replication;
using Baton.Node.Settings;
using Baton.Storage.Wal;
using Microsoft.Extensions.Options;

namespace Baton.Node.Mirror;

/// <summary>What a channel is to mirroring.</summary>
internal enum ChannelKind
{
    /// <summary>It has no topic, or no topics are mirrored: the configuration in its own log gives its role.</summary>
    Plain,

    /// <summary>A partition of a topic that the filter leaves out. It takes writes on every cluster.</summary>
    Excluded,

    /// <summary>A partition of a mirrored topic.</summary>
    Mirrored,

    /// <summary>A partition of a retired topic.</summary>
    Retired,

    /// <summary>It may be a partition, but this node's metadata or configuration is not up to date.</summary>
    Unknown,
}

/// <summary>A channel by one state of the metadata.</summary>
/// <param name="Kind">What it is.</param>
/// <param name="State">The mirror state.</param>
/// <param name="Topic">Its topic, where it is mirrored.</param>
/// <param name="Partition">Its number there.</param>
internal readonly record struct ChannelPlace(ChannelKind Kind, MirrorState? State = null, TopicState? Topic = null, int Partition = 0)
{
    /// <summary>The epoch of its next record.</summary>
    public long Epoch => Topic is null ? 0 : MirrorAccess.EpochOf(Topic, State);
}

/// <summary>The role of the cluster's topics as this node knows it: from its heartbeats, its metadata, and its secondaries.</summary>
internal sealed class MirrorRole(
    HeardStanding heard,
    MetadataCopy copy,
    ICluster cluster,
    EarlyBeat early,
    WalStore store,
    IOptions<ClusterSettings> settings,
    TimeProvider time)
{
    private static readonly TimeSpan HearWithin = TimeSpan.FromSeconds(2);

    private readonly TaskCompletionSource _checked = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private volatile Promoted? _promoted;
    private long _checkExpiresTicks = long.MaxValue;

    /// <summary>This cluster.</summary>
    public string ClusterId => settings.Value.Id;

    /// <summary>Whether every node knows Kafka's consumer protocol. The join tells it before the cluster state is first read.</summary>
    public bool ServesConsumerProtocol => heard.ServesConsumerProtocol || cluster.Known?.ServesConsumerProtocol == true;

    /// <summary>The configuration as last heard.</summary>
    public ReplicateStanding? Standing => heard.Now;

    /// <summary>Completes when another configuration is heard. Take it before reading <see cref="Standing"/>.</summary>
    public Task Changed => heard.Changed;

    /// <summary>The role of the topics; null where none are mirrored.</summary>
    public MirrorStanding? Mirror => heard.Now?.Mirror is { Topics: not null } mirror ? mirror : null;

    /// <summary>Whether the topics and groups here are copies, or were until a moment ago.</summary>
    public bool IsCopy => Mirror is { } mirror && (mirror.Source is not null || copy.State.Mirror?.IsCopy == true);

    /// <summary>The state of RPO 0 in this node's metadata.</summary>
    public SyncState? Sync => copy.State.Mirror?.Sync;

    /// <summary>Whether acknowledgements and reads wait for the secondaries.</summary>
    public bool IsSynchronous => Mirror is { Secondaries.Count: > 0 } mirror && (mirror.MaxLagMs == 0 || Sync is { Waits: true });

    /// <summary>This node's metadata.</summary>
    public MetadataState Metadata => copy.State;

    /// <summary>Completes when <see cref="Metadata"/> changes. Take it first.</summary>
    public Task MetadataMoved => copy.Moved;

    /// <summary>Moves when a partition led here has something new for the secondaries.</summary>
    public DurableProgress News { get; } = new();

    /// <summary>Whether <see cref="PromotionWatch"/> has checked since this node started or resumed.</summary>
    public bool IsChecked => _checked.Task.IsCompleted && time.GetElapsedTime(0).Ticks < Volatile.Read(ref _checkExpiresTicks);

    /// <summary>What <paramref name="channel"/> is.</summary>
    public ChannelPlace PlaceOf(string channel)
    {
        var (hasJoined, mirror, state) = (heard.HasJoined, Mirror, copy.State);
        if ((hasJoined && mirror is null && !IsBehind(state)) || !PartitionChannels.MayBePartition(channel)
            || cluster.Known?.Channels.GetValueOrDefault(channel) is { TopicId: null })
        {
            return new ChannelPlace(ChannelKind.Plain);
        }

        if (mirror is not null && state.FindPartition(channel) is var (topic, partition))
        {
            return mirror.Topics!.Matches(topic)
                ? new ChannelPlace(ChannelKind.Mirrored, state.Mirror, topic, partition)
                : new ChannelPlace(state.Mirror?.Topics.Matches(topic) == true ? ChannelKind.Unknown : ChannelKind.Excluded);
        }

        return new ChannelPlace(state.FindRetired(channel) is null ? ChannelKind.Unknown : ChannelKind.Retired);
    }

    /// <summary>Whether readers may have to stop before the durable end of a channel: see <see cref="VisibleLog"/>.</summary>
    public bool LimitsReads(string channel, Isolation isolation) =>
        (IsSynchronous || (isolation == Isolation.Committed && copy.State is { Mirror.IsCopy: true, Cut: not null })
            || copy.State.IsCutting())
        && PlaceOf(channel).Kind is ChannelKind.Mirrored or ChannelKind.Unknown;

    /// <summary>Null where clients may change what is mirrored.</summary>
    public ApiError? CheckWrite(MirrorState? state)
    {
        if (heard.Now is not { } standing)
        {
            return MirrorAccess.Changing;
        }

        var refusal = MirrorAccess.CheckWrite(standing, state)
            ?? (PromotedUnder(standing) is { } promoted ? MirrorAccess.ToPrimary(promoted, "was promoted in place of this one") : null)
            ?? (IsChecked ? null : MirrorAccess.Changing);
        if (refusal is not null && standing.Superseded is null)
        {
            // A client that was sent here may know of a switchover before this node does.
            early.AskSoon();
        }

        return refusal;
    }

    /// <summary>
    /// Null where clients may write to the channel at <paramref name="place"/>, whose log is in <paramref name="logEpoch"/>.
    /// </summary>
    public ApiError? CheckWrite(string channel, ChannelPlace place, long logEpoch) => place.Kind switch
    {
        ChannelKind.Mirrored => CheckWrite(place.State) ?? (logEpoch > place.Epoch ? MirrorAccess.Changing : null),
        ChannelKind.Retired => Retired(channel),
        ChannelKind.Unknown => MirrorAccess.Changing,
        _ => null,
    };

    /// <summary>Null where clients may write these commands to the metadata <paramref name="head"/>.</summary>
    public ApiError? CheckCommands(IReadOnlyList<MetadataCommand> commands, MetadataState head) =>
        Mirror is { Topics: { } topics } && commands.Any(c => MirrorAccess.ChangesMirrored(c, head, topics))
            ? CheckWrite(head.Mirror)
            : MayStillMirror(head) && commands.Any(c => MirrorAccess.ChangesMirrored(c, head, head.Mirror!.Topics))
                ? MirrorAccess.Changing
                : null;

    /// <summary>Null unless this cluster is superseded. Its users and ACLs are then out of date, and cannot be changed.</summary>
    public ApiError? CheckUsers() =>
        heard.Now is { Mirror.Topics: not null } standing && SupersededBy(standing, copy.State.Mirror) is { } promoted
            ? MirrorAccess.ToPrimary(promoted, "was promoted in place of this one, which now serves only the superuser")
            : null;

    /// <summary>Null where consumer groups are coordinated here.</summary>
    public ApiError? CheckGroups() => Mirror is null && !IsBehind(copy.State) ? null : CheckWrite(copy.State.Mirror);

    /// <summary>See <see cref="TransactionCompletion.IsOver"/>.</summary>
    public bool IsOver(string channel, long txnId) => OutcomeOfOrphan(channel, txnId) is not null;

    /// <summary>See <see cref="TransactionCompletion.OutcomeOfOrphan"/>.</summary>
    public bool? OutcomeOfOrphan(string channel, long txnId) =>
        copy.State.OutcomeOfOrphan(channel, txnId, PlaceOf(channel).Kind != ChannelKind.Excluded);

    /// <summary>The error for clients of a retired partition.</summary>
    public static ApiError Retired(string channel) => new(
        ApiErrorCode.NotFound,
        $"channel {channel} belongs to a retired topic: `baton salvage` reads it, and /metadata/topics names the new ones");

    /// <summary>The error for readers of a partition that may end with a lost tail.</summary>
    public static ApiError AwaitsGap(string channel) => new(
        ApiErrorCode.Unavailable,
        $"channel {channel} may end with records that a promotion has lost, so it serves reads once the primary has compared its log. "
        + "Read at the primary meanwhile");

    /// <summary>The secondaries have been asked whether one was promoted: see <see cref="PromotionWatch"/>.</summary>
    /// <param name="version">The configuration version under which they were asked.</param>
    /// <param name="promoted">The response of one that names this cluster as its former primary.</param>
    /// <param name="expiresAt">The uptime from which writes wait for the next check; null if they never do.</param>
    public void Checked(long version, MirrorRoleView? promoted, TimeSpan? expiresAt = null)
    {
        _promoted = promoted is null ? null : new Promoted(version, promoted);
        Volatile.Write(ref _checkExpiresTicks, expiresAt?.Ticks ?? long.MaxValue);
        _checked.TrySetResult();
    }

    /// <summary>The secondary that is known to have been promoted, until the control plane has recorded that.</summary>
    public string? PromotedUnder(ReplicateStanding standing) =>
        standing.Superseded is not null ? null
        : standing.Mirror is { Witness.HasLost: true, Peers: [var winner] } ? winner.ClusterId
        : PromotionUnder(standing)?.ClusterId;

    /// <summary>The response of a cluster that was promoted in this one's place; null if there was none under this configuration.</summary>
    public MirrorRoleView? PromotionUnder(ReplicateStanding standing) =>
        _promoted is { } promoted && promoted.Version == standing.Version && standing.Mirror is { } mirror
        && promoted.View.HasReplaced(ClusterId, mirror, copy.State.Mirror)
            ? promoted.View
            : null;

    /// <summary>
    /// Whether a channel of <paramref name="target"/> that reports a promotion may mean an earlier one. It reports the last until it is a
    /// secondary again, and this cluster may have been promoted since. Only the epochs tell.
    /// </summary>
    public bool DoubtsPromotionOf(string target) => heard.Now is { Mirror: { Topics: not null, Source: null } mirror } standing
        && (mirror.Peer(target) is not null || mirror.PromotedFrom == target)
        && (standing.Superseded?.By ?? PromotedUnder(standing)) != target;

    /// <summary>
    /// The configuration, once it is of <paramref name="version"/> or later. An older one where that is not heard in time.
    /// </summary>
    public async Task<ReplicateStanding> HeardAsync(long version, CancellationToken ct)
    {
        var began = time.GetTimestamp();
        while (true)
        {
            var (changed, standing) = (heard.Changed, heard.Now);
            var left = HearWithin - time.GetElapsedTime(began);
            if ((standing is { Mirror: not { IsRedacted: true } } && standing.Version >= version) || left <= TimeSpan.Zero)
            {
                return standing ?? throw MirrorAccess.Changing.ToException();
            }

            early.Ask();
            await changed.WaitAsync(left, time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            ct.ThrowIfCancellationRequested();
        }
    }

    /// <summary>Where Kafka clients belong.</summary>
    public MirrorRoleView View()
    {
        var (standing, metadata) = (heard.Now, copy.State);
        if (standing?.Mirror is not { Topics: not null } mirror)
        {
            return new MirrorRoleView(ClusterId, ClusterId, 1, ClusterId, [])
            {
                ServesConsumerProtocol = ServesConsumerProtocol,
                IsPaced = store.Pace > TimeSpan.Zero,
            };
        }

        var state = metadata.Mirror;
        var promoted = SupersededBy(standing, state);

        // Clients try every listed broker, and kafkajs spends its retries on one that is gone.
        var isAlone = promoted is null && mirror.Witness?.Phase == WitnessPhase.Alone;
        var former = mirror.ReadOnlyCopyOf ?? (promoted is null ? null : mirror.FormerPrimary);
        var brokers = from peer in former is not null ? [former] : isAlone ? [] : mirror.Peers
                      let id = state?.BrokerIdOf(peer.ClusterId)
                      let address = KafkaAddress.Parse(peer.Kafka)
                      where id is not null && address is not null
                      select new MirrorBroker(peer.ClusterId, id.Value, address);
        return new MirrorRoleView(
            ClusterId,
            state?.KafkaClusterId ?? ClusterId,
            state?.BrokerIdOf(ClusterId) ?? 1,
            promoted ?? mirror.Source ?? mirror.ReadOnlyCopyOf?.ClusterId ?? ClusterId,
            [.. brokers])
        {
            Topics = mirror.Topics,
            IsSuperseded = promoted is not null,
            IsAttaching = !KnowsPrimary(standing, metadata, promoted),
            PromotedFrom = mirror.PromotedFrom,
            PromotionBroadcastId = mirror.PromotionBroadcastId,
            Epoch = state?.Epoch ?? 0,
            Lineage = state?.Lineage,
            ServesConsumerProtocol = ServesConsumerProtocol,
            IsPaced = store.Pace > TimeSpan.Zero,
        };
    }

    /// <summary>As <see cref="View"/>, but on a node that has just started only when its secondaries have been asked.</summary>
    /// <exception cref="ApiException">Unavailable: the node has not joined, and would claim that its cluster stands alone.</exception>
    public async Task<MirrorRoleView> CheckedViewAsync(CancellationToken ct)
    {
        if (!heard.HasJoined)
        {
            throw MirrorAccess.Changing.ToException();
        }

        if (Mirror is not null)
        {
            await _checked.Task.WaitAsync(ct);
        }

        return View();
    }

    /// <summary>The cluster that was promoted in this one's place, from the first news of that until its metadata is here.</summary>
    private string? SupersededBy(ReplicateStanding standing, MirrorState? state) =>
        standing.Superseded is { RefusesWrites: true } superseded
            ? superseded.By
            : PromotedUnder(standing) ?? MirrorAccess.AwaitedSuccessor(standing.Mirror, state);

    /// <summary>Whether this node can tell which broker accepts writes. A returning primary would otherwise name itself.</summary>
    private bool KnowsPrimary(ReplicateStanding standing, MetadataState metadata, string? promoted)
    {
        var (mirror, state) = (standing.Mirror!, metadata.Mirror);
        if ((promoted ?? mirror.Source) is { } primary)
        {
            return state?.BrokerIdOf(primary) is not null;
        }

        // Another cluster says that it has replaced this one. Only this cluster's present epoch tells whether that is old news.
        var isDisputed = _promoted?.Version == standing.Version && (state?.Version ?? 0) < mirror.PrimarySince;
        return metadata.LastLsn > 0 && IsChecked && !isDisputed;
    }

    /// <summary>The metadata leader has heard of the first attach, and this node has not: the topics may be copies already.</summary>
    private bool IsBehind(MetadataState state) => state.Mirror is not null && heard.Now?.Mirror is null;

    /// <summary>
    /// The metadata's filter binds too. A secondary hears of a narrower filter before its metadata has it, and would take a topic that was
    /// created in between for one that the primary has deleted.
    /// </summary>
    private bool MayStillMirror(MetadataState state) => IsBehind(state) || (Mirror is not null && state.Mirror is { IsCopy: true });

    private sealed record Promoted(long Version, MirrorRoleView View);
}
