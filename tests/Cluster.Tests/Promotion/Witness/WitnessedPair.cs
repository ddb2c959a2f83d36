using System.Text.Json;
using Azure.Storage.Blobs;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Pairs.Configuration;
using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Promotion.Witness;
using Baton.Core.Runtime.Json;
using Microsoft.AspNetCore.Http;

namespace Baton.Cluster.Tests.Promotion.Witness;

/// <summary>A pair under RPO 0 whose primary is <c>a</c>, and the blob of its witness.</summary>
internal sealed class WitnessedPair
{
    private readonly BlobContainerClient _container;

    private WitnessedPair(TestCluster cluster) => (Cluster, _container) = (cluster, cluster.WitnessContainer());

    /// <summary>The shortest. A primary waits a third of it before it goes on alone.</summary>
    public static TimeSpan Delay { get; } = TimeSpan.FromMilliseconds(WitnessConfiguration.MinDelayMs);

    public TestCluster Cluster { get; }

    public Region A => Cluster.A;

    public Region B => Cluster.B;

    public BlobClient Blob => _container.GetBlobClient("pair");

    /// <summary>The bodies that <see cref="Hook"/> has received.</summary>
    public List<JsonElement> HookEvents { get; } = [];

    /// <summary>A pair that the witness protects.</summary>
    public static Task ProtectedAsync(Func<WitnessedPair, Task> test) => ProtectedAsync([], test);

    public static Task ProtectedAsync(string[] settings, Func<WitnessedPair, Task> test) =>
        ProtectedAsync(CrashPoint.Plan with { Settings = settings }, test);

    public static Task ProtectedAsync(ClusterPlan plan, Func<WitnessedPair, Task> test) => TestCluster.RunAsync(plan, async cluster =>
    {
        var pair = new WitnessedPair(cluster);
        await pair.AttachAsync();
        await pair.ProtectAsync();
        await test(pair);
    });

    public static Task UnattachedAsync(string[] settings, Func<WitnessedPair, Task> test) =>
        TestCluster.RunAsync(CrashPoint.Plan with { Settings = settings }, cluster => test(new WitnessedPair(cluster)));

    /// <summary>The settings that send one kind of hook to <see cref="Hook"/>. Only this machine's address may be without TLS.</summary>
    public static string[] HookSettings(string name) =>
        [$"Hooks:{name}=http://localhost/hook", "Hooks:Secret=whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw"];

    /// <summary>Serves the hooks on the simulated network, in front of a gateway of <paramref name="region"/>.</summary>
    public void Hook(Region region, Func<IResult> respond)
    {
        Cluster.Network.Balance("localhost", [region.Gateways[0].Host]);
        Tap.Intercept(region.Gateways[0], "POST /hook", async (http, _) =>
        {
            HookEvents.Add(await http.Request.ReadFromJsonAsync<JsonElement>());
            await respond().ExecuteAsync(http);
        });
    }

    /// <summary>Attaches <c>b</c> under RPO 0, without a witness.</summary>
    public async Task AttachAsync()
    {
        await Cluster.Pair.AttachAsync();
        await Cluster.ExpectAsync("rpo 0 --yes -c a", 0, "RPO 0");
    }

    /// <summary>The configuration of <c>a</c>, with the witness.</summary>
    public async Task<ReplicateConfiguration> WithWitnessAsync()
    {
        var url = Cluster.WitnessUrl.Split('?');
        return await A.ConfigurationAsync() with { Witness = new(url[0]) { Token = url[1], DelayMs = WitnessConfiguration.MinDelayMs } };
    }

    /// <summary>Sets the witness, and waits until it lists <c>b</c>.</summary>
    public async Task ProtectAsync()
    {
        await A.UntilSucceededAsync(await A.BeginUpdateAsync(new(await WithWitnessAsync())));
        await UntilInPhaseAsync(A, WitnessPhase.Protected);
    }

    public static Task UntilInPhaseAsync(Region region, WitnessPhase phase) =>
        region.UntilStoredAsync($"is in phase {phase}", stored => stored.Standing.Mirror?.Witness?.Phase == phase);

    public static async Task<WitnessPhase?> PhaseAsync(Region region) => (await region.StoredAsync()).Standing.Mirror!.Witness?.Phase;

    public static async Task<WitnessStatus> StatusAsync(Region region) => (await region.Client.MirrorAsync()).Witness!;

    /// <summary>Delivers an urgent report of its node, which the node has not sent.</summary>
    public static async Task ReportAsync(Region region)
    {
        var report = JsonSerializer.SerializeToUtf8Bytes(new WitnessReport(region.Nodes[0].Host), BatonJson.Options);
        Assert.True(await region.Queues.Triggers[QueueNames.Urgent](report));
    }

    public async Task<WitnessRecord> RecordAsync() =>
        (await Blob.DownloadContentAsync()).Value.Content.ToObjectFromJson<WitnessRecord>(BatonJson.Options)!;

    public Task WriteAsync(WitnessRecord record) =>
        Blob.UploadAsync(BinaryData.FromObjectAsJson(record, BatonJson.Options), overwrite: true);

    public Task DeleteWitnessAsync() => _container.DeleteAsync();
}
