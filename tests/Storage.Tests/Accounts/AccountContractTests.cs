using Azure;
using Azure.Core.Pipeline;
using Azure.Data.Tables;
using Azure.Storage.Blobs;

namespace Baton.Storage.Tests.Accounts;

/// <summary>What Baton relies on in a storage account. Each case runs through the real SDK, on the model and on Azurite.</summary>
[RealTime("Azurite")]
public sealed partial class AccountContractTests(AzuriteFixture azurite) : IClassFixture<AzuriteFixture>
{
    public static TheoryData<string> Kinds => ["model", "azurite"];

    internal static BatonStorage Open(ModelAccount account)
    {
        var (address, transport) = (new Uri("http://storage.invalid:10000"), new HttpClientTransport(new ModelAccountHandler(account)));
        return BatonStorage.Open(
            new StorageOptions { ConnectionString = account.ConnectionString(address, address) },
            setup: client =>
            {
                TestMachine.Connect(client);
                client.Transport = transport;
            });
    }

    internal static async Task<RequestFailedException> RefusedAsync(int status, string code, Func<Task> call)
    {
        var failure = await Assert.ThrowsAnyAsync<RequestFailedException>(call);
        Assert.Equal((status, code), (failure.Status, failure.ErrorCode));
        return failure;
    }

    private BatonStorage Open(string kind) => kind == "model"
        ? Open(new ModelAccount("model", TestMachine.Time))
        : BatonStorage.Open(new StorageOptions { ConnectionString = azurite.NewAccount() }, setup: StorageFixture.DisableTimeout);

    private async Task<TableClient> NewTableAsync(string kind)
    {
        var table = Open(kind).Tables.GetTableClient("Rows");
        await table.CreateAsync();
        return table;
    }

    private async Task<BlobContainerClient> NewContainerAsync(string kind) => await Open(kind).Blobs.CreateBlobContainerAsync("logs");
}
