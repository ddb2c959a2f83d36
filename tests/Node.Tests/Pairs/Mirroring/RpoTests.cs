using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Protection;
using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion;
using Baton.Core.Promotion.Witness;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Edge.Fetch;
using Baton.Edge.Links;
using Baton.Node.Cluster;
using Baton.Node.Http.Requests;
using Baton.Node.Log.Channels;
using Baton.Node.Monitoring.Lag;
using Baton.Node.Promotion;
using Baton.Node.Recovery;
using Baton.Node.Tests.Coordination.Transactions;
using Baton.Node.Tests.Harness;
using Baton.Node.Tests.Metadata;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Node.Tests.Pairs.Mirroring;

/// <summary>A primary under <c>baton rpo</c>. The test gives the acknowledgements of its secondary.</summary>
public sealed class RpoTests(NodeFixture fixture) : IClassFixture<NodeFixture>, IAsyncLifetime
{
    private const string Secondary = "s";
    private const int LongMs = 30_000, LimitMs = 120_000;

    private readonly VirtualProcess _time = TestMachine.NewProcess();
    private CatalogueScene _scene = null!;
    private TestPartition _log = null!;
    private long _version;

    private MirrorRole Role => _scene.Leader.Services.GetRequiredService<MirrorRole>();

    private LedChannel MetadataLog => _scene.Leader.Services.GetRequiredService<ChannelTable>().Led(MetadataChannel.Name);

    public async ValueTask InitializeAsync()
    {
        _scene = await CatalogueScene.StartAsync(fixture, nodes: 0);
        await _scene.AddAsync("n1", _time, ("Metadata:HighWatermarkIntervalMs", "100"));
        await _scene.KnownByAllAsync();
        _log = (await TestProducer.CreateTopicAsync(_scene, partitions: 1))[0];
    }

    public async ValueTask DisposeAsync() => await _scene.DisposeAsync();

    [Fact]
    public async Task Readers_get_a_record_and_a_commit_only_once_the_secondary_has_them()
    {
        await _log.WriteAsync(Txn.Of(1), "a=1");
        await SetAsync(0, SyncPhase.On);
        Ack(1);
        var marker = _log.Led.Partition!.Transactions.WriteMarkerAsync(new(Txn.Of(1).Id, 1, true));
        await Task.WhenAll(TimesOutAsync(marker), TimesOutAsync(AppendAsync()));

        Assert.Equal(("|0", "0:a=1 |1"), (await _log.ConsumeAsync(), await _log.ConsumeAsync(Isolation.All)));
        Assert.Equal(("", "1"), (await _log.ReadAsync(), await _log.ReadAsync("isolation=all")));
        Assert.Equal((1, -1), (await _log.OffsetAsync(-1, Isolation.All), await _log.OffsetAsync(2_000, Isolation.All)));
        await Assert.ThrowsAsync<ApiException>(() => _log.Led.Partition!.Kafka.DeleteMessagesAsync(4, default));
        var poll = await PollAsync(from: 1);

        Ack(2);

        Assert.Single((await poll).Messages);
        Assert.Equal("0:a=1 |2", await _log.ConsumeAsync());
        await Eventually.HoldsAsync(() => LocalReads.VisibleLsn(Role, _log.Channel, Isolation.All) == 2, "replicas show as much");
        poll = await PollAsync(from: 3);

        await SetAsync(null, SyncPhase.Unconfirmed);

        Assert.Single((await poll).Messages);
    }

    [Fact]
    public async Task A_gateway_keeps_no_end_that_is_held_back_and_its_poll_hears_of_the_release()
    {
        await _log.WriteAsync(Txn.Of(1), "a=1");
        await SetAsync(0, SyncPhase.On);
        Ack(1);
        await TimesOutAsync(AppendAsync());
        var held = await CallAsync(default, new([new(_log.Channel, 2)], Isolation: Isolation.All));
        Assert.Equal((false, 0), (held.Reads[0].IsWatched, held.Reads[0].Found.Bytes));

        Ack(2);

        Assert.Equal([_log.Channel], (await CallAsync(held.Position, new([], WaitMs: 60_000))).Changed);

        async Task<SessionResponse> CallAsync(SessionPosition since, FetchRequest fetch) => FetchMessages.ReadResponse(
            await _log.Leader.Link.CallAsync(LinkApi.Fetch, FetchMessages.Write(new SessionRequest(since, fetch, 1_000)), default));
    }

    [Fact]
    public async Task A_stale_acknowledgement_hides_no_record_that_was_confirmed()
    {
        await SetAsync(0, SyncPhase.On);
        await TimesOutAsync(AppendAsync());

        Ack(1);
        Ack(0);

        Assert.Equal(2, (await _log.Led.Partition!.Kafka.EndsAsync(default)).EndLsn);
    }

    [Fact]
    public async Task A_new_leader_reports_no_end_until_the_secondary_has_confirmed_its_log()
    {
        await SetAsync(0, SyncPhase.On);
        await TimesOutAsync(AppendAsync(2));
        await FailOverAsync();
        Ack(1);
        var fetch = _log.FetchWhenAvailableAsync(1);

        await TimesOutAsync(_log.Led.Partition!.Kafka.EndsAsync(default));
        await TestNode.ProblemAsync(_log.Leader.Client.GetAsync($"channels/{_log.Channel}/messages"), ApiErrorCode.Unavailable);
        Assert.Equal("m m", await _log.ReadAsync("salvage=true"));
        Ack(2);

        Assert.Equal(3, (await fetch).EndLsn);
    }

    [Fact]
    public async Task A_new_leader_serves_a_fetch_through_the_reported_high_watermark_and_still_reports_no_end()
    {
        await AppendAsync();
        await SetAsync(0, SyncPhase.On);
        Ack(1);
        await Eventually.HoldsAsync(() => Role.PlaceOf(_log.Channel).HighWatermark == 1, "the leader has reported it");
        await TimesOutAsync(AppendAsync());
        await FailOverAsync();

        Assert.Equal(2, (await _log.FetchWhenAvailableAsync(0)).EndLsn);
        await TimesOutAsync(_log.Led.Partition!.Kafka.FetchAsync(2, 1_000, Isolation.All, default));
        await TimesOutAsync(_log.Led.Partition!.Kafka.EndsAsync(default));
    }

    [Fact]
    public async Task After_an_rpo_off_that_the_secondary_missed_old_transactions_add_nothing_and_offsets_jump_over_its_own()
    {
        var producer = await new TestProducer(() => _scene.Leader).InitAsync();
        var open = await producer.BeginAsync(0);
        await _log.WriteAsync(open, "a=1");
        await FillAsync((2 * SmallGap.Span) - 3);
        await SetAsync(0, SyncPhase.On);
        Ack(1);
        await TimesOutAsync(AppendAsync(count: 3));
        await SetAsync(null, SyncPhase.Unconfirmed);

        Assert.NotNull((await _log.SendAsync(open, "a=2")).Problem?.Primary);
        var written = await AppendAsync(count: 3);
        await producer.EndAsync(commit: true);
        await producer.ReachesAsync("CompleteCommit");

        Assert.Equal((2 * SmallGap.Span) - 2 + SmallGapBound.JumpLsns, written.FirstLsn);
        Assert.False(Baton.Kafka.Records.RecordBatch.First((await _log.FetchAsync(0, maxBytes: 1)).Batches).IsControl);
        var (lag, _) = (await new PartitionLagReader(_log.Led.Partition!, _time).MeasureAsync([(2 * SmallGap.Span) - 2], default)).Lags[0];
        Assert.Equal(3, lag);
    }

    [Fact]
    public async Task A_retry_is_not_told_that_its_change_is_done_before_the_secondary_has_it()
    {
        await SetAsync(0, SyncPhase.On);
        var create = new CreateTopic(TestProducer.Topic, 1, 1);

        await TestNode.ProblemAsync(CatalogueScene.SendAsync(_scene.Leader, create), ApiErrorCode.Unavailable);
        Assert.Equal(0, (await CatalogueScene.ReadAsync(_scene.Leader, "topics")).MirroredLsn);
        MetadataLog.Mirror.Secondaries.Acked(Secondary, long.MaxValue, _version);

        await TestNode.ProblemAsync(CatalogueScene.SendAsync(_scene.Leader, create), ApiErrorCode.Conflict);
    }

    [Fact]
    public async Task The_retry_of_an_append_that_only_the_leader_has_waits_for_the_secondary()
    {
        await SetAsync(0, SyncPhase.On);
        Ack(0);
        var request = new AppendRequest([new MessageBody("m"u8.ToArray())], new ProducerStamp("p", 1));
        await TimesOutAsync(_log.Led.PChannel!.AppendAsync(request));
        Assert.Equal(1, _log.Led.Log.LastDurableLsn);

        // The secondary still fetches, so the retry is admitted.
        Ack(0);
        await TimesOutAsync(_log.Led.PChannel!.AppendAsync(request));

        Ack(1);
        Assert.Equal(1, (await _log.Led.PChannel!.AppendAsync(request)).LastLsn);
    }

    [Fact]
    public async Task A_silent_secondary_stops_quiet_partitions_and_metadata_but_no_marker()
    {
        await SetAsync(LimitMs, SyncPhase.Off);
        Ack((await AppendAsync()).LastLsn);
        MetadataLog.Mirror.Secondaries.Acked(Secondary, long.MaxValue, _version);

        await ExceedLimitAsync();

        await Task.WhenAll(
            TimesOutAsync(AppendAsync()),
            TestNode.ProblemAsync(CatalogueScene.SendAsync(_scene.Leader, new CreateTopic("other", 1, 1)), ApiErrorCode.Unavailable));
        await _log.MarkAsync(Txn.Of(1), commit: false);
        var held = AppendAsync();
        Ack(1);
        Assert.Equal(3, (await held).LastLsn);
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_lag_limit_counts_what_the_cut_would_void_and_holds_under_a_new_leader()
    {
        await SetAsync(LimitMs, SyncPhase.Off);
        await AppendAsync();
        await ExceedLimitAsync();
        _log.Led.Mirror.Secondaries.Acked(Secondary, 1, _version, cut: new(0, 0));
        await TimesOutAsync(AppendAsync());

        await FailOverAsync();

        await TimesOutAsync(AppendAsync());
        Ack(1);
        Assert.Equal(2, (await AppendAsync()).LastLsn);
    }

    [Fact]
    public async Task An_empty_partition_of_a_promoted_cluster_keeps_its_start_and_end()
    {
        _scene.Plane.Replication = new ReplicateStanding(1, Replicates: false)
        {
            Mirror = new(TopicFilter.All, null, []) { PrimarySince = 1 },
        };
        await Eventually.HoldsAsync(() => Role.Metadata.Mirror?.Epoch > 0 && Role.CheckGroups() is null, "it is promoted");
        Assert.Equal(0, await _log.OffsetAsync(ChannelTime.Earliest, Isolation.All));
        Assert.Equal("|0", await _log.ConsumeAsync());

        // Version 0.9.0 gave the gap's end as the start, so a group may be there.
        Assert.Null((await _log.FetchAsync(LogGap.LsnsPerEpoch, Isolation.All)).Head.Error);

        var end = (await AppendAsync()).LastLsn;

        Assert.Equal(0, await _log.OffsetAsync(ChannelTime.Earliest, Isolation.All));
        Assert.Equal($"{end - 1}:=m |{end}", await _log.ConsumeAsync());
    }

    [Fact]
    public async Task A_primary_without_a_limit_that_was_suspended_needs_an_answer_before_the_next_write()
    {
        await SetAsync(null, SyncPhase.Off);
        _time.Pause(TimeSpan.FromSeconds(61));
        await TestMachine.AdvanceAsync(TimeSpan.FromSeconds(60));
        Assert.Equal(MirrorAccess.Changing, Role.CheckGroups());

        await ConfirmPrimaryAsync();
        Assert.Equal(1, (await AppendAsync()).LastLsn);
    }

    [Fact, Tier(Tier.Gate)]
    public async Task The_precautions_outlast_the_detach_of_a_secondary_that_has_not_heard_and_a_partition_jumps_once()
    {
        var open = await (await new TestProducer(() => _scene.Leader).InitAsync()).BeginAsync(0);
        await FillAsync((2 * SmallGap.Span) - 2);
        await SetAsync(0, SyncPhase.On);
        await SetAsync(null, SyncPhase.Unconfirmed);

        _scene.Plane.Replication = new ReplicateStanding(++_version, Replicates: false) { Mirror = new(TopicFilter.All, null, []) };
        await Eventually.HoldsAsync(() => Role.Standing?.Version == _version, "the secondary is detached");
        await FailOverAsync();

        Assert.Equal((2 * SmallGap.Span) - 1 + SmallGapBound.JumpLsns, (await AppendAsync(count: 3)).FirstLsn);
        Assert.NotNull((await _log.SendAsync(open, "a=1")).Problem?.Primary);
        await _scene.AddAsync("n3", _time);
        await _scene.LoseAsync("n2");
        _log = await TestProducer.PartitionAsync(_scene, 0);
        await Eventually.HoldsAsync(() => _log.Led.Mirror.CheckRole() is null, "the next leader knows its role");
        await FillAsync((4 * SmallGap.Span) + SmallGapBound.JumpLsns);
        Assert.Equal(
            ((4 * SmallGap.Span) + SmallGapBound.JumpLsns, SyncPhase.Unconfirmed), (_log.Led.Log.LastDurableLsn, Role.Sync!.Phase));
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_node_of_a_primary_that_is_alone_accepts_no_first_write_while_the_witness_names_the_other_cluster()
    {
        await SetAsync(null, SyncPhase.Off);
        var container = NodeFixture.OpenAccount(_scene.Account).Blobs.GetBlobContainerClient("witness");
        await container.CreateAsync();
        var (blob, record) = (container.GetBlobClient("pair"), new WitnessRecord("pair", 2, Secondary, 1));
        await blob.UploadAsync(BinaryData.FromObjectAsJson(record, BatonJson.Options));
        var witness = new WitnessStanding($"{blob.Uri}", "sig=unchecked", 10_000, "pair") { Phase = WitnessPhase.Alone };
        var alone = _scene.Plane.Replication!.Mirror! with { Witness = witness };
        _scene.Plane.Replication = new ReplicateStanding(++_version, Replicates: false) { Mirror = alone };
        var reads = _scene.Plane.Tap("MirrorRead");

        var started = (await _scene.AddAsync("n2", _time)).Services.GetRequiredService<MirrorRole>();
        await Eventually.HoldsAsync(() => reads.Requests >= 2, "the node has checked twice");
        await Eventually.HoldsAsync(() => started.Metadata.Mirror is not null, "it has the metadata");
        Assert.Equal(MirrorAccess.Changing, started.CheckGroups());
        Assert.True(started.View().IsAttaching);

        await blob.UploadAsync(BinaryData.FromObjectAsJson(record.TakenBy(Role.ClusterId, _version), BatonJson.Options), overwrite: true);
        await Eventually.HoldsAsync(() => started.CheckGroups() is null, "the node accepts writes");
        Assert.False(started.View().IsAttaching);
    }

    private static async Task TimesOutAsync(Task call) =>
        Assert.Equal(ApiErrorCode.Unavailable, (await Assert.ThrowsAsync<ApiException>(() => call)).Error.Code);

    private void Ack(long lsn) => _log.Led.Mirror.Secondaries.Acked(Secondary, lsn, _version);

    private Task<AppendResponse> AppendAsync(int count = 1) =>
        _log.Led.PChannel!.AppendAsync(new AppendRequest([.. Enumerable.Repeat(new MessageBody("m"u8.ToArray()), count)]));

    // Batches of one message that span many offsets, as compacted ones do.
    private async Task FillAsync(long lsn)
    {
        var bytes = Log.Retention.TestBatches.Of([new Log.Retention.Message("k", "v", 1_000)]);
        var request = KafkaBodies.Parse(bytes, null, false, 0);
        while (Math.Min(lsn - _log.Led.Log.LastDurableLsn, Core.Log.Wal.WalRecord.MaxPositions) is > 0 and var count)
        {
            await _log.Led.Partition!.AppendAsync(request with { Kafka = request.Kafka! with { Count = (int)count } });
        }
    }

    private async Task<Task<ReadResponse>> PollAsync(long from)
    {
        var poll = _log.Leader.ReadAsync(_log.Channel, from: from, waitMs: LongMs);
        await Eventually.HoldsAsync(() => _log.Led.PChannel!.Reads.Waiting == 1, "the reader waits");
        return poll;
    }

    private Task SetAsync(long? maxLagMs, SyncPhase phase)
    {
        MirrorPeer[] peers = [new(Secondary, $"{_scene.Plane.Address}", "token", null)];
        _scene.Plane.Replication = new ReplicateStanding(++_version, Replicates: false)
        {
            Mirror = new(TopicFilter.All, null, peers) { MaxLagMs = maxLagMs },
        };
        return Eventually.HoldsAsync(() => Role.Sync?.Phase == phase && Role.CheckGroups() is null, $"RPO 0 is {phase}");
    }

    private async Task ExceedLimitAsync()
    {
        await _time.PauseAsync(TimeSpan.FromMilliseconds(2 * LimitMs));
        await ConfirmPrimaryAsync();
    }

    private async Task ConfirmPrimaryAsync()
    {
        await Eventually.HoldsAsync(() => Role.CheckGroups() == ReturningPrimary.Refusal, "the secondary was asked in vain");
        _scene.Leader.Services.GetRequiredService<PromotionWatch>().Confirm();
    }

    private async Task FailOverAsync()
    {
        await _scene.AddAsync("n2", _time);
        await _scene.LoseAsync("n1");
        _log = await TestProducer.PartitionAsync(_scene, 0);
        await Eventually.HoldsAsync(() => _log.Led.Mirror.CheckRole() is null, "the new leader knows its role");
    }
}
