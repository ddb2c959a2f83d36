using System.Text.Json;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.JournalFormats;

namespace Baton.Storage.Tests.Wal;

/// <summary>
/// What the log relies on in the rows of every <see cref="IWalStorage"/>. <see cref="AppendBlobsContractTests"/> has its blobs.
/// </summary>
[RealTime("Azurite")]
public sealed class WalStorageContractTests(AzuriteFixture azurite, ModelAccounts accounts)
    : IClassFixture<AzuriteFixture>, IClassFixture<ModelAccounts>
{
    public static TheoryData<string> Kinds => ["azurite", "model account", "model"];

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_manifest_is_written_only_over_the_version_that_was_read(string kind)
    {
        var storage = await OpenAsync(kind);
        Assert.Null(await storage.ReadManifestAsync("a", default));
        var first = await storage.WriteManifestAsync(Manifest("a", 1), null, default);
        Assert.Null(await storage.WriteManifestAsync(Manifest("a", 9), null, default));

        var second = await storage.WriteManifestAsync(Manifest("a", 2), first, default);

        Assert.Null(await storage.WriteManifestAsync(Manifest("a", 9), first, default));
        var read = await storage.ReadManifestAsync("a", default);
        Assert.Equal((2L, second!.Value), (read!.Manifest.Term, read.ETag));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task Channels_are_listed_in_order_and_few_or_many_are_read_without_the_absent_ones(string kind)
    {
        var storage = await OpenAsync(kind);
        await storage.WriteDirectoryAsync(JournalDirectory.Empty, null, default);
        foreach (var channel in new[] { "c2", "c10", "c1x", "d" })
        {
            await storage.WriteManifestAsync(Manifest(channel, 1), null, default);
        }

        Assert.Equal(["c10", "c1x", "c2", "d"], await storage.ListChannelsAsync(default));
        foreach (var channels in new string[][] { ["c2", "c3", "c10"], [.. Enumerable.Range(0, 200).Select(i => $"c{i}")] })
        {
            var read = await storage.ReadManifestsAsync(channels, default);
            Assert.Equal(["c10", "c2"], read.Select(manifest => manifest.Channel).Order(StringComparer.Ordinal));
        }
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task The_directory_is_written_only_over_the_version_that_was_read(string kind)
    {
        var storage = await OpenAsync(kind);
        var handedOver = JournalDirectory.Empty.HandOver("open", "node", [("a", 1)]);
        Assert.Null(await storage.ReadDirectoryAsync(default));
        Assert.Null(await storage.ReadDirectoryVersionAsync(default));
        var first = await storage.WriteDirectoryAsync(JournalDirectory.Empty, null, default);
        Assert.Null(await storage.WriteDirectoryAsync(JournalDirectory.Empty, null, default));

        var second = await storage.WriteDirectoryAsync(handedOver, first, default);

        Assert.Null(await storage.WriteDirectoryAsync(JournalDirectory.Empty, first, default));
        var read = await storage.ReadDirectoryAsync(default);
        Assert.Equal((JsonSerializer.Serialize(handedOver), second), (JsonSerializer.Serialize(read!.Directory), read.ETag));
        Assert.Equal(second, await storage.ReadDirectoryVersionAsync(default));
    }

    [Theory]
    [MemberData(nameof(Kinds))]
    public async Task A_journal_has_the_checkpoint_that_was_written_last_until_it_is_deleted(string kind)
    {
        var rows = (await OpenAsync(kind)).Checkpoints;
        var row = new CheckpointRow("open", 2, new JournalPlace(1, 2, 3), [new JournalRange(1, 2, 3, 4)]);
        await rows.WriteAsync(1, row with { Revision = 3 }, default);

        await rows.WriteAsync(1, row, default);

        Assert.Equal(JsonSerializer.Serialize(row), JsonSerializer.Serialize(await rows.ReadAsync(1, default)));
        Assert.Null(await rows.ReadAsync(2, default));
        await rows.WriteAsync(1, null, default);
        await rows.WriteAsync(1, null, default);
        Assert.Null(await rows.ReadAsync(1, default));
    }

    private static WalManifest Manifest(string channel, long term) => new(channel, term, "node", "open", []);

    private async Task<IWalStorage> OpenAsync(string kind)
    {
        if (kind == "model")
        {
            return new ModelWalStorage().Direct();
        }

        var account = kind == "azurite" ? azurite.NewAccount() : accounts.NewAccount();
        var options = new StorageOptions { ConnectionString = account };
        var storage = new AzureWalStorage(BatonStorage.Open(options, setup: StorageFixture.DisableTimeout));
        await storage.PrepareAsync(default);
        return storage;
    }
}
