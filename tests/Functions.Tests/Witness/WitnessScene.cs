using System.Text.Json;
using Azure.Storage.Blobs;
using Azure.Storage.Sas;
using Baton.Core.Api;
using Baton.Core.Mirror;
using Baton.Core.Replication;
using Baton.Core.Witness;
using Baton.Functions.Mirror;
using Baton.Functions.ReplicateConfiguration;
using Baton.Functions.Tests.Doubles;
using Baton.Functions.Tests.Failover;
using Baton.Functions.Tests.Reconcile;
using Baton.Testing;
using Configuration = Baton.Core.Replication.ReplicateConfiguration;

namespace Baton.Functions.Tests.Witness;

/// <summary>The control plane of cluster b with a real witness blob. The tests play its nodes, and cluster a.</summary>
internal sealed class WitnessScene : IAsyncDisposable
{
    private static readonly ReplicateCluster[] Both = [Clusters.A with { Token = "token-of-a" }, Clusters.B with { Token = "token-of-b" }];

    private readonly BlobContainerClient _container;

    private WitnessScene(ControlPlane plane, BlobContainerClient container)
    {
        (Plane, _container, Blob) = (plane, container, container.GetBlobClient("pair"));
        Witness = Signed(BlobSasPermissions.Read | BlobSasPermissions.Create | BlobSasPermissions.Write);
    }

    public ControlPlane Plane { get; }

    public BlobClient Blob { get; }

    public WitnessConfiguration Witness { get; }

    public Configuration FromA => new(Both, Clusters.AToB.Topology) { Topics = TopicFilter.All, MaxLagMs = 0, Witness = Witness };

    public Configuration FromB => FromA with { Topology = Clusters.BToA.Topology };

    /// <summary>A record of this pair in which a is the primary.</summary>
    public WitnessRecord OfA => new(WitnessConfiguration.PairOf(FromA), 1, "a", 7);

    /// <summary>What the nodes say of the other cluster; null while it is healthy.</summary>
    public string? Loss { get; set; }

    public bool IsLossless { get; set; } = true;

    /// <summary>Runs while the metadata leader proves that the secondary is in sync.</summary>
    public Func<Task> WhileProving { get; set; } = () => Task.CompletedTask;

    /// <summary>b is the primary under RPO 0, without a witness.</summary>
    public static async Task<WitnessScene> PairAsync(string account, params (string Name, string Value)[] settings)
    {
        var scene = await StartAsync(account, settings);
        await scene.Plane.PutInForceAsync(scene.FromB with { Witness = null });
        return scene;
    }

    /// <summary>b is the primary, and a is listed.</summary>
    public static async Task<WitnessScene> PrimaryAsync(string account, params (string Name, string Value)[] settings)
    {
        var scene = await PairAsync(account, settings);
        Assert.Equal(200, (await scene.UpdateAsync(new(scene.FromB))).Status);
        await scene.RoutineAsync();
        Assert.Equal(WitnessPhase.Protected, await scene.PhaseAsync());
        return scene;
    }

    /// <summary>b is the listed secondary.</summary>
    public static async Task<WitnessScene> SecondaryAsync(string account, params (string Name, string Value)[] settings)
    {
        var scene = await StartAsync(account, settings);
        await scene.Plane.PutInForceAsync(scene.FromA);
        await scene.WriteAsync(scene.OfA.Listed("b", 7));
        return scene;
    }

    public WitnessConfiguration Signed(BlobSasPermissions permissions) =>
        new(Blob.Uri.AbsoluteUri) { Token = Blob.GenerateSasUri(permissions, DateTimeOffset.UtcNow.AddDays(1)).Query.TrimStart('?') };

    public async Task<WitnessRecord> RecordAsync() =>
        (await Blob.DownloadContentAsync()).Value.Content.ToObjectFromJson<WitnessRecord>(BatonJson.Options)!;

    public Task WriteAsync(WitnessRecord record) =>
        Blob.UploadAsync(BinaryData.FromObjectAsJson(record, BatonJson.Options), overwrite: true);

    public Task LoseWitnessAsync() => _container.DeleteAsync();

    public async Task<MirrorStanding> StandingAsync() => (await Plane.Configurations.ReadAsync(default)).Mirror!;

    public async Task<WitnessPhase?> PhaseAsync() => (await StandingAsync()).Witness?.Phase;

    public async Task<ClusterRole> RoleAsync() => ReplicateRoles.RoleOf((await Plane.MetaAsync()).Configuration, "b");

    public async Task<WitnessStatus> StatusAsync() =>
        (await Plane.CallAsync<MirrorRead>((f, r) => f.RunAsync(r, default))).Read<MirrorStatus>().Witness!;

    public Task<Answer> UpdateAsync(UpdateReplicateConfigurationRequest update, int waitMs = 60_000) =>
        Plane.CallAsync<ReplicateConfigurationUpdate>((f, r) => f.RunAsync(r, Plane.Engine, default), update with { WaitMs = waitMs });

    /// <summary>Delivers a report on the urgent queue, and waits for what it starts.</summary>
    public async Task ReportAsync()
    {
        Assert.Null((await Plane.HandleAsync(JsonSerializer.SerializeToUtf8Bytes(new WitnessReport("n1"), BatonJson.Options))).DeadLetter);
        await SettleAsync();
    }

    /// <summary>The same on the routine queue.</summary>
    public async Task RoutineAsync()
    {
        var report = JsonSerializer.Serialize(new WitnessReport("n1", IsRoutine: true), BatonJson.Options);
        Assert.Null((await Plane.AskAsync(report)).DeadLetter);
        await SettleAsync();
    }

    public Task SettleAsync() => Task.WhenAll(Plane.Engine.InstanceIds.Select(Plane.Engine.EndOfAsync));

    public ValueTask DisposeAsync() => Plane.DisposeAsync();

    private static async Task<WitnessScene> StartAsync(string account, (string Name, string Value)[] settings)
    {
        var container = new BlobContainerClient(account, "witness");
        await container.CreateAsync();
        var scene = new WitnessScene(await ControlPlane.StartAtAsync(account, new ShiftedTime(), null, settings), container);
        await scene.Plane.WithTwoNodesAsync();
        foreach (var node in scene.Plane.Nodes)
        {
            node.Mirror = scene.MirrorAsync;
            node.Witness = scene.ObserveAsync;
        }

        return scene;
    }

    private async Task<MirrorStatus> MirrorAsync()
    {
        var standing = await StandingAsync();
        var link = new MirrorLink("a", IsConnected: Loss is null, IsEqual: Loss is null, 0, 0) { CutAgeMs = 0 };
        return new MirrorStatus(TopicFilter.All, 0, standing is { HandingOverTo: null, Source: null }, 0, 0, 0, [link], [])
        {
            Sync = SyncPhase.On,
            Partitions = [],
            Cut = new CutStatus(IsLossless ? PromotionMode.Lossless : PromotionMode.KeepAll),
        };
    }

    private async Task<object> ObserveAsync(string route, long version)
    {
        if (route == "peer")
        {
            return new PeerReport(version, Loss, IsLossless) { Since = DateTimeOffset.UnixEpoch.AddYears(56) };
        }

        var proof = new SyncProof(version, IsClose: Loss is null, IsInSync: Loss is null && await PhaseAsync() == WitnessPhase.Joining);
        await (proof.IsInSync ? WhileProving() : Task.CompletedTask);
        return proof;
    }
}
