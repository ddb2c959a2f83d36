using System.Collections.Concurrent;
using Baton.Core.Access;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Links;
using Baton.Gateway.Cluster;
using Baton.Gateway.Coordination.Groups;
using Baton.Gateway.Failover.Forwarding;
using Baton.Gateway.Failover.Reports;
using Baton.Gateway.Kafka.Connections;
using Baton.Gateway.Kafka.Fetch;
using Baton.Gateway.Kafka.Messages;
using Baton.Gateway.Kafka.Requests;
using Baton.Gateway.Metadata;
using Baton.Gateway.Pairs;
using Baton.Kafka;
using Baton.Kafka.Messages;
using static Baton.Gateway.Kafka.Requests.Denials;
using FetchRequest = Baton.Kafka.Messages.FetchRequest;

namespace Baton.Gateway.Kafka.Apis;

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
    Random random,
    ClientSessions sessions,
    StartReports starts) : IKafkaHandler<FetchRequest, FetchResponse>
{
    private const int MaxWaitMs = 30_000;

    private readonly ConcurrentDictionary<LinkPeer, LeaderSession> _leaders = new();

    public VersionRange Versions => new(4, 16);

    public SecondaryRule AtSecondary => SecondaryRule.Handle;

    public SupersededRule WhenSuperseded => SupersededRule.NotLeader;

    public RequestFootprint FootprintOf(FetchRequest request, RequestContext context) => new(State.Topics | State.Records);

    public AuditAuthor AuthorOf(FetchRequest request) => AuditAuthor.None;

    public FetchRequest OnArrival(FetchRequest request, KafkaCall call)
    {
        call.Client.HasCarriedRecords = true;
        return request;
    }

    // The session is expanded first, so that quotas and rights apply to all of its partitions.
    public async Task<FetchResponse> RunAsync(FetchRequest request, RequestContext context, Serve<FetchRequest, FetchResponse> serveAsync)
    {
        // The order keeps its result until the connection's next request, so it does not get the records.
        FetchResponse? response = null;
        var previous = context.Connection.Order.QueueFetch(context.Call);
        await context.Connection.Order.RunAsync(FootprintOf(request, context), context.Call, async () =>
        {
            await previous;
            response = await sessions.HandleAsync(
                request,
                context.Version,
                context.Client.Login.Identity.Principal,
                full => context.Connection.Throttle.FetchAsync(full, context.Call, cut => serveAsync(cut, context)));
            return true;
        });
        return response!;
    }

    // The response is checked too: the ACLs may change during a long poll, and only the handler resolves an id that is not cached.
    public async Task<FetchResponse> AuthorizeAsync(FetchRequest request, Authorizer<FetchRequest, FetchResponse> user)
    {
        var error = KafkaError.None;
        var results = await EachAsync(request.Topics, DenialOf, ReadAllowedAsync);
        return new FetchResponse(0, error, 0, results);

        string? NameOf(string name, Guid id) => user.Context.Version >= FetchTopic.FirstVersionById ? topics.Cached(id)?.Name : name;

        FetchedTopic? DenialOf(FetchTopic t) =>
            NameOf(t.Name, t.TopicId) is { } name && !user.OnTopic(AclOperation.Read, name) ? Failed(t, TopicDenied) : null;

        async Task<IReadOnlyList<FetchedTopic>> ReadAllowedAsync(IReadOnlyList<FetchTopic> allowed)
        {
            var response = await user.PassAsync(request with { Topics = allowed });
            var names = response.Topics.Where(t => t.Partitions.Any(p => !p.Records.IsEmpty)).Select(t => NameOf(t.Name, t.TopicId));
            var isKnown = await KnowsAclsOfCopiesAsync(names.OfType<string>(), user.Context.Call);
            var rights = user.Context.Client.Login.CurrentRights();
            error = response.Error;
            return [.. response.Topics.Select(t => isKnown ? Checked(t, rights) : Failed(t, KafkaError.NotLeaderOrFollower))];
        }

        FetchedTopic Checked(FetchedTopic t, Rights rights)
        {
            if (NameOf(t.Name, t.TopicId) is not { } name)
            {
                return t.Partitions.All(p => p.Records.IsEmpty) ? t : Failed(t, KafkaError.UnknownTopicId);
            }

            return rights.Allow(AclOperation.Read, AclResource.Topic, name) ? t : Failed(t, TopicDenied);
        }
    }

    public FetchResponse ErrorResponse(FetchRequest request, KafkaError error, string? message = null) =>
        new(0, KafkaError.None, 0, [.. request.Topics.Select(t => Failed(t, error))]);

    public async Task<FetchResponse> HandleAsync(FetchRequest request, RequestContext context)
    {
        var call = context.Call;
        starts.Fetching(request, call);
        var began = time.GetTimestamp();
        var wait = TimeSpan.FromMilliseconds(Math.Min(Math.Min(request.MaxWaitMs, MaxWaitMs), call.MaxWait.TotalMilliseconds));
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

    private static FetchedTopic Failed(FetchTopic topic, KafkaError error) =>
        new(topic.Name, topic.TopicId, [.. topic.Partitions.Select(p => Failed(p.Index, error))]);

    private static FetchedTopic Failed(FetchedTopic topic, KafkaError error) =>
        new(topic.Name, topic.TopicId, [.. topic.Partitions.Select(p => Failed(p.Index, error))]);

    private static FetchedPartition Failed(int partition, KafkaError error) => new(partition, error, -1, -1, -1, [], -1, default);

    // A restore writes the deny ACLs together with the copy, but a gateway learns of topics and of ACLs by different calls.
    private async ValueTask<bool> KnowsAclsOfCopiesAsync(IEnumerable<string> names, KafkaCall call)
    {
        try
        {
            var copies = names.Select(name => topics.Cached(name)?.View)
                .Where(t => t is not null && TopicCodec.NamesRestore(t.Config));
            await call.Client.Login.CoverAsync(copies.Max(t => t?.TopicId) ?? 0, call.Aborted);
            return true;
        }
        catch (ApiException)
        {
            return false;
        }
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
