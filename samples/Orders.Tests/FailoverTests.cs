using System.Threading.Channels;
using Baton.Testing;
using Microsoft.Extensions.Logging.Abstractions;
using Xunit;

namespace Orders.Tests;

public sealed class FailoverTests
{
    [Fact]
    public async Task Every_order_is_shipped_in_order_although_the_leader_is_killed()
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(5));
        var ct = timeout.Token;
        await using var baton = await BatonCluster.StartAsync(ct);
        var shipped = Channel.CreateUnbounded<string>();
        using var producer = new OrderProducer(baton.BootstrapServers);
        using var consumer = new OrderConsumer(baton.BootstrapServers, item => shipped.Writer.TryWrite(item), NullLogger.Instance);
        await producer.PlaceAsync("alice", "first", ct);
        await consumer.StartAsync(ct);
        List<string> placed = ["first"];
        List<string> received = [await shipped.Reader.ReadAsync(ct)];

        // Orders are placed while the leader dies, and one more afterwards.
        var kill = baton.KillLeaderAsync("orders", ct);
        while (!kill.IsCompleted)
        {
            placed.Add($"item-{placed.Count}");
            await producer.PlaceAsync("alice", placed[^1], ct);
        }

        await kill;
        placed.Add("last");
        await producer.PlaceAsync("alice", "last", ct);
        while (received[^1] != "last")
        {
            received.Add(await shipped.Reader.ReadAsync(ct));
        }

        // Delivery is at least once.
        Assert.Equal(placed, received.Distinct());
        await consumer.StopAsync(ct);
    }
}
