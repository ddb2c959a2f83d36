using Baton.Core.Http.Routes;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Time;
using Baton.Kafka;
using Baton.Node.Cluster;
using Baton.Node.Coordination;

namespace Baton.Node.Pairs.Mirroring;

/// <summary>
/// Brings the primary's topics to the gateways of a cluster that names it as the leader. That cluster's own metadata may be behind, and a
/// client that has asked the primary before would see partitions vanish. Topics are given by their stored names, separated by commas.
/// No name means all.
/// <para>
/// A superseded cluster and a read-only copy ask too, and keep the primary's token for that. Without a response, a cluster describes its
/// own copies. The relay has one direction: a primary knows nothing of the topics that only its secondary has.
/// </para>
/// </summary>
internal sealed class TopicRelay(MirrorRole role, Coordinators coordinators, PeerClusters peers, TimeProvider time, ILogger<TopicRelay> log)
{
    /// <summary>A client waits meanwhile, and many give a Metadata request five seconds.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(2);

    /// <summary>At the primary's metadata leader: the topics.</summary>
    /// <exception cref="ApiException">NotLeader; Unavailable if this cluster is not a primary.</exception>
    public PrimaryTopics Describe(string names)
    {
        var state = coordinators.Require().Store.Cached;
        if (state.Mirror is not { IsCopy: false } || role.View().Primary != role.ClusterId)
        {
            throw new ApiException(ApiErrorCode.Unavailable, $"cluster {role.ClusterId} is not a primary");
        }

        var asked = names.Length == 0 ? state.Topics.Values : names.Split(',').Select(state.Topics.GetValueOrDefault).OfType<TopicState>();
        return new PrimaryTopics([.. asked.Select(OutlineOf)]);
    }

    /// <summary>At any other cluster: the primary's topics. Null if that does not respond.</summary>
    public async Task<PrimaryTopics?> FetchAsync(string names, CancellationToken ct)
    {
        if ((role.Mirror?.CopiedPrimary ?? role.Mirror?.Candidate(role.View().Primary)) is not { Token: not null } primary)
        {
            return null;
        }

        using var limit = new Deadline(Timeout, time, ct);
        try
        {
            var route = MirrorRoutes.MirrorDescribeTopics.WithQuery(QueryString.Create(InQuery.Names.Name, names).Value);
            return await peers.AskAnyNodeAsync(primary, route, limit.Token);
        }
        catch (Exception e) when (e is PeerException or OperationCanceledException && !ct.IsCancellationRequested)
        {
            log.LogDebug("Failed to read the topics of cluster {Primary}; clients get the copies: {Reason}", primary.ClusterId, e.Message);
            return null;
        }
    }

    private TopicOutline OutlineOf(TopicState topic)
    {
        var origin = topic.OriginIn(role.ClusterId);
        var id = TopicIds.Of(origin.ClusterId, origin.TopicId);
        return new TopicOutline(topic.KafkaName, id, topic.PartitionCount, topic.ReplicationFactor);
    }
}
