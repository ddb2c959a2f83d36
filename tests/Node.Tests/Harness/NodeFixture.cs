using System.Collections.Concurrent;
using Azure.Core;
using Azure.Data.Tables;
using Baton.Storage;
using Baton.Storage.Cluster;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.Store;
using Microsoft.Extensions.Logging.Abstractions;

namespace Baton.Node.Tests.Harness;

/// <summary>
/// One model account for the tests of a class. Its logs are beside it, in a <see cref="ModelWalStorage"/>. Every test uses
/// channels of its own names, so that none sees another's log.
/// </summary>
public class NodeFixture : IAsyncLifetime
{
    private readonly ModelAccounts _accounts = new();
    private readonly ConcurrentDictionary<string, IWalStorage> _logs = new(StringComparer.Ordinal);

    public string ConnectionString { get; private set; } = "";

    public async ValueTask InitializeAsync()
    {
        await _accounts.InitializeAsync();
        ConnectionString = _accounts.NewAccount();
        await (Logs() is AzureWalStorage azure ? azure.PrepareAsync(CancellationToken.None) : Task.CompletedTask);
    }

    public ValueTask DisposeAsync() => _accounts.DisposeAsync();

    /// <summary>A channel name that no other test uses.</summary>
    internal static string NewChannel() => $"ch-{TestMachine.Ids.NewGuid():N}"[..15];

    internal static BatonStorage OpenAccount(string account) =>
        BatonStorage.Open(new StorageOptions { ConnectionString = account }, setup: client => Connect(client, account));

    /// <summary>Tables are always the account's own, and skip the web server. A blob may be a witness in another account.</summary>
    internal static void Connect(ClientOptions client, string account)
    {
        TestMachine.Connect(client);
        if (client is TableClientOptions)
        {
            client.Transport = ModelAccounts.TransportTo(account)!;
        }
    }

    /// <summary>An account of its own, for a test of a log whose name is given.</summary>
    internal string NewAccount() => _accounts.NewAccount();

    /// <summary>An account without a cluster, for the tables of the next one.</summary>
    internal virtual Task<string> NewClusterAccountAsync() => Task.FromResult(NewAccount());

    /// <summary>The storage of an account's logs.</summary>
    internal IWalStorage Logs(string? account = null) => _logs.GetOrAdd(account ?? ConnectionString, OpenLogs);

    /// <summary>The logs as another process sees them.</summary>
    internal WalStore OpenStore(string? account = null) =>
        new(Logs(account), new WalOptions(), TestMachine.Time, NullLoggerFactory.Instance);

    /// <summary>Takes a channel over as another node would.</summary>
    internal async Task FenceAsync(string channel, long term)
    {
        await using var journal = OpenStore().NewJournal("another node", opensAtOnce: 1);
        await journal.OpenAsync(channel, term, new WalReplay(_ => ValueTask.CompletedTask));
    }

    private protected virtual IWalStorage OpenLogs(string account) => new ModelWalStorage().Direct();
}

/// <summary>Keeps the logs in the account too: for tests of what is stored, and for those that share a log with another process.</summary>
public sealed class AzureNodeFixture : NodeFixture
{
    /// <summary>A node has one account, so each test's cluster replaces the last beside the logs.</summary>
    internal override async Task<string> NewClusterAccountAsync()
    {
        var tables = OpenAccount(ConnectionString).Tables;
        foreach (var table in new[] { TableNames.ClusterState, TableNames.Nodes, TableNames.ReplicateConfig })
        {
            await tables.DeleteTableAsync(table);
        }

        return ConnectionString;
    }

    private protected override IWalStorage OpenLogs(string account) => new AzureWalStorage(OpenAccount(account));
}
