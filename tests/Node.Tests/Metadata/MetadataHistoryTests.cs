using Baton.Core.Cluster;
using Baton.Core.Metadata;
using Baton.Core.Repair;
using Baton.Core.Restore;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;
using Baton.Node.Cluster;
using Baton.Node.Log.Channels;
using Baton.Node.Metadata;
using Baton.Node.Tests.Harness;
using Baton.Node.Tests.Repair;
using Baton.Storage.Wal;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Node.Tests.Metadata;

public sealed class MetadataHistoryTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    private const string Channel = MetadataChannel.Name;

    private static readonly (string, string) OftenSnapshots = ("Node:SnapshotEveryRecords", "100");

    private readonly MetadataCalls _calls = new();
    private readonly List<(DateTimeOffset At, MetadataState State)> _past = [];

    [Theory, Tier(Tier.Gate)]
    [InlineData("30000", "0")]
    [ExtraData("0", "30000")]
    public async Task The_longest_window_is_exact_across_a_failover_and_what_is_older_is_deleted(string clusterMs, string topicMs)
    {
        await using var scene = await CatalogueScene.StartAsync(
            fixture, 3, OftenSnapshots, ("Wal:RetainMs", "0"), ("Wal:MaxSegmentBlocks", "3"), ("Wal:RetainRemovedMs", clusterMs));
        var config = new Dictionary<string, string>(StringComparer.Ordinal) { ["file.delete.delay.ms"] = topicMs };
        await CatalogueScene.WriteAsync(scene.Leader, new CreateTopic("orders", 1, 1, config));
        await WriteAsync(scene, seconds: 45);
        await scene.LoseAsync(scene.Leader.Id);
        await WriteAsync(scene, seconds: 15);

        await AssertExactAsync(scene.Follower, _past[30..]);
        var history = HistoryOf(scene.Follower);
        var earliest = await history.EarliestAsync(default);
        Assert.InRange(earliest, _past[20].At, _past[30].At);
        await history.AtAsync(earliest, default);
        var refusal = await Assert.ThrowsAsync<ApiException>(() => history.AtAsync(earliest.AddSeconds(-1), default));
        Assert.Contains(InWords.Time(earliest.AddMilliseconds(999)), refusal.Error.Detail, StringComparison.Ordinal);
        var manifest = await ManifestAsync(scene);
        Assert.Equal(2, manifest.Snapshots.Count);
        Assert.True(manifest.FirstLsn > _past[15].State.LastLsn);
        Assert.InRange((await SnapshotsAsync(scene)).Count, 15, 18);
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_running_restore_keeps_its_time_beyond_the_window()
    {
        await using var scene = await CatalogueScene.StartAsync(
            fixture, 1, OftenSnapshots, ("Wal:RetainMs", "0"), ("Wal:MaxSegmentBlocks", "3"), ("Wal:RetainRemovedMs", "3000"));
        await WriteAsync(scene, seconds: 5);
        var source = new RestoreSource(new TopicLogs("orders", 1), _past[4].At);
        var run = new RestoreRun("orders", source.At, "copy", Replaces: false, StartedMs: 1);
        var config = TopicCodec.Encode(new TopicProperties { Lifecycle = new TopicLifecycle.Restoring(run, source, IsEnding: false) });
        await CatalogueScene.WriteAsync(scene.Leader, new CreateTopic("before", 1, 1, config));

        await WriteAsync(scene, seconds: 15);

        await AssertExactAsync(scene.Leader, [_past[4]]);
    }

    [Fact, Tier(Tier.Gate)]
    public async Task Keeping_the_history_lists_each_container_once_and_reads_no_snapshot_within_the_window()
    {
        await using var scene = await StartWatchedAsync();

        await WriteAsync(scene, seconds: 140);

        Assert.Equal(2, _calls.Done.Count(c => c.Kind == LogCallKind.List));
        Assert.DoesNotContain(_calls.Done, c => c is { Kind: LogCallKind.Read, IsSegment: false });
        Assert.InRange((await SnapshotsAsync(scene)).Count, HistorySnapshots.MaxCount, HistorySnapshots.MaxCount + 1);
        await AssertExactAsync(await scene.AddAsync("n2"), [_past[^9], _past[70], _past[0]]);
    }

    [Theory, Tier(Tier.Gate)]
    [InlineData("swept by an earlier version")]
    [InlineData("incomplete")]
    [InlineData("damaged")]
    public async Task An_earlier_start_stands_in_for_snapshots_that_are(string fault)
    {
        await using var scene = await StartWatchedAsync();
        await WriteAsync(scene, seconds: 12);
        var blobs = fixture.Logs(scene.Account).Snapshots;

        foreach (var blob in (await SnapshotsAsync(scene)).SkipLast(2))
        {
            await (fault == "damaged" ? RepairScene.DamageAsync(blobs, blob) : blobs.DeleteAsync(blob, default));
            await (fault == "incomplete" ? blobs.CreateAsync(blob, default) : Task.CompletedTask);
        }

        await AssertExactAsync(scene.Leader, _past);
    }

    [Theory, Tier(Tier.Gate)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task A_repair_costs_only_the_history_of_the_lost_records(bool isFromMemory)
    {
        await using var scene = await CatalogueScene.StartAsync(fixture, 2, OftenSnapshots, ("Wal:MaxSegmentBlocks", "3"));
        await WriteAsync(scene, seconds: 13);
        await scene.Leader.FlushAsync();
        await scene.Leader.CheckpointAsync(rolls: true);
        var manifest = await ManifestAsync(scene);
        var lost = manifest.Segments.Last(s => s.FirstLsn <= _past[isFromMemory ? 12 : 2].State.LastLsn);
        await scene.Leader.Services.GetRequiredService<ChannelTable>().CloseAsync(Channel, manifest.Term);
        await fixture.Logs(scene.Account).Segments.DeleteAsync(lost.BlobName(Channel), default);
        await scene.LoseAsync(scene.Leader.Id);

        var leader = scene.Leader;
        await RepairScene.RunAsync(leader, new RepairRequest("job", Scan: [Channel]));
        await RepairScene.RunAsync(
            leader, new RepairRequest("job", Apply: [Channel]), v => scene.Plane.Change(s => RepairTerms.Grant(s, leader.Id, v)));
        await WriteAsync(scene, seconds: 6);

        await AssertExactAsync(leader, _past[(isFromMemory ? 12 : 6)..]);
        await AssertExactAsync(leader, _past.FindAll(past => past.State.LastLsn < lost.FirstLsn - 1));
        if (!isFromMemory)
        {
            var refusal = await Assert.ThrowsAsync<ApiException>(() => HistoryOf(leader).AtAsync(_past[2].At, default));
            Assert.Contains("lost to damage", refusal.Error.Detail, StringComparison.Ordinal);
        }
    }

    [Fact]
    public async Task An_append_whose_ticks_span_milliseconds_is_never_split()
    {
        await using var scene = await CatalogueScene.StartAsync(fixture, 1);
        await CatalogueScene.WriteAsync(scene.Leader, new CreateTopic("orders", 1, 1), new CreateConsumerGroup("g"));
        await TestMachine.AdvanceAsync(TimeSpan.FromSeconds(1));
        await scene.Leader.Coordinator().StoreAsync([.. Enumerable.Range(1, 3_000).Select(n => new CommitOffset("g", "orders", 0, n))]);
        await TestMachine.AdvanceAsync(TimeSpan.FromSeconds(1));
        var last = StateOf(scene).Groups["g"].OffsetOf("orders", 0)!;

        var during = await HistoryOf(scene.Leader).AtAsync(last.At.AddMilliseconds(-2), default);
        var before = await HistoryOf(scene.Leader).AtAsync(last.At.AddMilliseconds(-3), default);

        Assert.Equal((last, null), (during.Groups["g"].OffsetOf("orders", 0), before.Groups["g"].OffsetOf("orders", 0)));
    }

    [Fact, Tier(Tier.Gate)]
    public async Task Replays_outlive_their_requests_and_run_one_at_a_time_in_a_bounded_queue()
    {
        await using var scene = await StartWatchedAsync();
        await WriteAsync(scene, seconds: 5);
        var (history, storage, held) = (HistoryOf(scene.Leader), new TaskCompletionSource(), 0);
        _calls.Before = call => call.Kind == LogCallKind.List && ++held > 0 ? storage.Task : Task.CompletedTask;

        foreach (var (at, _) in _past[..4])
        {
            await Assert.ThrowsAnyAsync<OperationCanceledException>(() => history.AtAsync(at, new CancellationToken(canceled: true)));
        }

        await TestMachine.UntilIdleAsync();
        var refusal = await Assert.ThrowsAsync<ApiException>(() => history.AtAsync(_past[4].At, default));
        Assert.Equal((ApiErrorCode.Unavailable, 1), (refusal.Error.Code, held));
        storage.SetResult();
        await TestMachine.AdvanceAsync(TimeSpan.FromSeconds(10));
        await AssertExactAsync(scene.Leader, _past[..4]);
        Assert.Equal(4, held);
    }

    private static MetadataHistory HistoryOf(TestNode node) => node.Services.GetRequiredService<MetadataHistory>();

    private static MetadataState StateOf(CatalogueScene scene) => scene.Leader.Services.GetRequiredService<MetadataCopy>().State;

    private static async Task AssertExactAsync(TestNode node, List<(DateTimeOffset At, MetadataState State)> past)
    {
        foreach (var (at, state) in past)
        {
            Assert.Equal(state, await HistoryOf(node).AtAsync(at, default));
        }
    }

    private async Task<CatalogueScene> StartWatchedAsync()
    {
        var scene = await CatalogueScene.StartAsync(fixture, nodes: 0);
        await scene.AddConfiguredAsync("n1", b => b.Services.AddSingleton<ILogInterceptor>(_calls), OftenSnapshots);
        await scene.KnownByAllAsync();
        return scene;
    }

    /// <summary>Writes enough for a snapshot every two seconds, and notes each second's state.</summary>
    private async Task WriteAsync(CatalogueScene scene, int seconds)
    {
        for (var i = 0; i < seconds; i++)
        {
            var passing = Enumerable.Repeat<MetadataCommand[]>([new CreateConsumerGroup("x"), new DeleteConsumerGroup("x")], 25);
            await CatalogueScene.WriteAsync(scene.Leader, [new CreateConsumerGroup($"g{_past.Count}"), .. passing.SelectMany(c => c)]);
            await TestMachine.AdvanceAsync(TimeSpan.FromMilliseconds(537));
            _past.Add((TestMachine.Time.GetUtcNow(), StateOf(scene)));
            await TestMachine.AdvanceAsync(TimeSpan.FromMilliseconds(463));
        }
    }

    private async Task<WalManifest> ManifestAsync(CatalogueScene scene) =>
        (await fixture.OpenStore(scene.Account).ReadManifestAsync(Channel, default))!;

    private Task<IReadOnlyList<string>> SnapshotsAsync(CatalogueScene scene) =>
        fixture.Logs(scene.Account).Snapshots.ListAsync(Channel, default);
}
