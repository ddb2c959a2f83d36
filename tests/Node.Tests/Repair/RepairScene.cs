using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata.Topics;
using Baton.Core.Monitoring.Status;
using Baton.Core.Repair;
using Baton.Edge.Status;
using Baton.Node.Log.Channels;
using Baton.Node.Tests.Coordination.Transactions;
using Baton.Node.Tests.Harness;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.Verification;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Node.Tests.Repair;

/// <summary>A leader and a second node, on a storage of their own. The test does the control plane's part of a repair.</summary>
internal sealed class RepairScene : IAsyncDisposable
{
    private readonly Dictionary<string, long> _terms = new(StringComparer.Ordinal);
    private TestControlPlane _plane = null!;

    public IWalStorage Storage { get; private set; } = null!;

    public TestNode Leader { get; private set; } = null!;

    public TestNode Other { get; private set; } = null!;

    /// <summary>The channels that the other node follows.</summary>
    public HashSet<string> Replicated { get; } = new(StringComparer.Ordinal);

    public ChannelTable Channels => Leader.Services.GetRequiredService<ChannelTable>();

    public IEnumerable<ServiceProblem> Problems =>
        Leader.Services.GetServices<IProblemSource>().SelectMany(s => s.Problems()).Where(p => p.Kind == ServiceProblem.Channel);

    public static async Task<RepairScene> StartAsync(NodeFixture fixture)
    {
        var plane = await TestControlPlane.StartAsync(fixture, ("Storage:ConnectionString", fixture.NewAccount()));
        var scene = new RepairScene { _plane = plane, Storage = fixture.Logs(plane.Account) };
        (string, string)[] settings =
        [
            ("Node:MaxRecentBytes", "0"), ("Node:HeartbeatIntervalMs", "20"),
            ("Follow:RetryDelayMs", "10"), ("Follow:RetryMaxDelayMs", "50"),
        ];
        scene.Leader = await TestNode.StartAsync(fixture, scene._plane, "leader", settings);
        scene.Other = await TestNode.StartAsync(fixture, scene._plane, "other", settings);
        await Task.WhenAll(scene.Leader.JoinedAsync(), scene.Other.JoinedAsync());
        return scene;
    }

    /// <summary>Runs one step of a job to its end. <paramref name="grant"/> sees every response.</summary>
    public static async Task<RepairView> RunAsync(TestNode node, RepairRequest request, Action<RepairView>? grant = null)
    {
        RepairView view = null!;
        await Eventually.HoldsAsync(
            async () =>
            {
                view = await TestNode.OkAsync<RepairView>(node.PostAsync("repair", request, node.Control));
                grant?.Invoke(view);
                return !view.Running;
            },
            "the repair job ends");
        return view;
    }

    /// <summary>Flips a bit, in <paramref name="text"/> or else in the middle of the blob.</summary>
    public static async Task DamageAsync(IAppendBlobs blobs, string blob, string? text = null)
    {
        var bytes = new byte[1024 * 1024];
        var length = await blobs.ReadAsync(blob, 0, bytes, default);
        bytes[text is null ? length / 2 : bytes.AsSpan().IndexOf(System.Text.Encoding.UTF8.GetBytes(text))] ^= 1;
        await blobs.DeleteAsync(blob, default);
        await blobs.CreateAsync(blob, default);
        await blobs.AppendAsync(blob, 0, bytes.AsMemory(0, length), default);
    }

    public TestPartition Partition(string channel) => new(() => Leader, channel);

    /// <summary>Opens channels from storage at their next term, as after a crash, and waits until each is open or has failed.</summary>
    public async Task OpenAsync(params string[] channels)
    {
        Array.ForEach(channels, c => _terms[c] = _terms.GetValueOrDefault(c) + 1);
        Assign();
        await Eventually.HoldsAsync(() => channels.All(c => Channels.TermSeen(c) >= _terms[c]), "the openings end");
        await Task.WhenAll(Channels.Held().Select(led => led.Snapshots.SaveStateAsync(default)));
    }

    public Task FollowsAsync(string channel) => Eventually.HoldsAsync(
        async () => await Other.StatusAsync(channel) is { Following: FollowState.Following } status
            && (status.Term, status.LastLsn) == (_terms[channel], Channels.Led(channel).Log.LastDurableLsn),
        $"the replica of {channel} has caught up");

    public Task<RepairView> ScanAsync(string id) => RunAsync(Leader, new RepairRequest(id, Scan: [.. _terms.Keys]));

    public Task<RepairView> ApplyAsync(string id) => RunAsync(Leader, new RepairRequest(id, Apply: [.. _terms.Keys]), view =>
    {
        foreach (var waiting in view.Channels.Where(r => r.Status == RepairStatus.Waiting))
        {
            _terms[waiting.Channel] = waiting.Term + RepairTerms.Count;
        }

        Assign();
    });

    /// <summary>Repairs all channels, and checks that nothing is left to repair or to report.</summary>
    public async Task<IReadOnlyList<ChannelRepair>> RepairAsync()
    {
        await ScanAsync("first");
        var repairs = (await ApplyAsync("first")).Channels;
        foreach (var r in repairs)
        {
            Assert.True(r.Status == RepairStatus.Repaired, r.Error);
        }

        Assert.Empty((await ScanAsync("second")).Channels.SelectMany(r => r.Damage.Append(r.Error)));
        Assert.Empty(Problems);
        var verifier = new WalVerifier(Storage, new WalOptions(), TestMachine.Time);
        foreach (var manifest in await verifier.ReadJournalsAsync(await Storage.ReadManifestsAsync([.. _terms.Keys], default), default))
        {
            Assert.Empty((await verifier.VerifyAsync(manifest, null, default)).Damages);
        }

        return repairs;
    }

    public async Task CompactAsync(string channel)
    {
        var config = new Dictionary<string, string>(StringComparer.Ordinal) { ["cleanup.policy"] = "compact", ["segment.ms"] = "1" };
        await Eventually.HoldsAsync(
            async () =>
            {
                await Channels.Led(channel).Partition!.Cleanup.RunAsync(() => TopicPolicy.Of(config, TopicDefaults.Standard), default);
                return (await Storage.ReadManifestAsync(channel, default))!.Manifest is { Compacted: not null, FirstLsn: > 1 };
            },
            "the log is compacted");
    }

    public async ValueTask DisposeAsync()
    {
        await Other.DisposeAsync();
        await Leader.DisposeAsync();
        await _plane.DisposeAsync();
    }

    private void Assign()
    {
        foreach (var channels in _terms.GroupBy(t => t.Value, t => t.Key))
        {
            _plane.Assign(Leader.Id, channels.Key, [.. channels]);
        }

        _plane.Unassign(Other.Id, keep: [.. Replicated]);
        _plane.AssignReplicas(Other.Id, ReplicaMode.Sync, [.. Replicated]);
    }
}
