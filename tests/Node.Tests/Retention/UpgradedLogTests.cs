using System.Text.Json.Nodes;
using Azure.Data.Tables;
using Baton.Node.Tests.Harness;
using Baton.Storage.Tables;

namespace Baton.Node.Tests.Retention;

/// <summary>Logs that pass between this version and one that applied no topic configs.</summary>
public sealed class UpgradedLogTests(AzureNodeFixture fixture) : IClassFixture<AzureNodeFixture>, IAsyncLifetime
{
    private PartitionScene _scene = null!;

    private TableClient Manifests => NodeFixture.OpenAccount(fixture.ConnectionString).Tables.GetTableClient("WalManifests");

    public async Task InitializeAsync() => _scene = await PartitionScene.StartAsync(fixture, ("Node:UseJournal", "false"));

    public async Task DisposeAsync() => await _scene.DisposeAsync();

    [Fact]
    public async Task Records_of_an_earlier_version_count_their_age_from_the_upgrade()
    {
        await _scene.ProduceAsync(new Message("k", "old"));
        Assert.Null((await _scene.ListOffsetsAsync(-2)).UpgradedAt);
        var row = await RowAsync();
        var manifest = LargeValue.Read<JsonObject>(row)!;
        Assert.True(manifest.Remove("version"));
        LargeValue.Write(row, manifest);
        await Manifests.UpdateEntityAsync(row, row.ETag);
        _scene.Time.Skew += TimeSpan.FromDays(30);

        await _scene.FailOverAsync();
        _scene.Time.Skew += TimeSpan.FromDays(6);
        await _scene.CleanAsync();
        Assert.Single(await _scene.ConsumeAsync());
        Assert.NotNull((await _scene.ListOffsetsAsync(-2)).UpgradedAt);

        await _scene.FailOverAsync();
        _scene.Time.Skew += TimeSpan.FromDays(2);
        await _scene.CleanAsync();
        Assert.Empty(await _scene.ConsumeAsync());
    }

    [Fact]
    public async Task An_earlier_version_cannot_read_the_manifest_of_a_compacted_log_and_so_cannot_rewrite_it()
    {
        _scene.Configure("cleanup.policy=compact max.compaction.lag.ms=1");
        await _scene.ProduceAsync(new("k", "1"), new("k", "2"));
        _scene.Time.Skew += TimeSpan.FromSeconds(1);
        await _scene.CleanAsync();
        var row = await RowAsync();

        // This is how every released version reads it.
        var refusal = Assert.Throws<InvalidDataException>(() => LargeValue.Read<JsonObject>(row));

        Assert.Contains("compacted log (upgrade this program)", refusal.Message, StringComparison.Ordinal);
    }

    private async Task<TableEntity> RowAsync() => (await Manifests.GetEntityAsync<TableEntity>(_scene.Channel, "manifest")).Value;
}
