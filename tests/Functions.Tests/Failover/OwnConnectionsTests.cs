using System.Net;
using System.Net.Sockets;
using Azure.Data.Tables;
using Baton.Storage;

namespace Baton.Functions.Tests.Failover;

/// <summary>The table client of heartbeats and failovers.</summary>
[RealTime("The storage client's own pools of sockets")]
public sealed class OwnConnectionsTests
{
    [Fact]
    public async Task It_connects_while_other_calls_hold_all_of_their_connections()
    {
        using var service = new TcpListener(IPAddress.Loopback, 0);
        service.Start();
        var account = $"http://{service.LocalEndpoint}/a";
        var storage = BatonStorage.Open(
            new StorageOptions
            {
                ConnectionString = $"AccountName=a;AccountKey=a2V5;BlobEndpoint={account};TableEndpoint={account}",
                MaxConnections = 1,
            },
            tables => tables.Retry.NetworkTimeout = Timeout.InfiniteTimeSpan);
        using var over = new CancellationTokenSource(TimeSpan.FromMinutes(2), TestMachine.Time);

        var bulk = ReadAsync(storage.Tables);
        using var held = await service.AcceptSocketAsync(over.Token);
        var heartbeat = ReadAsync(storage.SingleAttemptTables);
        using var own = await service.AcceptSocketAsync(over.Token);

        Assert.False(bulk.IsCompleted);
        await over.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.WhenAll(bulk, heartbeat));

        Task ReadAsync(TableServiceClient tables) =>
            tables.GetTableClient("Nodes").GetEntityAsync<TableEntity>("p", "r", cancellationToken: over.Token);
    }
}
