using System.Text.Json;
using Baton.Core.Access;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Metadata.Topics;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Gateway.Cluster;
using Baton.Gateway.Failover.Forwarding;
using Baton.Gateway.Kafka.Connections;
using Baton.Gateway.Kafka.Requests;
using Baton.Gateway.Metadata;
using Baton.Gateway.Pairs;
using Baton.Gateway.Runtime;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Microsoft.Extensions.Options;
using static Baton.Gateway.Kafka.Requests.Denials;

namespace Baton.Gateway.Kafka.Apis;

/// <summary>Moves the beginnings of partitions on, for admin clients and for stream processors that clear what they have read.</summary>
internal sealed class DeleteRecordsHandler(
    TopicDirectory topics,
    ListOffsetsHandler offsets,
    Forwarder forwarder,
    RouteTable routes,
    Outages outages,
    PairRouter router,
    IOptions<GatewaySettings> settings,
    TimeProvider time) : IKafkaHandler<DeleteRecordsRequest, DeleteRecordsResponse>
{
    /// <summary>The offset that stands for a partition's end.</summary>
    private const long End = -1;

    /// <summary>For each leader. A partition takes a storage write: one at a time, a thousand would outlast the client's timeout.</summary>
    private const int MaxRunning = 32;

    /// <summary>Partitions that begin later do not wait for an asynchronous secondary, so that a slow one fails no request.</summary>
    private static readonly TimeSpan WaitsForSecondaries = TimeSpan.FromSeconds(1);

    public VersionRange Versions => new(0, 2);

    public SecondaryRule AtSecondary => SecondaryRule.Handle;

    public SupersededRule WhenSuperseded => SupersededRule.Handle;

    public RequestFootprint FootprintOf(DeleteRecordsRequest request, RequestContext context) => new(State.Topics, Writes: State.Records);

    public AuditAuthor AuthorOf(DeleteRecordsRequest request) => AuditAuthor.Client;

    public DeleteRecordsRequest OnArrival(DeleteRecordsRequest request, KafkaCall call)
    {
        call.Client.HasWritten = true;
        return request;
    }

    public async Task<DeleteRecordsResponse> AuthorizeAsync(
        DeleteRecordsRequest request, Authorizer<DeleteRecordsRequest, DeleteRecordsResponse> user)
    {
        var results = await EachAsync(
            request.Topics,
            t => user.OnTopic(AclOperation.Delete, t.Name) ? null : Failed(t, TopicDenied),
            async rest => (await user.PassAsync(request with { Topics = rest })).Topics);
        return new(0, results);
    }

    public DeleteRecordsResponse ErrorResponse(DeleteRecordsRequest request, KafkaError error, string? message = null) =>
        new(0, [.. request.Topics.Select(t => Failed(t, error))]);

    public async Task<DeleteRecordsResponse> HandleAsync(DeleteRecordsRequest request, RequestContext context)
    {
        var ct = context.Aborted;

        // One time before all partitions' deletions, so that one restore undoes the whole request.
        RequestAuthor.Current = RequestAuthor.Current is { } author ? author with { RequestedAt = time.GetUtcNow() } : null;
        var began = time.GetTimestamp();
        var timeout = TimeSpan.FromMilliseconds(Math.Min(request.TimeoutMs, ForwardedRequest.MaxTimeout.TotalMilliseconds));
        var asked = request.Topics.SelectMany(t => t.Partitions.Select(p => (Topic: t.Name, Partition: p))).ToList();

        // One lookup for each topic, since its response lists all partitions.
        var lookups = request.Topics.Select(t => t.Name).Distinct(StringComparer.Ordinal)
            .ToDictionary(name => name, name => new Lazy<Task<KnownTopic?>>(() => topics.LookUpAsync(name, ct)), StringComparer.Ordinal);
        var options = new ParallelOptions { MaxDegreeOfParallelism = MaxRunning, CancellationToken = ct };
        await Parallel.ForEachAsync(lookups.Values, options, async (lookup, _) =>
            await ((Task)lookup.Value).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing));

        var deleted = new DeletedRecordsPartition[asked.Count];
        await Task.WhenAll(Enumerable.Range(0, asked.Count)
            .GroupBy(i => LeaderOf(asked[i].Topic, asked[i].Partition.Index), StringComparer.Ordinal)
            .Select(DeleteAtLeaderAsync));

        var results = new Queue<DeletedRecordsPartition>(deleted);
        return new DeleteRecordsResponse(
            0, [.. request.Topics.Select(t => new DeletedRecordsTopic(t.Name, [.. t.Partitions.Select(_ => results.Dequeue())]))]);

        // A leader that does not respond costs one hold, however many partitions it has.
        Task DeleteAtLeaderAsync(IEnumerable<int> indexes)
        {
            var hasTimedOut = false;
            return Parallel.ForEachAsync(indexes, options, async (i, end) =>
            {
                var (topic, partition) = asked[i];
                var isUnavailable = IsUnavailable(topic, partition.Index);
                deleted[i] = isUnavailable || hasTimedOut
                    ? new DeletedRecordsPartition(partition.Index, -1, KafkaError.RequestTimedOut)
                    : await DeleteAsync(topic, lookups[topic].Value, partition, timeout, time.GetElapsedTime(began), end);
                if (!isUnavailable && deleted[i].Error == KafkaError.RequestTimedOut)
                {
                    hasTimedOut = true;
                }
            });
        }
    }

    private static DeletedRecordsTopic Failed(DeleteRecordsTopic topic, KafkaError error) =>
        new(topic.Name, [.. topic.Partitions.Select(p => new DeletedRecordsPartition(p.Index, -1, error))]);

    private static string NameOf(string topic, int partition) => $"{topic}-{partition}";

    private static ForwardedRequest RequestOf(KnownPartition partition, long beforeOffset)
    {
        var json = JsonSerializer.SerializeToUtf8Bytes(new DeleteMessagesRequest(beforeOffset + 1), BatonJson.Options);
        var path = MessageRoutes.DeleteMessages.At(partition.Channel).Target;
        return new(HttpMethod.Post, partition.Channel, path, QueryString.Empty, new RepeatableBody(json, "application/json"))
        {
            TopicIds = [partition.TopicId],
        };
    }

    private string? LeaderOf(string topic, int partition) =>
        topics.Cached(topic)?.Find(partition) is { } known ? routes.Find(known.Channel)?.Leader?.NodeId : null;

    private bool IsUnavailable(string topic, int partition) => !outages.IsEmpty && !router.WritesElsewhere(topic)
        && NameOf(topic, partition) is var name
        && (outages.Since(OutageKind.Deletions, name) ?? outages.Since(OutageKind.Writes, name)) is not null;

    // The probe deletes nothing, since no record is before offset 0.
    private void BeginOutage(KnownPartition partition, int index) => outages.Begin(
        OutageKind.Deletions, NameOf(partition.Topic, index), ct => forwarder.IsAvailableAsync(RequestOf(partition, 0), ct));

    private async Task<DeletedRecordsPartition> DeleteAsync(
        string topic, Task<KnownTopic?> lookup, DeleteRecordsPartition asked, TimeSpan timeout, TimeSpan elapsed, CancellationToken ct)
    {
        DeletedRecordsPartition Refused(KafkaError error) => new(asked.Index, -1, error);
        if (asked.Offset != End && !ExactNumbers.IsPosition(asked.Offset + 1))
        {
            return Refused(KafkaError.OffsetOutOfRange);
        }

        try
        {
            await router.CheckAdminAsync(topic, ct);
            if (await lookup is not { } known || known.Find(asked.Index) is not { } partition)
            {
                return Refused(KafkaError.UnknownTopicOrPartition);
            }

            if (!TopicPolicy.Of(known.View.Config, TopicDefaults.Standard).Deletes)
            {
                return Refused(KafkaError.PolicyViolation);
            }

            // The end is fixed first. An attempt that reached the leader late would otherwise delete what the client has produced since.
            var before = asked.Offset != End ? new ListedOffset(asked.Index, KafkaError.None, Offset: asked.Offset)
                : (await offsets.FindOffsetsAsync(new(-1, 0, [new(topic, [new(asked.Index, -1, End)])]), null, ct)).Topics[0].Partitions[0];
            if (before.Error != KafkaError.None)
            {
                return Refused(before.Error);
            }

            var request = RequestOf(partition, before.Offset) with
            {
                Author = RequestAuthor.Current,
                Timeout = timeout - elapsed,
                SkipsSecondaries = elapsed > WaitsForSecondaries,
                OnOutage = () => BeginOutage(partition, asked.Index),
            };
            using var response = await forwarder.AnswerAsync(request, TimeSpan.FromMilliseconds(settings.Value.HoldMs), ct);
            response.ThrowIfRefused();
            var deleted = JsonSerializer.Deserialize<DeletedMessages>((await response.BodyAsync(ct)).Span, BatonJson.Options)!;
            return new DeletedRecordsPartition(asked.Index, deleted.FirstLsn - 1, KafkaError.None);
        }
        catch (ApiException e)
        {
            return Refused(e.ToPartitionError());
        }
    }
}
