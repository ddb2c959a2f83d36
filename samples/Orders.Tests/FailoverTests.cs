using System.Threading.Channels;
using Microsoft.Extensions.Logging.Abstractions;

namespace Baton.Orders.Tests;

public sealed class FailoverTests(BatonFixture baton) : IClassFixture<BatonFixture>
{
    [Fact]
    public async Task Every_order_is_shipped_in_order_although_the_leader_is_killed()
    {
        using var timeout = new CancellationTokenSource(TimeSpan.FromMinutes(2));
        var shipped = Channel.CreateUnbounded<string>();
        using var producer = new OrderProducer(baton.BootstrapServers);
        using var consumer = new OrderConsumer(baton.BootstrapServers, item => shipped.Writer.TryWrite(item), NullLogger.Instance);
        await producer.PlaceAsync("alice", "first", timeout.Token);
        await consumer.StartAsync(timeout.Token);
        await shipped.Reader.WaitToReadAsync(timeout.Token);

        List<string> placed = ["first"];
        for (var i = 0; i < 20; i++)
        {
            placed.Add($"item-{i}");
            await Task.WhenAll(
                producer.PlaceAsync("alice", placed[^1], timeout.Token),
                i == 10 ? baton.KillLeaderAsync("orders") : Task.CompletedTask);
        }

        // Delivery is at least once.
        var distinct = shipped.Reader.ReadAllAsync(timeout.Token).Distinct(StringComparer.Ordinal);
        Assert.Equal(placed, await distinct.Take(placed.Count).ToListAsync(timeout.Token));
        await consumer.StopAsync(timeout.Token);
    }
}
