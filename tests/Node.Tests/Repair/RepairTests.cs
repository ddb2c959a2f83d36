using Baton.Core.Cluster;
using Baton.Core.Metadata;
using Baton.Core.Repair;
using Baton.Node.Cluster;
using Baton.Node.Log.Channels;
using Baton.Node.Repair;
using Baton.Node.Tests.Coordination.Transactions;
using Baton.Node.Tests.Harness;
using Baton.Node.Tests.Metadata;
using Baton.Storage.Wal;
using Baton.Storage.Wal.JournalFormats;
using Baton.Storage.Wal.Store;
using Baton.Storage.Wal.Takeover;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Logging.Abstractions;

namespace Baton.Node.Tests.Repair;

public sealed class RepairTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    private const string Channel = "orders";

    [Fact]
    public async Task Damage_that_a_reader_meets_is_reported_until_it_is_repaired()
    {
        await using var scene = await DamagedAsync();
        Assert.Empty(scene.Problems);

        using var response = await scene.Leader.Client.GetAsync(new Uri($"channels/{Channel}/messages?from=2", UriKind.Relative));

        Assert.Equal($"Run `baton repair {Channel}`.", Assert.Single(scene.Problems).Fix);
        Assert.Equal(["loses offset 1"], Assert.Single(await scene.RepairAsync()).Effects(inOffsets: true));
        Assert.Equal("0:=first 2:=third 3:=fourth |4", await scene.Partition(Channel).ConsumeAsync());
    }

    [Fact]
    public async Task Damage_that_only_a_scan_has_found_is_reported_until_it_is_repaired()
    {
        await using var scene = await DamagedAsync();

        await scene.ScanAsync("dry-run");
        await RepairScene.RunAsync(scene.Leader, new RepairRequest("of-other-channels", Scan: ["other"]));

        Assert.Equal($"Run `baton repair {Channel}`.", Assert.Single(scene.Problems).Fix);
        await scene.RepairAsync();
    }

    [Fact]
    public async Task A_repair_gives_up_nothing_that_its_scan_has_not_reported()
    {
        await using var scene = await DamagedAsync();
        await scene.ScanAsync("job");
        await DamageAsync(scene, "fourth");

        Assert.Contains("changed since the scan", Assert.Single((await scene.ApplyAsync("job")).Channels).Error, StringComparison.Ordinal);

        await scene.OpenAsync(Channel);
        Assert.Equal(["loses offset 1", "loses offset 3"], Assert.Single(await scene.RepairAsync()).Effects(inOffsets: true));
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_repair_that_stops_at_any_storage_call_can_be_repeated()
    {
        await using var scene = await RepairScene.StartAsync(fixture);
        for (var (nth, isDone) = (1, false); !isDone; nth++)
        {
            var channel = $"log{nth}";
            await FillAsync(scene, channel);
            await scene.Leader.AppendAsync(channel, "journalled");
            await scene.Channels.CloseAsync(channel, 1);
            var calls = new StorageCalls();
            var store = new WalStore(
                new InterceptedLogs(scene.Storage, calls), new() { MaxAttempts = 1 }, TestMachine.Time, NullLoggerFactory.Instance);
            var repair = ActivatorUtilities.CreateInstance<LogRepair>(scene.Leader.Services);
            var remains = await (await store.Damaged.ReadRemainsAsync([channel], null, default))(channel);
            var (plan, _) = await repair.ScanAsync(remains!, withoutSecondary: false, default);
            calls.Before = StorageCalls.FailFrom(calls.Count + nth);

            var failure = await Record.ExceptionAsync(
                async () => await repair.RewriteAsync(await store.BeginRewriteAsync(channel, 2), plan, default));

            Assert.True(failure is null or WalFaultedException, $"{failure}");
            isDone = failure is null;

            // Named twice, it passes the term that the repair has spent.
            await scene.OpenAsync(channel, channel);
            await scene.RepairAsync();
            Assert.Equal(["first", "third", "fourth", "journalled"], await scene.Leader.TextsAsync(channel));
        }
    }

    [Fact]
    public async Task A_scan_may_begin_as_soon_as_a_repair_of_nothing_is_reported_as_ended()
    {
        await using var scene = await RepairScene.StartAsync(fixture);
        var jobs = scene.Leader.Services.GetRequiredService<RepairJobs>();
        for (var n = 0; n < 20; n++)
        {
            var scan = new RepairRequest($"job{n}", Scan: []);
            await Eventually.HoldsAsync(() => !jobs.Serve(scan).Running, "the scan ends");

            Assert.False(jobs.Serve(new RepairRequest(scan.Id, Apply: [])).Running);

            Assert.Null(Record.Exception(() => jobs.Serve(new RepairRequest($"job{n + 1}", Scan: []))));
        }
    }

    [Fact]
    public async Task A_job_that_dies_reports_every_channel_that_it_has_not_scanned_as_failed()
    {
        await using var scene = await RepairScene.StartAsync(fixture);
        var calls = new StorageCalls { Before = StorageCalls.FailFrom(1) };
        var store = new WalStore(
            new InterceptedLogs(scene.Storage, calls), new() { MaxAttempts = 1 }, TestMachine.Time, NullLoggerFactory.Instance);
        var jobs = ActivatorUtilities.CreateInstance<RepairJobs>(scene.Leader.Services, store, new FailingLog());
        var request = new RepairRequest("job", Scan: [.. Enumerable.Range(10, 20).Select(n => $"log{n}")]);

        await Eventually.HoldsAsync(() => !jobs.Serve(request).Running, "the job ends");

        var view = jobs.Serve(request);
        Assert.Equal(request.Scan, view.Channels.Where(r => r.Status == RepairStatus.Failed).Select(r => r.Channel));
        Every.Item(view.Channels, r => Assert.Contains("failed: There is no memory.", r.Error, StringComparison.Ordinal));
    }

    [Fact]
    public async Task A_transaction_whose_marker_is_lost_is_aborted_and_one_that_spans_the_loss_commits()
    {
        await using var scene = await RepairScene.StartAsync(fixture);
        await scene.OpenAsync(Channel);
        var (partition, journal) = (scene.Partition(Channel), scene.Leader.Services.GetRequiredService<NodeJournal>().Current!);
        await partition.WriteAsync(Txn.Of(1), "a=1");
        await partition.WriteAsync(Txn.Of(2), "b=2");
        await journal.Writers.Single().RollAsync();
        await partition.MarkAsync(Txn.Of(1), commit: false);
        await journal.Writers.Single().RollAsync();
        await partition.MarkAsync(Txn.Of(2), commit: true);
        await scene.Storage.Segments.DeleteAsync(journal.Writers.Single().Manifest.Segments[1].BlobName(Channel), default);

        var repair = Assert.Single(await scene.RepairAsync());

        Assert.Equal(["loses offset 2", "aborts the transaction at offset 0"], repair.Effects(inOffsets: true));
        await scene.Leader.AppendAsync(Channel, "3");
        Assert.Equal("1:b=2 4:=3 |5", await partition.ConsumeAsync());
        Assert.Equal(["2", "3"], await scene.Leader.TextsAsync(Channel));
    }

    [Fact]
    public async Task A_node_that_stops_saves_the_records_of_its_damaged_journal()
    {
        var account = fixture.NewAccount();
        await using var plane = await TestControlPlane.StartAsync(fixture, ("Storage:ConnectionString", account));
        await using (var node = await TestNode.LeadingAsync(fixture, plane, Channel, settings: ("Node:DrainTimeoutMs", "120000")))
        {
            await node.AppendAsync(Channel, "in memory");
            await fixture.Logs(account).Segments.DeleteAsync(JournalFormat.Segment(1).BlobName(JournalFormat.NameOf(1)), default);
        }

        await using var next = await TestNode.LeadingAsync(fixture, plane, Channel, 2, "node-2");

        Assert.Equal(["in memory"], await next.TextsAsync(Channel));
    }

    [Theory, Tier(Tier.Gate)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Metadata_whose_segment_is_deleted_is_restored_from_memory(bool isLeaderLost)
    {
        await using var scene = await CatalogueScene.StartAsync(fixture, nodes: 2);
        await scene.KnownByAllAsync();
        await CatalogueScene.WriteAsync(scene.Leader, new CreateConsumerGroup("before"));
        await scene.EqualAsync();
        var (storage, leader) = (fixture.Logs(scene.Account), scene.Leader);
        var writer = leader.Services.GetRequiredService<ChannelTable>().Led(MetadataChannel.Name).Log.Storage;
        await writer.FlushAsync(default);
        await TestMachine.AdvanceAsync(TimeSpan.FromSeconds(2));
        var manifest = (await storage.ReadManifestAsync(MetadataChannel.Name, default))!.Manifest;
        if (isLeaderLost)
        {
            await leader.Services.GetRequiredService<ChannelTable>().CloseAsync(manifest.Channel, manifest.Term);
        }

        await storage.Segments.DeleteAsync(manifest.Tail!.BlobName(manifest.Channel), default);
        if (isLeaderLost)
        {
            await scene.LoseAsync(leader.Id);
            leader = scene.Leader;
        }

        await RepairScene.RunAsync(leader, new RepairRequest("job", Scan: [manifest.Channel]));
        var view = await RepairScene.RunAsync(
            leader, new RepairRequest("job", Apply: [manifest.Channel]), v => scene.Plane.Change(s => RepairTerms.Grant(s, leader.Id, v)));

        var repair = Assert.Single(view.Channels);
        Assert.Equal((RepairStatus.Repaired, null, false), (repair.Status, repair.Error, repair.LosesRecords()));
        await CatalogueScene.WriteAsync(leader, new CreateConsumerGroup("after"));
        var added = await scene.AddAsync("n3");
        await scene.EqualAsync();
        Assert.Equal(2, added.Services.GetRequiredService<MetadataCopy>().State.Groups.Count);
    }

    private static async Task FillAsync(RepairScene scene, string channel)
    {
        await scene.OpenAsync(channel);
        foreach (var text in "first second third fourth".Split(' '))
        {
            await scene.Leader.AppendAsync(channel, text);
        }

        await scene.Leader.Services.GetRequiredService<NodeJournal>().Current!.Writers.Single(w => w.Channel == channel).RollAsync();
        await DamageAsync(scene, "second", channel);
    }

    private static Task DamageAsync(RepairScene scene, string text, string channel = Channel) =>
        RepairScene.DamageAsync(scene.Storage.Segments, new WalSegment(1, 1).BlobName(channel), text);

    private async Task<RepairScene> DamagedAsync()
    {
        var scene = await RepairScene.StartAsync(fixture);
        await FillAsync(scene, Channel);
        return scene;
    }

    /// <summary>Even the handling of a failure fails.</summary>
    private sealed class FailingLog : ILogger<RepairJobs>
    {
        public IDisposable? BeginScope<TState>(TState state)
            where TState : notnull => null;

        public bool IsEnabled(LogLevel logLevel) => true;

        public void Log<TState>(
            LogLevel logLevel, EventId eventId, TState state, Exception? exception, Func<TState, Exception?, string> formatter) =>
            throw new InvalidOperationException("There is no memory.");
    }
}
