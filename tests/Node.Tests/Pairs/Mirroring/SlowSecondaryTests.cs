using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Protection;
using Baton.Core.Promotion;
using Baton.Core.Promotion.Witness;
using Baton.Node.Pairs.Mirroring;
using Baton.Node.Tests.Coordination.Transactions;
using Baton.Node.Tests.Harness;
using Baton.Node.Tests.Metadata;
using Microsoft.Extensions.DependencyInjection;
using static Baton.Node.Tests.Pairs.Mirroring.PairScene;

namespace Baton.Node.Tests.Pairs.Mirroring;

/// <summary>A primary with a witness. The test fetches for the secondary b.</summary>
public sealed class SlowSecondaryTests(NodeFixture fixture) : IClassFixture<NodeFixture>, IAsyncLifetime
{
    private static readonly WitnessStanding Witness = new("https://third.example/c/b", null, WitnessConfiguration.MinDelayMs, "pair");

    private CatalogueScene _scene = null!;
    private TestPartition _log = null!;

    private long Version => _scene.Plane.Replication!.Version;

    public async ValueTask InitializeAsync()
    {
        _scene = await CatalogueScene.StartAsync(fixture, nodes: 0, ("Cluster:Id", "a"));
        await _scene.AddAsync("n1");
        await _scene.KnownByAllAsync();
        _log = (await TestProducer.CreateTopicAsync(_scene, partitions: 1))[0];
    }

    public async ValueTask DisposeAsync() => await _scene.DisposeAsync();

    [Fact, Tier(Tier.Gate)]
    public async Task Writes_that_keep_timing_out_on_one_partition_are_reported_as_a_loss_although_the_lag_stays_small()
    {
        await EnterAsync(WitnessPhase.Protected, SyncPhase.On);
        await WriteAsync(TimeSpan.FromSeconds(2));
        Assert.Matches(@"\bb is slow.* to t-0 time out", await ProblemAsync());
        Assert.Null(await LossAsync());

        await WriteAsync(TimeSpan.FromSeconds(2));
        Assert.Null(await LossAsync());
        await WriteAsync(TimeSpan.FromSeconds(2));
        Assert.Null(await LossAsync());
        await WriteAsync(TimeSpan.FromSeconds(2));

        Assert.Contains("too slow", await LossAsync(), StringComparison.Ordinal);
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_primary_that_is_alone_waits_for_its_secondary_again_only_once_that_is_fast()
    {
        await EnterAsync(WitnessPhase.Alone, SyncPhase.Off);
        Assert.True(await IsCloseAsync());

        await WriteAsync(TimeSpan.FromSeconds(2));
        Assert.False(await IsCloseAsync());
        Assert.Matches(@"\bb is slow.* to t-0 would time out", await ProblemAsync());

        for (var second = 0; second < TimeoutStreak.EndsAfter.TotalSeconds; second++)
        {
            await WriteAsync(TimeSpan.FromSeconds(1));
        }

        Assert.True(await IsCloseAsync());
    }

    private T Service<T>()
        where T : notnull => _scene.Leader.Services.GetRequiredService<T>();

    private async Task EnterAsync(WitnessPhase phase, SyncPhase sync)
    {
        await TellAsync(_scene, s => s with
        {
            Peers = [new("b", $"{_scene.Plane.Address}no-such-cluster", "token", null)],
            MaxLagMs = phase == WitnessPhase.Alone ? null : 0,
            Witness = Witness with { Phase = phase, IsShared = true },
        });
        var role = RoleOf(_scene.Leader);
        await Eventually.HoldsAsync(() => role.Sync?.Phase == sync && role.CheckGroups() is null, $"RPO 0 is {sync}");
        await FetchAsync();
    }

    /// <summary>Writes a record that b confirms after <paramref name="latency"/>.</summary>
    private async Task WriteAsync(TimeSpan latency)
    {
        var (led, lsn) = (_log.Led, _log.Led.Log.LastDurableLsn + 1);
        Task write = led.PChannel!.AppendAsync(new AppendRequest([new MessageBody([1])]));
        await TestMachine.UntilIdleAsync();
        Assert.Equal(lsn, led.Log.ConfirmedLsn);
        await FetchMetadataAsync();
        await TestMachine.AdvanceAsync(latency);
        await FetchAsync();
        await write.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
    }

    private Task FetchAsync()
    {
        _log.Led.Mirror.Secondaries.Acked("b", _log.Led.Log.LastDurableLsn, Version);
        return FetchMetadataAsync();
    }

    private async Task FetchMetadataAsync()
    {
        var lsn = RoleOf(_scene.Leader).Metadata.LastLsn;
        var cut = new MirrorCut(Service<TimeProvider>().GetUtcNow(), IsSynchronous: true, true);
        var request = new MirrorMetadataRequest("b", TopicFilter.All, lsn) { WitnessUri = Witness.Uri, CutLsn = lsn, Cut = cut };
        await Service<MirrorMetadataHandler>().FetchAsync(request, default);
    }

    private async Task<string?> LossAsync() => (await Service<WitnessWatch>().ReportAsync(Version, default)).Loss;

    private async Task<bool> IsCloseAsync() => (await Service<SyncProver>().ProveAsync(Version, default)).IsClose;

    private async Task<string> ProblemAsync() =>
        Assert.Single((await Service<MirrorSurveyor>().OfClusterAsync(Version, withPartitions: false, default)).Problems);
}
