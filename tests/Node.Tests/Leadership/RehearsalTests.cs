using Azure.Storage.Blobs;
using Azure.Storage.Blobs.Models;
using Baton.DevHost.Clusters;
using Baton.Node.Rehearsal;
using Baton.Node.Tests.Harness;
using Baton.Storage;
using Baton.Storage.Wal;
using Baton.Testing;
using Microsoft.Extensions.Logging;

namespace Baton.Node.Tests.Leadership;

/// <summary>The opening that a node tries before it joins.</summary>
public sealed class RehearsalTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    private static readonly (string, string) Rehearsing = ("Node:RehearseOpening", "true");

    [Fact]
    public async Task A_node_that_rehearses_leaves_nothing_behind_and_shows_no_channel_of_it()
    {
        var channel = NodeFixture.NewChannel();
        await using var plane = await ScriptedControlPlane.StartAsync();

        await using var node = await TestNode.LeadingAsync(fixture, plane, channel, id: "rehearsing", settings: Rehearsing);

        await NothingIsLeftAsync("rehearsing");
        Assert.DoesNotContain(await ChannelsAsync(), c => c == WalStore.RehearsalName("rehearsing"));
        Assert.DoesNotContain('~', await node.Client.GetStringAsync("metrics"));
        await node.AppendAsync(channel, "first");
        Assert.Equal(["first"], await node.TextsAsync(channel));
    }

    [Fact]
    public async Task The_warm_up_of_a_node_with_a_certificate_finishes()
    {
        await using var plane = await ScriptedControlPlane.StartAsync();
        using var folder = new TempFolder();
        using var lines = new LogLines();
        LocalCertificates.Create(folder.Path);
        var certificate = ("Tls:CertificateFile", Path.Combine(folder.Path, "node.pem"));

        await using var node = await TestNode.StartAsync(
            fixture, plane.Address, "tls", builder => builder.Logging.AddProvider(lines), Rehearsing, certificate);

        await Eventually.HoldsAsync(() => lines.Of<OpeningRehearsal>().Any(), "it says how it went");
        Assert.Matches("^Warm-up finished in [0-9]+ ms$", Assert.Single(lines.Of<OpeningRehearsal>()));
    }

    [Fact]
    public async Task The_rehearsal_comes_to_its_end_and_calls_no_control_plane()
    {
        await using var plane = await ScriptedControlPlane.StartAsync();
        using var lines = new LogLines();

        await using var node = await TestNode.StartAsync(
            fixture, plane.Address, "ends", builder => builder.Logging.AddProvider(lines), Rehearsing, ("Node:OpenWaitMs", "0"));

        await Eventually.HoldsAsync(() => Task.FromResult(lines.Of<OpeningRehearsal>().Any()), "it says how it went");
        Assert.Matches("^Warm-up finished in [0-9]+ ms$", Assert.Single(lines.Of<OpeningRehearsal>()));
        Assert.Empty(plane.Failures);
    }

    [Fact]
    public async Task What_a_node_that_died_in_its_rehearsal_left_is_deleted_by_the_next()
    {
        var channel = NodeFixture.NewChannel();
        var name = WalStore.RehearsalName("died");
        var store = fixture.OpenStore();
        await store.PrepareAsync(CancellationToken.None);
        await using (var left = await store.OpenAsync(name, 7, "died", null, CancellationToken.None))
        {
            Assert.NotEmpty(await BlobsAsync("died"));
        }

        await using var plane = await ScriptedControlPlane.StartAsync();
        await using var node = await TestNode.LeadingAsync(fixture, plane, channel, id: "died", settings: Rehearsing);

        await NothingIsLeftAsync("died");
        Assert.DoesNotContain(await ChannelsAsync(), c => c == name);
    }

    [Fact]
    public async Task A_rehearsal_does_not_reach_the_log_of_a_channel_that_is_called_as_its_own_and_deletes_no_channel_called_as_the_node()
    {
        var store = fixture.OpenStore();
        await store.PrepareAsync(CancellationToken.None);
        string[] channels = [WalStore.RehearsedChannel, "namesake"];
        foreach (var channel in channels)
        {
            await using var log = await store.OpenAsync(channel, 1, "writer", null, CancellationToken.None);
        }

        await using (var rehearsed = await store.Rehearsal("namesake").OpenAsync(channels[0], 9, "namesake", null, CancellationToken.None))
        {
            Assert.NotEmpty(await BlobsAsync("namesake"));
        }

        await store.DeleteRehearsalAsync("namesake", CancellationToken.None);

        Assert.Empty(await BlobsAsync("namesake"));
        foreach (var channel in channels)
        {
            Assert.Equal(1, (await store.ReadManifestAsync(channel, CancellationToken.None))?.Term);
        }
    }

    // A node that is slow to rehearse joins before it has cleared up.
    private Task NothingIsLeftAsync(string nodeId) =>
        Eventually.HoldsAsync(async () => (await BlobsAsync(nodeId)).Count == 0, $"{nodeId} has deleted what it rehearsed with");

    private async Task<IReadOnlyList<string>> ChannelsAsync() =>
        await new WalVerifier(BatonStorage.Open(new StorageOptions { ConnectionString = fixture.ConnectionString }), new WalOptions(), TimeProvider.System).ListChannelsAsync(CancellationToken.None);

    private async Task<List<string>> BlobsAsync(string nodeId)
    {
        var names = new List<string>();
        var segments = new BlobServiceClient(fixture.ConnectionString).GetBlobContainerClient("wal");
        await foreach (var blob in segments.GetBlobsAsync(new GetBlobsOptions { Prefix = WalStore.RehearsalName(nodeId) }))
        {
            names.Add(blob.Name);
        }

        return names;
    }
}
