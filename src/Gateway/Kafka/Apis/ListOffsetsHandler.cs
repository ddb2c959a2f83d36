using Baton.Core.Access;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;
using Baton.Gateway.Coordination.Groups;
using Baton.Gateway.Kafka.Connections;
using Baton.Gateway.Kafka.Messages;
using Baton.Gateway.Kafka.Requests;
using Baton.Gateway.Metadata;
using Baton.Gateway.Pairs;
using Baton.Kafka;
using Baton.Kafka.Messages;
using static Baton.Gateway.Kafka.Requests.Denials;

namespace Baton.Gateway.Kafka.Apis;

/// <summary>
/// ListOffsets: where partitions begin and end, and where the messages of a time are. An end offset covers every write that was
/// acknowledged before the request, so only the primary gives one. <see cref="PairRouting"/> has the rules of a secondary.
/// </summary>
internal sealed class ListOffsetsHandler(TopicDirectory topics, ChannelReads reads, Brokers brokers, PairRouter router, TimeProvider time)
    : IKafkaHandler<ListOffsetsRequest, ListOffsetsResponse>
{
    // There is one tier: all of a log is local, and none of it is remote.
    private const long EarliestLocal = -4;
    private const long LatestTiered = -5;

    public VersionRange Versions => new(1, 9);

    public SecondaryRule AtSecondary => SecondaryRule.Handle;

    public SupersededRule WhenSuperseded => SupersededRule.NotLeader;

    public RequestFootprint FootprintOf(ListOffsetsRequest request, RequestContext context) => new(State.Topics | State.Records);

    public AuditAuthor AuthorOf(ListOffsetsRequest request) => AuditAuthor.None;

    public async Task<ListOffsetsResponse> AuthorizeAsync(
        ListOffsetsRequest request, Authorizer<ListOffsetsRequest, ListOffsetsResponse> user)
    {
        var results = await EachAsync(
            request.Topics,
            t => user.OnTopic(AclOperation.Describe, t.Name) ? null : Failed(t, TopicDenied),
            async rest => (await user.PassAsync(request with { Topics = rest })).Topics);
        return new(0, results);
    }

    public ListOffsetsResponse ErrorResponse(ListOffsetsRequest request, KafkaError error, string? message = null) =>
        new(0, [.. request.Topics.Select(t => Failed(t, error))]);

    public async Task<ListOffsetsResponse> HandleAsync(ListOffsetsRequest request, RequestContext context)
    {
        var response = await FindOffsetsAsync(request, context.Client, context.Aborted);
        StartReports.Listed(response, context.Client);
        return response;
    }

    public async Task<ListOffsetsResponse> FindOffsetsAsync(ListOffsetsRequest request, KafkaClient? reader, CancellationToken ct)
    {
        var (response, wasStale) = await ListAsync(request, reader, ct);
        return wasStale ? (await ListAsync(request, reader, ct)).Response : response;
    }

    private static ListedOffsetsTopic Failed(ListOffsetsTopic topic, KafkaError error) =>
        new(topic.Name, [.. topic.Partitions.Select(p => new ListedOffset(p.Index, error))]);

    private async Task<(ListOffsetsResponse Response, bool WasStale)> ListAsync(
        ListOffsetsRequest request, KafkaClient? reader, CancellationToken ct)
    {
        var view = brokers.Known is { IsPrimary: true } ? brokers.Last : router.ViewFor(await brokers.ReadAsync(ct), reader);
        var choice = request.ReplicaId == ListOffsetsRequest.DebuggingReplicaId ? ReaderChoice.Follower : ReaderChoice.None;
        var wanted = new List<Wanted>();
        foreach (var topic in request.Topics)
        {
            foreach (var partition in topic.Partitions)
            {
                wanted.Add(Decide(Ask.ListFixedOffset, topic.Name, partition) == Verdict.Redirect
                    ? new Wanted(partition, null, KafkaError.NotLeaderOrFollower)
                    : await FindAsync(topic.Name, partition, ct));
            }
        }

        var isolation = request.IsolationLevel == 0 ? Isolation.All : Isolation.Committed;
        var known = wanted.FindAll(w => w.Partition is not null);
        var lookups = known.ConvertAll(w => new ChannelTime(w.Partition!.Channel, w.Asked.Timestamp) { TopicId = w.Partition.TopicId });

        // The view may be a moment old, so the leaders check for themselves that this cluster is the primary. A secondary that serves its
        // copies on purpose skips that: it stands in, or its configuration has no Kafka address for the primary.
        var readsCopy = known.Exists(w => Decide(Ask.ListFixedOffset, w.Partition!.Topic, w.Asked) == Verdict.ServeCopy);
        var isBarrier = reader is not null && choice != ReaderChoice.Follower && !readsCopy;
        var options = new LookupOptions(isolation, DelaysFetches: reader is { ToldEnds.Count: > 0 }, isBarrier);
        var found = new Queue<FoundOffset?>(await reads.LookUpAsync(lookups, options, ct));
        var stale = known.Zip(found).Where(pair => pair.Second?.Error == ApiErrorCode.NotFound).ToList();
        stale.ForEach(pair => topics.Forget(pair.First.Partition!));
        foreach (var (asked, end) in known.Zip(found).Where(pair => pair is ({ Asked.Timestamp: ChannelTime.Latest }, { Error: null })))
        {
            reader?.AwaitedEnds.Add(asked.Partition!, end!.Lsn);
        }

        var answers = new Queue<ListedOffset>(wanted.Select(w => (w.Partition is null ? null : found.Dequeue()) switch
        {
            null => new ListedOffset(w.Asked.Index, w.Error),
            { Error: null } offset when DependsOnEnd(w.Asked, offset)
                && Decide(Ask.ListEndOffset, w.Partition!.Topic, w.Asked) == Verdict.Redirect => RefuseEnd(w.Asked, reader!),
            { Error: null } offset => new ListedOffset(w.Asked.Index, KafkaError.None, offset.Timestamp, offset.Lsn - 1),
            { Error: ApiErrorCode.NotFound } => new ListedOffset(w.Asked.Index, KafkaError.UnknownTopicOrPartition),
            { Error: ApiErrorCode.ReplicateViolation } => new ListedOffset(w.Asked.Index, KafkaError.NotLeaderOrFollower),
            _ => new ListedOffset(w.Asked.Index, KafkaError.CorruptMessage),
        }));
        var topicAnswers = request.Topics.Select(t => new ListedOffsetsTopic(t.Name, [.. t.Partitions.Select(_ => answers.Dequeue())]));
        return (new ListOffsetsResponse(0, [.. topicAnswers]), stale.Count > 0);

        // The gateway's own lookups are for DeleteRecords, which the nodes of a secondary reject.
        Verdict Decide(Ask ask, string topic, ListOffsetsPartition partition) =>
            reader is null ? Verdict.Serve : router.Decide(ask, view, reader, topic, partition.Index, choice);
    }

    /// <summary>Later records change neither the start, nor a message that was found for a time.</summary>
    private static bool DependsOnEnd(ListOffsetsPartition asked, FoundOffset found) =>
        asked.Timestamp != ChannelTime.Earliest && (asked.Timestamp < 0 || found.Lsn == 0);

    // Only the link between the clusters may be broken, so the client's next Metadata names the primary.
    private ListedOffset RefuseEnd(ListOffsetsPartition asked, KafkaClient reader)
    {
        reader.EndRefusedAt = time.GetTimestamp();
        return new ListedOffset(asked.Index, KafkaError.NotLeaderOrFollower);
    }

    private async ValueTask<Wanted> FindAsync(string topic, ListOffsetsPartition asked, CancellationToken ct)
    {
        try
        {
            var partition = await topics.FindAsync(topic, asked.Index, ct);
            return partition is null ? new Wanted(asked, null, KafkaError.UnknownTopicOrPartition)
                : asked.Timestamp == LatestTiered ? new Wanted(asked, null, KafkaError.None)
                : new Wanted(
                    asked.Timestamp == EarliestLocal ? asked with { Timestamp = ChannelTime.Earliest } : asked,
                    partition,
                    KafkaError.RequestTimedOut);
        }
        catch (ApiException e)
        {
            return new Wanted(asked, null, e.ToKafka());
        }
    }

    /// <summary>A time in a partition, and its error if no leader gives a result.</summary>
    private sealed record Wanted(ListOffsetsPartition Asked, KnownPartition? Partition, KafkaError Error);
}
