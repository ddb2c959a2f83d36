using Baton.Core.Cluster;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Roles;
using Baton.Core.Runtime.Errors;
using Baton.Gateway.Cluster;
using Baton.Gateway.Kafka;
using Baton.Gateway.Kafka.Connections;
using Baton.Gateway.Metadata;
using Baton.Gateway.Runtime;
using Microsoft.Extensions.Options;

namespace Baton.Gateway.Pairs;

/// <summary>Gathers a request's <see cref="Situation"/> from what the gateway has cached, and asks <see cref="PairRouting"/>.</summary>
internal sealed class PairRouter(
    Brokers brokers,
    AdvertisedBroker self,
    HealthHistory history,
    RouteTable routes,
    TopicDirectory topics,
    IOptions<KafkaSettings> settings,
    IOptions<ClusterSettings> cluster,
    TimeProvider time)
{
    /// <summary>For how long a client tries a primary that this secondary cannot reach. Longer than the fetch wait of kafkajs.</summary>
    private static readonly TimeSpan TrialLasts = TimeSpan.FromSeconds(6);

    private static readonly TimeSpan TrialEvery = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan IdleAfter = TimeSpan.FromSeconds(15);

    /// <summary>For a misdirected client to ask where the primary is. librdkafka reports an error if it is disconnected before.</summary>
    private static readonly TimeSpan RedirectTime = TimeSpan.FromSeconds(3);

    /// <summary>The verdict by <paramref name="view"/>. At a primary it takes no lock, and allocates nothing.</summary>
    /// <param name="ask">What is to be decided.</param>
    /// <param name="view">The role.</param>
    /// <param name="client">The connection, if its history counts.</param>
    /// <param name="topic">Null stands for all that is mirrored.</param>
    /// <param name="partition">Without one, only the metadata's state counts.</param>
    /// <param name="choice">Where the request asks to be served.</param>
    public Verdict Decide(
        Ask ask, BrokerView view, KafkaClient? client = null, string? topic = null, int partition = -1, ReaderChoice choice = default) =>
        PairRouting.Decide(ask, SituationOf(view, client, topic, partition) with
        {
            Choice = view.IsReadAsCopyBy(client) ? ReaderChoice.OwnCopy : choice,
            IsAtName = client is { UsesPairName: true },
            HasLeftPair = HasLeftPair(view.Role),
        });

    /// <summary>The verdict on the probe, the listener or a whole connection, by the cached role.</summary>
    public Verdict DecideAsLastHeard(Ask ask, KafkaClient? client = null)
    {
        // A gateway that has just started does not know that its cluster stands alone.
        var situation = brokers.Known is { } view
            ? SituationOf(view, client, null, -1) with { HasLeftPair = HasLeftPair(view.Role), Peers = PeersOf(view) }
            : new(ClusterRole.Primary, PrimaryState.Unknown) { HasLeftPair = true, Peers = PeerState.Up };
        return PairRouting.Decide(ask, situation with
        {
            IsAtName = client is { UsesPairName: true },
            Service = history.Service,
            WasRedirected = client?.MisdirectedAt is { } at && time.GetElapsedTime(at) >= RedirectTime,

            // A disconnect could lose or duplicate a batch without idempotence.
            MissesPeer = client is { KnowsPeer: false, ProducesWithoutIdempotence: false } && client.Has(Quirks.ForgetsBootstrapServers),
            ListsAtPeer = client is { KnowsPeer: true, HasListedGroups: true, HasCarriedRecords: false },
        });
    }

    /// <summary>Acts on the verdict for <see cref="Ask.Name"/>, before a request that has come by the pair's name.</summary>
    /// <exception cref="ApiException">That closes the connection. The client resolves the name again.</exception>
    public void CheckName(KafkaClient client)
    {
        if (DecideAsLastHeard(Ask.Name, client) == Verdict.Refuse)
        {
            // The role may be old, and the client's next connection gets the new one.
            _ = brokers.Last;
            throw new ApiException(ApiErrorCode.Unavailable, $"it came by the pair's name. {WhyNotAtName()}");
        }
    }

    /// <summary>Notes whether the pair's name has led the client away from the primary.</summary>
    public void OnResponse(KafkaClient client)
    {
        if (client.UsesPairName && DecideAsLastHeard(Ask.Name, client) == Verdict.Redirect)
        {
            client.MisdirectedAt ??= time.GetTimestamp();
        }
        else
        {
            client.MisdirectedAt = null;
        }
    }

    /// <summary>The reason for a verdict other than <see cref="Verdict.Serve"/> on <see cref="Ask.Name"/>, for an operator.</summary>
    public string WhyNotAtName() => brokers.Known?.Role switch
    {
        { AwaitsAttach: true } => MirrorAccess.NotAttached.Detail,
        null or { IsAttaching: true } => "This cluster does not know its role yet.",
        var role when role.Primary != role.ClusterId => "This cluster is not the primary.",
        _ => "This cluster was replaced or detached. Attach it, or set Cluster:Paired=false if the name is its own.",
    };

    /// <summary>The view for the verdict on <see cref="Ask.Brokers"/>; unchanged if no response may name brokers.</summary>
    public BrokerView ViewFor(BrokerView view, KafkaClient? client) => Decide(Ask.Brokers, view, client) switch
    {
        Verdict.ServeCopyAlone => view.OfCopyAlone(),
        Verdict.ServeAtName => view.At(self.PairName!),
        _ => view,
    };

    /// <summary>As <see cref="Decide"/> with a fresh role. The cached one suffices for a request whose nodes check their role.</summary>
    public async ValueTask<Verdict> DecideAsync(Ask ask, KafkaClient? client, string? topic, CancellationToken ct)
    {
        // Also before any role is known, the group of a reader of the copy must not reach the nodes.
        var cached = Decide(ask, ViewFor(brokers.Known ?? brokers.Last, client), client, topic);
        return ask is Ask.Group or Ask.TopicAdmin && cached is Verdict.Serve or Verdict.LeaveToNodes
            ? cached
            : Decide(ask, ViewFor(await brokers.ReadAsync(ct), client), client, topic);
    }

    /// <summary>Acts on the verdict for <see cref="Ask.Produce"/>.</summary>
    /// <exception cref="ApiException">It names the primary.</exception>
    public void CheckWrite(string topic, int partition)
    {
        if (WritesElsewhere(topic) && brokers.Last is var view && Decide(Ask.Produce, view, null, topic, partition) == Verdict.Redirect)
        {
            throw ToPrimary(view);
        }
    }

    /// <summary>Acts on the verdict for <see cref="Ask.TopicAdmin"/>.</summary>
    /// <exception cref="ApiException">It names the primary.</exception>
    public async ValueTask CheckAdminAsync(string topic, CancellationToken ct)
    {
        if (await DecideAsync(Ask.TopicAdmin, null, topic, ct) == Verdict.Redirect)
        {
            throw ToPrimary(brokers.Last);
        }
    }

    /// <summary>The broker id for the verdict on <see cref="Ask.Controller"/>.</summary>
    public int ControllerFor(BrokerView view, KafkaClient client) =>
        (Decide(Ask.Controller, view, client) == Verdict.Redirect ? view.Primary : view.Self).NodeId;

    /// <summary>What a fetch with this <c>client.rack</c> asks for.</summary>
    public ReaderChoice ChoiceOf(BrokerView view, string? rack, KnownPartition? partition) =>
        string.IsNullOrEmpty(rack) ? ReaderChoice.None
        : rack == view.Role.ClusterId ? ReaderChoice.ThisRack
        : partition is not null && history.Last.IsReadableAt(rack, partition.Channel) && view.IsPrimary
            && view.Role.Topics?.Matches(partition.Topic) == true ? ReaderChoice.SecondaryRack
        : ReaderChoice.None;

    /// <summary>The verdict on <see cref="Ask.Writer"/>, as last heard. It costs a primary no call and no lock.</summary>
    /// <param name="topic">Null stands for all that is mirrored, groups included.</param>
    public bool WritesElsewhere(string? topic) => brokers.Known is { } view && Decide(Ask.Writer, view, topic: topic) == Verdict.Redirect;

    /// <summary>The verdict on <see cref="Ask.TopicLookup"/>, as last heard.</summary>
    public bool SkipsLookup(string topic) => brokers.Known is { } view && Decide(Ask.TopicLookup, view, topic: topic) == Verdict.ServeCopy;

    /// <summary>Whether the channel has no leader, or one that did not respond to the last poll.</summary>
    public bool IsLeaderAway(string channel) =>
        routes.Find(channel) is { } route && (route.Leader is not { } leader || history.Last.IsSilent(leader.NodeId));

    private static ApiException ToPrimary(BrokerView view) => MirrorAccess.ToPrimary(view.Role.Primary, "is the primary").ToException();

    // A load balancer also probes gateways that have no pair's name.
    private bool HasLeftPair(MirrorRoleView role) =>
        role.HasLeftPair && settings.Value.PairPort is not null && cluster.Value.Paired != false;

    private static PeerState PeersOf(BrokerView view) => view switch
    {
        { Role.Brokers.Count: 0 } => PeerState.None,
        { Role.UnreachableSecondaries: not null, HasReachablePeer: false } => PeerState.Down,
        _ => PeerState.Up,
    };

    private Situation SituationOf(BrokerView view, KafkaClient? client, string? topic, int partition)
    {
        var role = view.Role switch
        {
            { IsSuperseded: true } => ClusterRole.Superseded,
            { IsReadOnlyCopy: true } => ClusterRole.ReadOnlyCopy,
            _ => view.Role.Primary == view.Role.ClusterId ? ClusterRole.Primary : ClusterRole.Secondary,
        };
        if (role == ClusterRole.Primary && !view.Role.IsAttaching)
        {
            return new(ClusterRole.Primary);
        }

        var primary = view.IsPrimary ? (view.Role.IsAttaching ? PrimaryState.Unknown : PrimaryState.Unlisted)
            : history.Last.IsPrimaryUnreachable ? PrimaryState.Unreachable
            : PrimaryState.Reachable;
        var channel = topic is null ? null : topics.Cached(topic)?.Find(partition)?.Channel;
        return new(role, primary)
        {
            Copy = StateOf(channel, isUnmirrored: topic is not null && view.Role.Topics?.Matches(topic) == false),
            HasWritten = client is { HasWritten: true },
            WasRefusedEnd = IsRecent(client?.EndRefusedAt) || (channel is not null && IsRecent(client?.FetchRefusedAt(channel))),
            IsDueForTrial = client is not null && time.GetElapsedTime(client.ReadAt) >= IdleAfter
                && history.PrimaryUnreachableFor.Ticks % TrialEvery.Ticks >= (TrialEvery - TrialLasts).Ticks,
        };
    }

    private bool IsRecent(long? refusedAt) => refusedAt is { } at && time.GetElapsedTime(at) < TrialLasts;

    private CopyState StateOf(string? channel, bool isUnmirrored) => history.Last switch
    {
        _ when IsLeaderAway(MetadataChannel.Name) => CopyState.NoMetadataLeader,
        _ when isUnmirrored => CopyState.Unmirrored,
        var health when health.Lags(MetadataChannel.Name) => CopyState.Lagging,
        var health when channel is not null && (health.Lags(channel) || IsLeaderAway(channel)) => CopyState.Lagging,
        var health when channel is not null && health.IsPartial(channel) => CopyState.Partial,
        { IsCutStalled: true } => CopyState.CutStalled,
        _ => CopyState.Current,
    };
}
