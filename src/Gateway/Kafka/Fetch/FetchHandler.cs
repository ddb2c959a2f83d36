using System.Collections.Concurrent;
using Baton.Core.Api;
using Baton.Edge.Links;
using Baton.Gateway.Forwarding;
using Baton.Gateway.Kafka.Connections;
using Baton.Gateway.Kafka.Messages;
using Baton.Gateway.Kafka.Mirror;
using Baton.Gateway.Metadata;
using Baton.Gateway.Reports;
using Baton.Gateway.Routing;
using Baton.Kafka;
using Baton.Kafka.Messages;
using FetchRequest = Baton.Kafka.Messages.FetchRequest;

namespace Baton.Gateway.Kafka.Fetch;

/// <summary>
/// Reads for consumers. What leaders send is passed on as it is. A partition without a leader has nothing new, and no error: it would make
/// kafkajs leave its group.
/// </summary>
internal sealed class FetchHandler(
    TopicDirectory topics,
    ChannelReads reads,
    Brokers brokers,
    PairRouter router,
    ILinks links,
    RouteTable routes,
    RouteDemand demand,
    Attempts attempts,
    NodeMonitor monitor,
    AnswerMemory memory,
    Stopping stopping,
    TimeProvider time,
    Random random)
{
    private const int MaxWaitMs = 30_000;

    private readonly ConcurrentDictionary<LinkPeer, LeaderSession> _leaders = new();

    public async Task<FetchResponse> HandleAsync(FetchRequest request, KafkaCall call)
    {
        var (began, wait) = (time.GetTimestamp(), TimeSpan.FromMilliseconds(Math.Min(request.MaxWaitMs, MaxWaitMs)));
        var wanted = await ReadAsync(request, call, wait);
        if (wanted.Exists(w => w.IsTopicGone) && wanted.TrueForAll(w => w.Records.IsEmpty))
        {
            wanted = await ReadAsync(request, call, wait - time.GetElapsedTime(began));
        }

        if (wanted.Exists(w => !w.Records.IsEmpty))
        {
            call.Client.ReadAt = time.GetTimestamp();
        }

        // In the request's order, and each of its partitions: clients drop an answer that lacks one.
        var answers = new Queue<FetchedPartition>(wanted.Select(w => w.ToResponse()));
        var topicAnswers = request.Topics.Select(
            t => new FetchedTopic(t.Name, t.TopicId, [.. t.Partitions.Select(_ => answers.Dequeue())]));
        return new FetchResponse(0, KafkaError.None, 0, [.. topicAnswers]);
    }

    private async Task<List<PartitionFetch>> ReadAsync(FetchRequest request, KafkaCall call, TimeSpan wait)
    {
        var wanted = await FindAsync(request, call.Header.Version >= FetchTopic.FirstVersionById, call.Client, call.Aborted);
        var known = InServingOrder(wanted.FindAll(w => w.Partition is not null), request, call);
        if (call.Client.HasWritten)
        {
            await reads.AwaitRoutesAsync(known.Select(w => w.Partition!.Channel), call.Aborted);
        }

        var view = router.ViewFor(brokers.Last, call.Client);
        ChooseReadReplicas(known, view, request, call.Client);
        var waits = request.MinBytes > 0 && wanted.TrueForAll(w => w is { Error: KafkaError.None, ReadReplica: null })
            && !known.Exists(w => Decide(Ask.FetchAtEnd, w, view, request, call.Client) == Verdict.Redirect);
        var fetch = new PendingFetch(request, known, call, SessionOf, routes, demand, memory, attempts.Timeout, time);
        call.Keep(fetch);
        await fetch.RunAsync(waits ? wait : TimeSpan.Zero, stopping.Token);

        // The role may have changed during the wait, or before it on an idle gateway. A reset cannot be undone, so it waits longer.
        var needsRole = known.Exists(w => w.Error == KafkaError.OffsetOutOfRange) || (known.Count > 0 && brokers.Known is null);
        view = needsRole ? await brokers.ReadAsync(call.Aborted) : await brokers.AwaitLastAsync(call.Aborted);
        view = router.ViewFor(view, call.Client);
        foreach (var read in wanted)
        {
            Route(read, view, request, call.Client);
        }

        Fit(known, request.MaxBytes);
        if (router.Decide(Ask.ReadReplica, view, call.Client, choice: router.ChoiceOf(view, request.RackId, null)) == Verdict.Refer)
        {
            ReturnToPrimary(wanted.FindAll(w => w.Error == KafkaError.NotLeaderOrFollower), view, call.Client);
        }

        foreach (var stale in known.Where(w => w.IsTopicGone))
        {
            topics.Forget(stale.Partition!);
        }

        return wanted;
    }

    private void Route(PartitionFetch read, BrokerView view, FetchRequest request, KafkaClient client)
    {
        var verdict = Decide(read.Outcome, read, view, request, client);
        read.HidesEnd = verdict is Verdict.ServeWithoutEnd or Verdict.Redirect || read.Error == KafkaError.NotLeaderOrFollower;
        if (verdict == Verdict.Redirect && read.Partition is { } partition)
        {
            // The client's next Metadata names the primary for this partition alone: the others may still have records here.
            read.SendToLeader();
            client.OnFetchRefused(partition.Channel, time.GetTimestamp());
        }
    }

    private Verdict Decide(Ask ask, PartitionFetch fetch, BrokerView view, FetchRequest request, KafkaClient client) =>
        router.Decide(ask, view, client, fetch.Partition?.Topic, fetch.Index, router.ChoiceOf(view, request.RackId, fetch.Partition));

    // The error moves a consumer that takes this cluster for the leader. But librdkafka before 2.1 and Java before 3.3.2 stay at their read
    // replica through it, so every second refusal names the primary as the read replica instead. Kafka's OFFSET_OUT_OF_RANGE would move
    // them too, but it resets a consumer of the first kind.
    private static void ReturnToPrimary(List<PartitionFetch> refused, BrokerView view, KafkaClient client)
    {
        if (refused.Count > 0 && client.Referrals.CountRefusal() % 2 == 0)
        {
            refused.ForEach(partition => partition.ReferTo(view.Primary.NodeId));
        }
    }

    private void ChooseReadReplicas(List<PartitionFetch> partitions, BrokerView view, FetchRequest request, KafkaClient client)
    {
        if (string.IsNullOrEmpty(request.RackId) || view.BrokerIdOf(request.RackId) is not { } broker)
        {
            return;
        }

        foreach (var fetch in partitions)
        {
            if (Decide(Ask.ReadReplica, fetch, view, request, client) == Verdict.Refer
                && client.Referrals.TryRefer(fetch.Partition!.Channel, fetch.NextLsn - 1, time.GetElapsedTime(0)))
            {
                fetch.ReadReplica = broker;
            }
        }
    }

    /// <summary>Where the gateway has less room than the client allows, the partitions that have waited longest get it.</summary>
    private List<PartitionFetch> InServingOrder(List<PartitionFetch> partitions, FetchRequest request, KafkaCall call)
    {
        if (!call.IsCutByQuota && request.MaxBytes <= Math.Min(PendingFetch.MaxBytes, memory.ShareBytes))
        {
            return partitions;
        }

        var rotation = call.Client.Rotation;
        rotation.Begin();
        return [.. partitions.OrderBy(p => rotation.MovedAt(p.Partition!.Channel, p.NextLsn))];
    }

    // Each leader has kept to the bound by itself, and has given its first batch whole.
    private static void Fit(List<PartitionFetch> wanted, int maxBytes)
    {
        var bytes = 0L;
        foreach (var one in wanted)
        {
            bytes += one.CutTo(maxBytes - bytes, keepsFirst: bytes == 0);
        }
    }

    private async ValueTask<List<PartitionFetch>> FindAsync(FetchRequest request, bool isById, KafkaClient client, CancellationToken ct)
    {
        var wanted = new List<PartitionFetch>();
        var view = router.ViewFor(brokers.Last, client);
        try
        {
            var byId = isById ? await topics.ByIdAsync(request.Topics.Select(t => t.TopicId), ct) : null;
            foreach (var topic in request.Topics)
            {
                var name = byId is null ? topic.Name : byId.GetValueOrDefault(topic.TopicId)?.Name;
                foreach (var asked in topic.Partitions)
                {
                    if (name is null || router.Decide(Ask.Fetch, view, client, name, asked.Index) == Verdict.Redirect)
                    {
                        wanted.Add(Refused(asked, name is null ? KafkaError.UnknownTopicId : KafkaError.NotLeaderOrFollower));
                        continue;
                    }

                    // The lookup by name may have found a newer topic of that name.
                    var partition = await topics.FindAsync(name, asked.Index, ct);
                    var isOther = byId is not null && !(byId.TryGetValue(topic.TopicId, out var same)
                        && (partition is null || same.Find(asked.Index)?.Channel == partition.Channel));
                    wanted.Add(isOther ? Refused(asked, KafkaError.UnknownTopicId)
                        : partition is null ? Refused(asked, KafkaError.UnknownTopicOrPartition)
                        : new PartitionFetch(asked, partition));
                }
            }
        }
        catch (ApiException)
        {
            // The metadata has no leader, which says nothing of the remaining partitions. It is waited for only once.
            wanted.AddRange([.. request.Topics.SelectMany(t => t.Partitions).Skip(wanted.Count).Select(p => new PartitionFetch(p, null))]);
        }

        return wanted;

        static PartitionFetch Refused(FetchPartition asked, KafkaError error) => new(asked, null, error);
    }

    private LeaderSession SessionOf(RouteEntry leader) => _leaders.GetValueOrDefault(NodeConnections.PeerOf(leader)) ?? Open(leader);

    private LeaderSession Open(RouteEntry leader)
    {
        foreach (var gone in _leaders.Keys.Except(routes.LiveNodes.Select(node => NodeConnections.PeerOf(node.Leader!))))
        {
            _leaders.TryRemove(gone, out _);
        }

        var session = new LeaderSession(new Destination(leader, time, random), links, routes, attempts, monitor, time);
        return _leaders.GetOrAdd(NodeConnections.PeerOf(leader), session);
    }
}
