using static Baton.Gateway.Pairs.ClusterRole;
using static Baton.Gateway.Pairs.CopyState;
using static Baton.Gateway.Pairs.PrimaryState;
using static Baton.Gateway.Pairs.ReaderChoice;
using static Baton.Gateway.Pairs.Verdict;

namespace Baton.Gateway.Pairs;

/// <summary>
/// Decides which cluster of a pair serves a Kafka request. The first row that matches counts. Clients ask any broker for metadata, so a
/// secondary also has clients that were given only the primary's address. <see cref="PairRouter"/> gathers the inputs.
/// </summary>
internal static class PairRouting
{
    public static Verdict Decide(Ask ask, in Situation s) => ask switch
    {
        // One rule for the port and the probe. DNS also returns a cluster that fails the probe, if the other one fails it too.
        Ask.Name => AtName(s),
        Ask.Probe => AtName(s) is Serve && s.Service is ServiceState.Serving ? Serve : Refuse,

        // Clients never leave a broker that responds, and a gateway without nodes cannot learn of a promotion.
        Ask.Listener => s is { Service: ServiceState.Isolated, Peers: not PeerState.None } ? Refuse : Keep,
        Ask.OpenConnection => MustReconnect(s) ? Refuse : Keep,
        Ask.Brokers => BrokersIn(s),

        // A client of the name may know no other broker, and would take an empty list for the whole.
        Ask.ListGroups or Ask.UserListGroups when s.IsAtName && ListsPrimary(s) => Redirect,

        // A superseded cluster does not know which users the new primary has removed.
        Ask.UserRead when s.Role is Superseded => Redirect,
        Ask.UserListGroups when s.Role is Superseded => s.Primary is Unlisted or Unknown ? Refuse : ServeNothing,
        Ask.UserRead or Ask.UserListGroups => Serve,

        // Also at a primary: after a promotion, a reader of the copy would otherwise take partitions from the real group of its name.
        Ask.Group or Ask.DescribeGroups when s.Choice is OwnCopy => ServeCopy,

        _ when s.Primary is Unknown => InDoubt(ask, s),
        _ when s.Role is Primary => ask is Ask.ReadReplica && s.Choice is SecondaryRack ? Refer : Serve,
        _ when s.Primary is Unlisted => AsOnlyBroker(ask, s),
        _ => AsCopy(ask, s),
    };

    private static Verdict AtName(in Situation s) => s switch
    {
        { Role: Primary, HasLeftPair: false } => s.Primary is Unknown ? LeaveToNodes : Serve,

        // It gives the clusters' own addresses, so that a switchover does not wait for DNS.
        _ when ListsPrimary(s) => Redirect,
        _ => Refuse,
    };

    private static bool MustReconnect(in Situation s) => s switch
    {
        // Clients keep a connection when its broker id gets another address, and would send the primary's requests here for ever.
        { IsAtName: true } => AtName(s) is Refuse || (AtName(s) is Redirect && s.WasRedirected),

        // If the primary were lost before its next refresh, it would never find a secondary that was attached or has returned since.
        { Peers: PeerState.Up } => s.MissesPeer,

        // It would ask the lost cluster for groups until its next refresh, and refreshes when it connects.
        _ => s.ListsAtPeer,
    };

    private static Verdict BrokersIn(in Situation s) => s switch
    {
        // A guessed broker id may be the primary's.
        { Primary: Unknown } => Refuse,
        { IsAtName: true } when AtName(s) is Refuse => Refuse,

        // Its clients never connect to a region that is down.
        { IsAtName: true } when AtName(s) is Serve => ServeAtName,
        { Choice: OwnCopy, Role: not Superseded } => ServeCopyAlone,
        _ => s.Role is Primary ? Serve : ServeCopy,
    };

    // The nodes check their role before a write, a group's request or an end offset, but not before a fetch.
    private static Verdict InDoubt(Ask ask, in Situation s) => ask switch
    {
        Ask.Topics when s.Role is Primary => Refuse,
        Ask.FetchBeyondEnd => Redirect,
        Ask.Fetch or Ask.FetchAtEnd or Ask.FetchBeforeStart when s.Choice is ThisRack => ServeCopy,

        // A primary's doubt is usually over within a second, and an error would make kafkajs leave its group.
        Ask.Fetch or Ask.FetchAtEnd or Ask.FetchBeforeStart => s.Role is Primary ? ServeWithoutEnd : Redirect,
        _ => LeaveToNodes,
    };

    private static Verdict AsOnlyBroker(Ask ask, in Situation s) => ask switch
    {
        Ask.Produce or Ask.TopicAdmin or Ask.Group or Ask.DescribeGroups or Ask.Writer or Ask.TopicLookup => LeaveToNodes,
        _ => ServeCopy,
    };

    private static Verdict AsCopy(Ask ask, in Situation s) => ask switch
    {
        // Writes. The gateway rejects only those that no node here would reject in time, or would decide by frozen metadata.
        Ask.Writer => Redirect,
        Ask.Produce or Ask.TopicAdmin when s.Copy is Unmirrored => Redirect,
        Ask.Produce => IsFrozen(s) || IsUnhealthy(s) ? Redirect : LeaveToNodes,
        Ask.TopicAdmin => IsFrozen(s) ? Redirect : LeaveToNodes,

        // Groups. The nodes of a read-only copy would serve the offsets and members from before the detach.
        Ask.Group => s.Role is ReadOnlyCopy ? Redirect : LeaveToNodes,
        Ask.DescribeGroups or Ask.DescribeTransactions => Redirect,
        Ask.ListGroups => ServeNothing,

        // Topics. Java would ask an idle connection again and again for a topic that only the primary has.
        Ask.Topics => s.Copy is not NoMetadataLeader && (s.Role is Superseded || !StandsIn(s)) ? Relay : ServeCopy,

        // A read-only copy stays stale, so a client with no other address needs a response to learn of the primary.
        Ask.UnknownTopic or Ask.UnavailableTopic when s.Role is ReadOnlyCopy => Redirect,
        Ask.UnavailableTopic when s.Primary is Unreachable => Refuse,
        Ask.UnknownTopic or Ask.UnavailableTopic => IsFrozen(s) || IsUnhealthy(s) ? Refuse : ServeCopy,
        Ask.NextMetadata => s.Role is ReadOnlyCopy ? Refuse : ServeCopy,

        // The lookup would be held in vain, and with it a client that only needs to hear of the primary.
        Ask.TopicLookup => s.Copy is NoMetadataLeader ? ServeCopy : LeaveToNodes,

        // Brokers. A read-only copy has left the pair, so a tool that is pointed at it must not change the primary.
        Ask.Controller when s.Role is ReadOnlyCopy => s.HasWritten ? Redirect : ServeCopy,
        Ask.Controller => s.Role is Superseded || NeedsPrimary(s) ? Redirect : ServeCopy,
        Ask.Leader => TurnsReadersAway(s) || NeedsPrimary(s) ? Redirect : ServeCopy,
        Ask.ReadReplica => s.Choice is ThisRack && !StandsIn(s) ? Refer : ServeCopy,

        // Reads.
        _ when TurnsReadersAway(s) => Redirect,
        Ask.ListFixedOffset => s.Choice is Follower || StandsIn(s) ? ServeCopy : Redirect,
        Ask.ListEndOffset => s.Choice is Follower ? ServeCopy : Redirect,
        Ask.Fetch => s.Choice is ThisRack ? ServeCopy : ServeWithoutEnd,
        Ask.FetchAtEnd => s.Choice is ThisRack ? ServeCopy : Redirect,

        // A reset skips or repeats records. What a secondary has deleted is gone at the primary too, but the primary's log may be longer.
        Ask.FetchBeforeStart => StandsIn(s) ? ServeWithoutEnd : Redirect,
        Ask.FetchBeyondEnd => Redirect,
        _ => throw new ArgumentOutOfRangeException(nameof(ask)),
    };

    private static bool ListsPrimary(in Situation s) => s is { Role: not Primary, Primary: Reachable or Unreachable };

    private static bool IsFrozen(in Situation s) => s.Role is Superseded or ReadOnlyCopy;

    private static bool IsUnhealthy(in Situation s) => s.Copy is Lagging or NoMetadataLeader;

    /// <summary>Whether the copy stands in for the leader, because its readers may have nowhere else to go.</summary>
    private static bool StandsIn(in Situation s) => s.Primary is Unreachable;

    private static bool NeedsPrimary(in Situation s) => !StandsIn(s) || s.HasWritten || s.WasRefusedEnd;

    /// <summary>Whether a reader gets nothing of the partition here, whatever its rack.</summary>
    private static bool TurnsReadersAway(in Situation s) => s switch
    {
        { Role: Superseded or ReadOnlyCopy } or { Copy: Lagging or NoMetadataLeader } => true,

        // Also while the primary is unreachable: a reader below the start here would be reset, and skip records that still exist.
        { Copy: Partial or Unmirrored } => true,
        { Primary: Unreachable } => s.IsDueForTrial,
        _ => s.Copy is CutStalled,
    };
}
