using Baton.Core.Cluster;
using Baton.Core.Cluster.Balancing;
using Baton.Core.Failover;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Log.Channels;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Functions.Cluster;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Failover;
using Baton.Functions.Runtime;

namespace Baton.Functions.Metadata;

/// <summary>
/// <c>POST /api/topics/channels</c>: the metadata leader requests the channels of a topic's partitions. One conditional write creates the
/// missing ones, then their leaders get hints. After a crash the caller retries, which returns the same channels and repeats the hints. A
/// leader that misses its hint gets the assignment with its next heartbeat.
/// </summary>
internal sealed class TopicChannelsCreate(
    ClusterAccess access,
    ClusterStateStore states,
    OpenHints hints,
    SweepSchedule sweeps,
    PlacementOptions placement,
    FailoverOptions failover,
    TimeProvider time)
{
    [Function("TopicChannelsCreate")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = TopologyRoutes.CreateTopicChannelsPath)] HttpRequest request,
        CancellationToken cancellationToken)
    {
        access.RequireNode(request);
        var body = await RequestBody.ReadAsync<CreateTopicChannelsRequest>(request, TopicRequests.MaxBodyBytes, cancellationToken);
        TopicRequests.Check(body);
        var suspicions = failover.SuspicionsAt(time.GetUtcNow());
        var state = await states.UpdateAsync(
            s => TopicRequests.StateOf(TopicChannels.Create(s, body, placement.LeaderPolicy, suspicions)), cancellationToken);

        var moves = body.Channels.Select(
            c => new LeaderMove(c.Name, From: null, state.Channels[c.Name].Leader, state.Channels[c.Name].Term));
        await hints.SendAsync(state, moves, cancellationToken);
        if (body.Channels.Any(c => state.Channels[c.Name].Replicas.Count > 0) || ReplicaSets.NodesForMissingReplicas(state).Count > 0)
        {
            await sweeps.RequestAsync(SweepSchedule.Soon, cancellationToken);
        }

        return Results.Json(
            new TopicChannelsResponse(state.Version, [.. body.Channels.Select(c => Topologies.ChannelOf(state, c.Name))]),
            BatonJson.Options);
    }
}

/// <summary>
/// <c>DELETE /api/topics/channels</c>: the metadata leader releases the channels of deleted topics. One idempotent write removes them from
/// the state. Their nodes close them at the next heartbeat, and <see cref="DeletedLogSweep"/> deletes their logs later.
/// </summary>
internal sealed class TopicChannelsDelete(
    ClusterAccess access, ClusterStateStore states, ReplicateConfigurationStore configurations, ClusterOptions cluster,
    DeletedLogOptions logs)
{
    [Function("TopicChannelsDelete")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Function, "delete", Route = TopologyRoutes.DeleteTopicChannelsPath)] HttpRequest request,
        CancellationToken cancellationToken)
    {
        access.RequireNode(request);
        var body = await RequestBody.ReadAsync<DeleteTopicChannelsRequest>(request, TopicRequests.MaxBodyBytes, cancellationToken);
        TopicRequests.Check(body);
        var configuration = (await configurations.ReadAsync(cancellationToken)).Meta.Configuration;
        var replicated = (configuration?.Find(cluster.Id)?.PChannels ?? []).OfType<string>().ToHashSet(StringComparer.Ordinal);

        IReadOnlyList<string> deleted = [];
        var state = await states.UpdateAsync(
            s =>
            {
                var result = TopicChannels.Delete(s, body, replicated);
                deleted = result.Changed;
                return TopicRequests.StateOf(result);
            },
            cancellationToken);
        return Results.Json(
            new DeletedTopicChannels(state.Version, deleted) { RetainDeletedMs = (long)logs.Retention.TotalMilliseconds },
            BatonJson.Options);
    }
}

/// <summary>Validates both requests. An invalid or refused one throws <see cref="ApiException"/>.</summary>
internal static class TopicRequests
{
    /// <summary>Room for as many channels as a request may have, with the longest names.</summary>
    public const int MaxBodyBytes = 256 * 1024;

    public static void Check(CreateTopicChannelsRequest body)
    {
        CheckTerm(body.MetadataTerm);
        CheckNames(body.Channels?.Select(c => c?.Name));
        Require(
            body.Channels!.All(c => ExactNumbers.IsPosition(c.TopicId)), "'topicId' of each of 'channels' must be above 0 and below 2^53.");
        Require(
            body.Channels!.All(c => c.LastTerm is null or (>= 0 and < ExactNumbers.End - 1)),
            "'lastTerm' of each of 'channels' must be 0 or above, and below 2^53 - 1.");
        Require(
            body.Channels!.All(c => c.Topic is null || KafkaNames.IsValid(c.Topic)),
            "'topic' of each of 'channels' must be a valid Kafka topic name.");
        Require(
            body.Channels!.All(c => c.ReplicationFactor is >= 1 and <= PartitionInitializer.MaxReplicationFactor),
            $"'replicationFactor' of each of 'channels' must be 1 to {PartitionInitializer.MaxReplicationFactor}.");
    }

    public static void Check(DeleteTopicChannelsRequest body)
    {
        CheckTerm(body.MetadataTerm);
        CheckNames(body.Channels?.Select(c => c?.Name));
        Require(
            body.Channels!.All(c => ExactNumbers.IsPosition(c.TopicId)), "'topicId' of each of 'channels' must be above 0 and below 2^53.");
    }

    public static ClusterState StateOf(TopicChannelsResult result) => result.Error is { } error ? throw error.ToException() : result.State;

    private static void CheckTerm(long metadataTerm) => Require(
        ExactNumbers.IsPosition(metadataTerm), "'metadataTerm' must be the caller's term as metadata leader: above 0 and below 2^53.");

    private static void CheckNames(IEnumerable<string?>? names)
    {
        var all = names?.ToList() ?? [];
        Require(
            all.Count is >= 1 and <= CreateTopicChannelsRequest.MaxChannels,
            $"'channels' must be 1 to {CreateTopicChannelsRequest.MaxChannels} objects.");
        Require(
            all.TrueForAll(VChannels.IsValidChannel),
            "'name' of each of 'channels' must be 1 to 63 of a-z, 0-9, '.', '_' and '-', "
            + "beginning with a letter or digit, without \"_v\".");
        Require(all.ToHashSet(StringComparer.Ordinal).Count == all.Count, "'channels' names a channel twice.");
    }

    private static void Require(bool holds, string otherwise)
    {
        if (!holds)
        {
            throw new ApiException(ApiErrorCode.InvalidArgument, otherwise);
        }
    }
}
