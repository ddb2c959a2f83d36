using Azure.Core;
using Azure.Data.Tables;
using Azure.Storage.Blobs;
using Baton.DevHost.Azurite;
using Baton.Storage.Wal.Calls;

namespace Baton.Storage.Tests;

/// <summary>One model account for a class, opened as Baton opens it. Every test uses tables and channels of its own names.</summary>
public class StorageFixture : IAsyncLifetime
{
    private readonly ModelAccounts _accounts = new();
    private Task? _prepared;

    public string ConnectionString { get; private protected set; } = "";

    public virtual async ValueTask InitializeAsync()
    {
        await _accounts.InitializeAsync();
        ConnectionString = _accounts.NewAccount();
    }

    public ValueTask DisposeAsync() => _accounts.DisposeAsync();

    public BatonStorage Open(Action<TableClientOptions>? tables = null, Action<BlobClientOptions>? blobs = null) =>
        BatonStorage.Open(new StorageOptions { ConnectionString = ConnectionString }, Connect + tables, Connect + blobs);

    /// <summary>The SDK's timer is real, and a slow machine would let it fire.</summary>
    public static void DisableTimeout(ClientOptions client) => client.Retry.NetworkTimeout = Timeout.InfiniteTimeSpan;

    /// <summary>Lets a client reach the account.</summary>
    public void Connect(ClientOptions client)
    {
        TestMachine.Connect(client);
        DisableTimeout(client);
        if (TestMachine.Time is VirtualProcess)
        {
            client.Transport = ModelAccounts.TransportTo(ConnectionString)!;
        }
    }

    /// <summary>Creates the logs' containers and table, once.</summary>
    public Task PrepareLogsAsync() => _prepared ??= new AzureWalStorage(Open()).PrepareAsync(CancellationToken.None);

    /// <summary>A table that no other test uses.</summary>
    public async Task<TableClient> NewTableAsync(Action<TableClientOptions>? options = null)
    {
        var table = Open(options).Tables.GetTableClient($"t{Guid.NewGuid():N}");
        await Open().Tables.GetTableClient(table.Name).CreateIfNotExistsAsync();
        return table;
    }
}

/// <summary>The same in Azurite: for contracts, signatures, and writers that are processes.</summary>
public sealed class AzuriteStorageFixture : StorageFixture
{
    public AzuriteAccount Account { get; } = AzuriteFixture.NewAzuriteAccount();

    /// <summary>For a real-time test in a class whose other tests must not wait for Azurite.</summary>
    public static async Task<AzuriteStorageFixture> StartAsync()
    {
        var fixture = new AzuriteStorageFixture();
        await fixture.InitializeAsync();
        return fixture;
    }

    public override async ValueTask InitializeAsync()
    {
        var azurite = new AzuriteFixture();
        await azurite.InitializeAsync();
        ConnectionString = azurite.Server.ConnectionString(Account.Name);
    }
}
