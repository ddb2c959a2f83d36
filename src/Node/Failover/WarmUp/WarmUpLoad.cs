using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Log.Producers;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Json;
using Baton.Edge.Fetch;
using Baton.Edge.Links;
using Baton.Edge.Produce;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Baton.Kafka.Records;
using Baton.Node.Metadata.Store;
using Baton.Node.Recovery;
using Baton.Node.Recovery.Feed;
using FetchRequest = Baton.Core.Http.Messages.FetchRequest;
using HeartbeatRequest = Baton.Kafka.Messages.HeartbeatRequest;
using HeartbeatResponse = Baton.Kafka.Messages.HeartbeatResponse;

namespace Baton.Node.Failover.WarmUp;

/// <summary>
/// What the control plane, a gateway and a follower ask of a new leader. The node opens a topic and the metadata and serves them. At each
/// further term it takes them over from its own journal, and serves them again.
/// </summary>
internal sealed class WarmUpLoad(ScratchNode node, CancellationToken ct)
{
    /// <summary>Enough for a takeover to read the manifests by a query.</summary>
    public const int Partitions = 20;

    /// <summary>Enough for the journal to have an incremental checkpoint, and blocks after it.</summary>
    public const int BlocksPerTerm = 30;

    /// <summary>The first term's states are those of empty channels, so only the third restores producers.</summary>
    public const int Terms = 3;

    private const string Name = "scratch";

    private readonly string[] _channels = [.. Enumerable.Range(0, Partitions).Select(p => PartitionChannels.NameOf(Name, p, 1))];
    private readonly byte[] _batch = RecordBatch.Of([new KafkaRecord(0, Timestamp: 1, Key: null, Value: new byte[256], Headers: [])]);
    private long _topicId;
    private long _lastLsn;
    private SessionPosition _session;

    /// <summary>Fails if the node rejects anything.</summary>
    public async Task RunAsync()
    {
        await node.Channels.OpenAsync(MetadataChannel.Name, term: 1);
        var creation = MetadataWrite.Of(new CreateTopic(Name, Partitions, ReplicationFactor: 1));
        _topicId = (await node.Coordinators.Require().Store.WriteAsync(creation, ct)).LastLsn;
        var member = await JoinGroupAsync();
        for (var term = 1; term <= Terms; term++)
        {
            await LeadAsync(term, member);
        }

        var probe = PeerRoutes.ProbeNode.With(InQuery.Node, "other").With(InQuery.Incarnation, 1).With(InQuery.TimeoutMs, 1);
        await node.SendAsync(probe, body: null, ct);
    }

    private async Task LeadAsync(long term, JoinGroupResponse member)
    {
        // As in a failover, batches and a follower already wait when the channels are opened.
        var feed = await new FeedClient(node.Link, LinkApi.Replicate, new FollowSettings()).OpenAsync("follower", ct);
        var (call, lsn) = _lastLsn == 0 ? (FeedCall.Bounds, 1) : (FeedCall.Position, _lastLsn);
        var compared = Task.WhenAll(_channels.Select(c => feed.QueryAsync(new LogQuery(call, c, term, lsn, long.MaxValue), ct)));
        var produced = ProduceAsync(term);
        var open = new OpenChannelsRequest([.. _channels.Prepend(MetadataChannel.Name).Select(c => new ChannelAtTerm(c, term))]);
        await node.SendAsync(PeerRoutes.OpenChannels, JsonContent.Create(open, options: BatonJson.Options), ct);
        await Task.WhenAll(produced, compared, node.Channels.WaitForTermAsync(MetadataChannel.Name, term, ct));

        // The journal would write these states only after a second, and the next term restores them.
        await Task.WhenAll(_channels.Select(channel => node.Channels.Led(channel).Snapshots.SaveStateAsync(ct)));

        using var following = CancellationTokenSource.CreateLinkedTokenSource(ct);
        Task subscribed = Task.WhenAll(_channels
            .Select((channel, id) => new FeedRequest(id, channel, term, ReplicaMode.Sync, _lastLsn - 1))
            .Select(request => feed.SubscribeAsync(request, following.Token)));
        await FetchAsync(term, fromLsn: 1);
        var heartbeat = new HeartbeatRequest(Name, member.Generation, member.MemberId, null);
        await CallGroupAsync<HeartbeatResponse>(GroupRoutes.HeartbeatGroup, heartbeat);
        await CommitAsync(member);
        for (var block = 1; block < BlocksPerTerm; block++)
        {
            await Task.WhenAll(ProduceAsync(term), feed.PollAsync([(0, _lastLsn)], ct));
            await FetchAsync(term, _lastLsn);
        }

        await following.CancelAsync();
        await subscribed.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task ProduceAsync(long term)
    {
        // Each producer writes two batches.
        var stamp = new KafkaStamp(KafkaStamp.FirstGatewayId + (_lastLsn / 2), Epoch: 0, FirstSequence: (int)(_lastLsn % 2));
        var responses = await Task.WhenAll(_channels
            .Select(channel => new BatchHeader(channel, term, stamp, IsPipelined: false) { TopicId = _topicId })
            .Select(header => node.Link.CallAsync(LinkApi.Produce, ProduceMessages.Write(header, _batch), ct)));
        foreach (var response in responses.Select(bytes => ProduceMessages.ReadResponse(bytes.Span)))
        {
            _lastLsn = response.Written?.LastLsn ?? throw new InvalidOperationException($"A batch was rejected: {response.Problem}");
        }
    }

    private async Task FetchAsync(long term, long fromLsn)
    {
        var fetch = new FetchRequest([.. _channels.Select(c => new ChannelToFetch(c, fromLsn, term, 16 * 1024) { TopicId = _topicId })]);
        var request = FetchMessages.Write(new SessionRequest(_session, fetch, RoomBytes: 1024 * 1024));
        var response = FetchMessages.ReadResponse(await node.Link.CallAsync(LinkApi.Fetch, request, ct));
        _session = response.Position;
        if (response.Reads.FirstOrDefault(read => read.Found.Bytes == 0) is { } empty)
        {
            throw new InvalidOperationException($"A fetch from LSN {fromLsn} returned nothing: {empty.Found}");
        }
    }

    private async Task<JoinGroupResponse> JoinGroupAsync()
    {
        // In version 3, one request is enough to join.
        var join = new JoinGroupRequest(Name, 60_000, 60_000, MemberId: "", InstanceId: null, Name, [new(Name, default)]);
        var member = await CallGroupAsync<JoinGroupResponse>(GroupRoutes.JoinGroup.With(InQuery.VersionNumber, 3), join);
        var sync = new SyncGroupRequest(Name, member.Generation, member.MemberId, null, null, null, [new(member.MemberId, default)]);
        await CallGroupAsync<SyncGroupResponse>(GroupRoutes.SyncGroup, sync);
        return member;
    }

    private async Task CommitAsync(JoinGroupResponse member)
    {
        OffsetCommitTopic[] offsets = [new(Name, [new(Index: 0, _lastLsn)])];
        var commit = new OffsetCommitRequest(Name, member.Generation, member.MemberId, InstanceId: null, RetentionTimeMs: -1, offsets);
        var response = await CallGroupAsync<OffsetCommitResponse>(GroupRoutes.CommitGroup, commit);
        if (response.Topics[0].Partitions[0].Error is not KafkaError.None and var error)
        {
            throw new InvalidOperationException($"An offset commit was rejected: {error}");
        }
    }

    private async Task<TResponse> CallGroupAsync<TResponse>(HttpRoute route, object request)
    {
        var api = KafkaApi.All.Single(a => a.Request == request.GetType());
        var body = await node.SendAsync(route, new ReadOnlyMemoryContent(MessageCodec.WriteBody(api, request)), ct);
        return (TResponse)MessageCodec.ReadAnswer(api, body);
    }
}
