using Azure.Storage.Blobs;
using Azure.Storage.Sas;
using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Roles;
using Baton.Core.Pairs.Status;
using Baton.Core.Promotion.Witness;
using Baton.Core.Runtime.Json;
using Baton.Functions.Monitoring;
using Baton.Functions.Promotion;
using Baton.Functions.Tests.Harness;
using Configuration = Baton.Core.Pairs.Configuration.ReplicateConfiguration;

namespace Baton.Functions.Tests.Promotion;

/// <summary>The control plane of cluster b with a real witness blob. Each state is written to the row and the blob.</summary>
internal sealed class WitnessScene : IAsyncDisposable
{
    private static readonly ReplicateCluster[] Both = [Clusters.A with { Token = "token-of-a" }, Clusters.B with { Token = "token-of-b" }];

    private readonly BlobContainerClient _container;
    private readonly BlobClient _blob;

    private WitnessScene(ControlPlane plane, BlobContainerClient container)
    {
        (Plane, _container, _blob) = (plane, container, container.GetBlobClient("pair"));
        Witness = Signed(BlobSasPermissions.Read | BlobSasPermissions.Create | BlobSasPermissions.Write);
    }

    public ControlPlane Plane { get; }

    public WitnessConfiguration Witness { get; }

    public Configuration FromA => new(Both, Clusters.AToB.Topology) { Topics = TopicFilter.All, MaxLagMs = 0, Witness = Witness };

    public Configuration FromB => FromA with { Topology = Clusters.BToA.Topology };

    /// <summary>A record of this pair in which a is the primary.</summary>
    public WitnessRecord OfA => new(WitnessConfiguration.PairOf(FromA), 1, "a", 7);

    /// <summary>b is the primary under RPO 0, without a witness.</summary>
    public static async Task<WitnessScene> PairAsync(string account)
    {
        var scene = await StartAsync(account);
        await scene.Plane.PutInForceAsync(scene.FromB with { Witness = null });
        return scene;
    }

    /// <summary>b is the primary, and a is listed.</summary>
    public static async Task<WitnessScene> PrimaryAsync(string account)
    {
        var scene = await StartAsync(account);
        await scene.Plane.PutInForceAsync(scene.FromB);
        await scene.WriteAsync((scene.OfA with { Primary = "b" }).Listed("a", 1));
        await scene.EnterAsync(WitnessPhase.Joining);
        await scene.EnterAsync(WitnessPhase.Protected);
        return scene;
    }

    /// <summary>b was the primary, and knows that a has won the witness.</summary>
    public static async Task<WitnessScene> ReplacedAsync(string account)
    {
        var scene = await PrimaryAsync(account);
        await scene.WriteAsync((await scene.RecordAsync()).ClaimedBy("a", "b", 3)!);
        await scene.EnterAsync(WitnessPhase.Replaced);
        return scene;
    }

    /// <summary>b is the listed secondary.</summary>
    public static async Task<WitnessScene> SecondaryAsync(string account)
    {
        var scene = await StartAsync(account);
        await scene.Plane.PutInForceAsync(scene.FromA);
        await scene.WriteAsync(scene.OfA.Listed("b", 7));
        return scene;
    }

    public WitnessConfiguration Signed(BlobSasPermissions permissions) =>
        new(_blob.Uri.AbsoluteUri) { Token = _blob.GenerateSasUri(permissions, Plane.Time.GetUtcNow().AddDays(1)).Query.TrimStart('?') };

    public async Task<WitnessRecord> RecordAsync() =>
        (await _blob.DownloadContentAsync()).Value.Content.ToObjectFromJson<WitnessRecord>(BatonJson.Options)!;

    public Task WriteAsync(WitnessRecord record) =>
        _blob.UploadAsync(BinaryData.FromObjectAsJson(record, BatonJson.Options), overwrite: true);

    public Task LoseWitnessAsync() => _container.DeleteAsync();

    public async Task<StoredRole> StandingAsync() => (await Plane.Configurations.ReadAsync(default)).Standing.Mirror!;

    public async Task<WitnessStatus> StatusAsync() =>
        (await Plane.CallAsync<MirrorRead>((f, r) => f.RunAsync(r, default))).Read<MirrorStatus>().Witness!;

    public Task<Answer> UpdateAsync(UpdateReplicateConfigurationRequest update) =>
        Plane.CallAsync<ReplicateConfigurationUpdate>((f, r) => f.RunAsync(r, Plane.Engine, default), update with { WaitMs = 60_000 });

    public ValueTask DisposeAsync() => Plane.DisposeAsync();

    private static async Task<WitnessScene> StartAsync(string account)
    {
        var options = new BlobClientOptions();
        ControlPlane.Connect(options, account);
        var container = new BlobContainerClient(account, "witness", options);
        await container.CreateAsync();
        var scene = new WitnessScene(await ControlPlane.StartAsync(account), container);
        await scene.Plane.WithTwoChannelsAsync();
        return scene;
    }

    private Task EnterAsync(WitnessPhase phase) => Plane.ApplyAsync(new PairEvent.PhaseEntered(phase));
}
