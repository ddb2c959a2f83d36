using Baton.Node.Tests.Harness;

namespace Baton.Node.Tests.Log.Retention;

/// <summary>Logs of a version that applied no topic configs.</summary>
public sealed class UpgradedLogTests(AzureNodeFixture fixture) : IClassFixture<AzureNodeFixture>, IAsyncLifetime
{
    private PartitionScene _scene = null!;

    public async ValueTask InitializeAsync() => _scene = await PartitionScene.StartAsync(fixture);

    public async ValueTask DisposeAsync() => await _scene.DisposeAsync();

    [Fact]
    public async Task Records_of_an_earlier_version_count_their_age_from_the_upgrade()
    {
        await _scene.ProduceAsync(new Message("k", "old"));
        Assert.Null((await _scene.ListOffsetsAsync(-2)).UpgradedAt);
        await _scene.Leader.FlushAsync();
        var (manifest, etag) = (await fixture.Logs().ReadManifestAsync(_scene.Channel, default))!;
        Assert.NotNull(await fixture.Logs().WriteManifestAsync(manifest with { Version = 0, JournalTerm = 0 }, etag, default));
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
}
