using Baton.Core.Cluster;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Pairs.Roles;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;

namespace Baton.Core.Pairs.Configuration;

/// <summary>The rules of a replicate configuration that concern mirrored topics.</summary>
public static class MirrorConfiguration
{
    /// <summary>The largest <see cref="ReplicateConfiguration.MaxLagMs"/>: a day.</summary>
    public const long LargestMaxLagMs = 86_400_000;

    /// <summary>Characters of an address or a token. They are part of a table column that nodes read with every heartbeat.</summary>
    private const int MaxTextLength = 512;

    /// <summary>
    /// <paramref name="incoming"/> with the mirroring in force, where it replicates and says nothing of topics. A program that knows only
    /// <c>pchannels</c> then turns the edges round without switching mirroring off.
    /// </summary>
    public static ReplicateConfiguration? Kept(ReplicateConfiguration? incoming, ReplicateConfiguration? current) =>
        incoming is { Topics: null, Edges.Count: > 0, Clusters: { } clusters } && current is { Topics: not null, Edges.Count: > 0 }
            ? incoming with
            {
                Topics = current.Topics,
                MaxLagMs = incoming.MaxLagMs ?? current.MaxLagMs,
                Witness = incoming.Witness ?? current.Witness,
                Clusters = [.. clusters.Select(c => c is null ? null : c with { Kafka = c.Kafka ?? current.Find(c.ClusterId)?.Kafka })],
            }
            : incoming;

    /// <summary>The channels that <paramref name="configuration"/> must list, once it has passed <see cref="CheckPartitions"/>.</summary>
    public static string[] ChannelsToList(ClusterState state, ReplicateConfiguration? configuration)
    {
        ArgumentNullException.ThrowIfNull(state);
        return [.. state.PChannels.Where(c => c.Value.TopicId is null).Select(c => c.Key), .. PartitionsIn(configuration, state)];
    }

    /// <summary>
    /// Null if <paramref name="incoming"/> replicates partitions only by mirroring. A stored configuration may list some in
    /// <c>pchannels</c>. They stay listed while its secondaries are detached, since the lists cannot shrink.
    /// </summary>
    public static ApiError? CheckPartitions(ReplicateConfiguration? incoming, ReplicateConfiguration? current, ClusterState state)
    {
        ArgumentNullException.ThrowIfNull(state);
        const string Fix = "list only channels without a topic, and add \"topics\": \"all\". `baton attach` does that, "
            + "and converts a pair that lists partitions";
        var addsEdge = incoming?.Edges.Any(e => e is { Source: { } from, Target: { } to } && !CdcTaskRules.HasEdge(current, from, to));
        var mayStay = incoming is { Topics: null } && addsEdge == false ? PartitionsIn(current, state) : [];
        if (PartitionsIn(incoming, state).Except(mayStay, StringComparer.Ordinal).FirstOrDefault() is { } partition)
        {
            return ApiError.InvalidArgument($"pchannel {partition} is a partition of a topic: {Fix}");
        }

        // Its partitions would reject writes, as every channel does that is not replicated.
        return incoming is { Topics: null } && addsEdge == true && state.PChannels.Any(c => c.Value.TopicId is not null)
            ? ApiError.InvalidArgument($"cluster {state.ClusterId} has topics, and the configuration mirrors none: {Fix}")
            : null;
    }

    /// <summary>Null where the fields for mirroring are well formed, and may follow <paramref name="current"/>.</summary>
    public static ApiError? Check(ReplicateConfiguration incoming, ReplicateConfiguration? current)
    {
        ArgumentNullException.ThrowIfNull(incoming);
        var clusters = (incoming.Clusters ?? []).OfType<ReplicateCluster>().ToList();
        if (clusters.Find(c => c.Kafka is not null && KafkaAddress.Parse(c.Kafka) is null) is { } unreachable)
        {
            return ApiError.InvalidArgument(
                $"cluster {unreachable.ClusterId}: kafka is '{Names.Shown(unreachable.Kafka)}': give host:port");
        }

        if (incoming.Topics is not { } topics)
        {
            return incoming.MaxLagMs is null ? null : ApiError.InvalidArgument("maxLagMs needs topics: add \"topics\": \"all\"");
        }

        if (incoming.MaxLagMs is < 0 or > LargestMaxLagMs)
        {
            return ApiError.InvalidArgument($"maxLagMs is {incoming.MaxLagMs}: give 0 to {LargestMaxLagMs}, or leave it out");
        }

        if (clusters.Count > MirrorState.MaxClusters
            || clusters.Exists(c => c.Uri?.Length > MaxTextLength || c.Token?.Length > MaxTextLength))
        {
            return ApiError.InvalidArgument(
                $"topics are mirrored among at most {MirrorState.MaxClusters} clusters, "
                + $"with uri and token of at most {MaxTextLength} characters");
        }

        // A partition that is left with an edge in its own log would keep that role for ever.
        return topics.Check() ?? (current is { Topics: null, Edges.Count: > 0 } && clusters.Exists(c => Shrinks(current, c))
            ? ApiError.InvalidArgument(
                "partitions cannot leave pchannels while they replicate: detach the secondary first, or use `baton attach`")
            : null);
    }

    /// <summary>Null if every <see cref="ReplicateEdge.Since"/> is valid.</summary>
    public static ApiError? CheckSince(ReplicateConfiguration incoming, DateTimeOffset now)
    {
        ArgumentNullException.ThrowIfNull(incoming);
        return incoming.Edges.Max(e => e?.Since) switch
        {
            null => null,
            _ when incoming.Topics is null => ApiError.InvalidArgument("since needs topics: add \"topics\": \"all\""),
            { } since when since > now => ApiError.InvalidArgument($"since is {InWords.Time(since)}: give a time in the past"),
            _ => null,
        };
    }

    /// <summary>
    /// The secondary that takes over from <paramref name="clusterId"/> in this change; null where it is no switchover of topics.
    /// </summary>
    public static string? SuccessorIn(ReplicateConfiguration? current, ReplicateConfiguration incoming, string clusterId) =>
        current?.Topics is not null
        && ReplicateRoles.SourceOf(incoming, clusterId) is { } successor
        && ReplicateRoles.TargetsOf(current, clusterId).Contains(successor, StringComparer.Ordinal)
            ? successor
            : null;

    private static IEnumerable<string> PartitionsIn(ReplicateConfiguration? configuration, ClusterState state) =>
        (configuration?.Find(state.ClusterId)?.PChannels ?? []).OfType<string>()
            .Where(channel => state.Channels.GetValueOrDefault(channel)?.TopicId is not null);

    private static bool Shrinks(ReplicateConfiguration current, ReplicateCluster cluster) =>
        (current.Find(cluster.ClusterId)?.PChannels ?? []).Except(cluster.PChannels ?? [], StringComparer.Ordinal).Any();
}
