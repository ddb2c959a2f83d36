using Azure.Data.Tables;
using Azure.Storage.Blobs.Models;

namespace Baton.Storage.Tests;

public sealed class BatonStorageTests
{
    private const string Secret = "bm90IGEga2V5IGJ1dCBzZWNyZXQ=";

    [Fact, Tier(Tier.Gate)]
    [RealTime("Azurite")]
    public async Task A_connection_string_opens_tables_and_blobs()
    {
        var azurite = await AzuriteStorageFixture.StartAsync();
        var storage = azurite.Open();
        var container = storage.Blobs.GetBlobContainerClient($"c{Guid.NewGuid():N}");

        await container.CreateAsync(PublicAccessType.None);
        await storage.Tables.GetTableClient($"t{Guid.NewGuid():N}").CreateIfNotExistsAsync();

        Assert.Equal(azurite.Account.Name, storage.Tables.AccountName);
        Assert.Equal(azurite.Account.Name, storage.Blobs.AccountName);
    }

    [Fact]
    [RealTime("Azurite")]
    public async Task An_emulator_that_is_called_localhost_takes_every_write()
    {
        var azurite = await AzuriteStorageFixture.StartAsync();
        var named = azurite.ConnectionString.Replace("127.0.0.1", "localhost", StringComparison.Ordinal);
        var table = BatonStorage.Open(new StorageOptions { ConnectionString = named }).Tables.GetTableClient($"t{Guid.NewGuid():N}");
        await table.CreateIfNotExistsAsync();
        var version = (await table.AddEntityAsync(new TableEntity("p", "r") { ["Kept"] = 1 })).Headers.ETag!.Value;

        var merge = new TableEntity("p", "r") { ["Added"] = 2 };
        await table.SubmitTransactionAsync([new TableTransactionAction(TableTransactionActionType.UpdateMerge, merge, version)]);

        var row = (await table.GetEntityAsync<TableEntity>("p", "r")).Value;
        Assert.Equal((1, 2), (row.GetInt32("Kept"), row.GetInt32("Added")));
    }

    [Theory]
    [InlineData("AccountKey=" + Secret, "AccountName")]
    [InlineData("AccountName=a", "AccountKey")]
    [InlineData("AccountName=a;AccountKey=*" + Secret, "Base-64")]
    [InlineData("AccountName=a;AccountKey=" + Secret + ";TableEndpoint=http://;BlobEndpoint=http://", "URI")]
    [InlineData("bm90IGEga2V5IGJ1dCBzZWNyZXQ", "name=value")]
    public void A_connection_string_that_cannot_be_used_is_explained_and_not_shown(string text, string part)
    {
        var failure = Assert.Throws<InvalidOperationException>(() => BatonStorage.Open(new StorageOptions { ConnectionString = text }));

        Assert.StartsWith("Setting 'Storage:ConnectionString' cannot be used.", failure.Message, StringComparison.Ordinal);
        Assert.Contains(part, failure.Message, StringComparison.Ordinal);
        Assert.DoesNotContain(Secret.TrimEnd('='), failure.ToString(), StringComparison.Ordinal);
    }

    [Fact]
    public void Missing_and_contradicting_settings_are_named()
    {
        var blob = new Uri("https://a.blob.core.windows.net");

        Assert.Contains("Storage:BlobServiceUri", Message(new StorageOptions()), StringComparison.Ordinal);
        Assert.Contains("Storage:TableServiceUri", Message(new StorageOptions { BlobServiceUri = blob }), StringComparison.Ordinal);
        Assert.Contains("https", Message(new StorageOptions { BlobServiceUri = new Uri("http://a"), TableServiceUri = blob }), StringComparison.Ordinal);
        Assert.Contains("exclude", Message(new StorageOptions { ConnectionString = "AccountName=a", BlobServiceUri = blob }), StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(0)]
    [InlineData(10_001)]
    public void A_bound_of_connections_that_makes_no_sense_is_named(int connections)
    {
        var message = Message(new StorageOptions { ConnectionString = $"AccountName=a;AccountKey={Secret}", MaxConnections = connections });

        Assert.Contains("Storage:MaxConnections", message, StringComparison.Ordinal);
        Assert.Contains("1 to 10000", message, StringComparison.Ordinal);
    }

    [Fact]
    public void Endpoints_and_an_identity_open_without_a_call()
    {
        var storage = BatonStorage.Open(new StorageOptions
        {
            BlobServiceUri = new Uri("https://a.blob.core.windows.net"),
            TableServiceUri = new Uri("https://a.table.core.windows.net"),
            ClientId = "0f8fad5b-d9cb-469f-a165-70867728950e",
        });

        Assert.Equal("a", storage.Tables.AccountName);
        Assert.Equal("a", storage.Blobs.AccountName);
    }

    private static string Message(StorageOptions options) => Assert.Throws<InvalidOperationException>(() => BatonStorage.Open(options)).Message;
}
