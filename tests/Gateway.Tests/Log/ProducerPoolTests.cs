using Baton.Core.Runtime.Text;
using Baton.Edge.Producers;
using Baton.Gateway.Cluster;
using Baton.Gateway.Failover.Forwarding;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace Baton.Gateway.Tests.Log;

/// <summary>The stamps of appends: one outstanding for each producer, rising, and as few producers as it takes.</summary>
public sealed class ProducerPoolTests
{
    [Fact]
    public void The_producer_that_was_used_last_is_taken_first_with_the_next_sequence()
    {
        var pool = new ProducerPool(new ProducerIds("p", TestMachine.Ids), 10);
        var (a, b) = (pool.TryTake()!, pool.TryTake()!);
        var (first, second) = (Producer(a.Stamp), Producer(b.Stamp));
        Assert.NotEqual(first, second);
        Assert.Equal(($"{first};1", $"{second};1"), (a.Stamp, b.Stamp));
        a.Dispose();
        b.Dispose();
        Assert.Equal($"{second};2", pool.TryTake()!.Stamp);
        Assert.Equal($"{first};2", pool.TryTake()!.Stamp);
        Assert.EndsWith(";1", pool.TryTake()!.Stamp, StringComparison.Ordinal);
        Assert.Equal(3, pool.Made);
    }

    [Fact]
    public void No_stamp_is_given_out_twice_by_the_pools_of_a_process_nor_by_another_process()
    {
        ProducerIds[] processes = [new("p", TestMachine.Ids), new("p", TestMachine.Ids)];
        var pools = processes.SelectMany(ids => Enumerable.Range(0, 20).Select(_ => new ProducerPool(ids, 10))).ToList();
        var stamps = new List<string>();
        for (var round = 0; round < 5; round++)
        {
            foreach (var pool in pools)
            {
                PooledProducer[] taken = [.. Enumerable.Range(0, 10).Select(_ => pool.TryTake()!)];
                stamps.AddRange(taken.Select(t => t.Stamp));
                Array.ForEach(taken, t => t.Dispose());
            }
        }

        Assert.Equal(stamps.Count, stamps.Distinct(StringComparer.Ordinal).Count());
        Every.Item(stamps, s => Assert.True(Names.IsValidId(Producer(s)), s));
    }

    [Fact]
    public async Task Where_all_are_taken_one_waits_for_the_next_and_who_gives_up_takes_none()
    {
        var pool = new ProducerPool(new ProducerIds("p", TestMachine.Ids), 1);
        var only = pool.TryTake()!;
        Assert.Null(pool.TryTake());
        using var end = new CancellationTokenSource();
        var (gone, next) = (pool.TakeAsync(end.Token).AsTask(), pool.TakeAsync(CancellationToken.None).AsTask());
        await end.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => gone);
        await TestMachine.UntilIdleAsync();
        Assert.False(next.IsCompleted);
        only.Dispose();
        Assert.EndsWith(";2", (await next.AtOnceAsync()).Stamp, StringComparison.Ordinal);
        Assert.Equal(1, pool.Made);
    }

    [Fact]
    public async Task A_producer_that_comes_at_the_moment_in_which_its_client_hangs_up_is_given_back()
    {
        using var host = new HostBuilder().Build();
        var stopping = new Stopping(host.Services.GetRequiredService<IHostApplicationLifetime>(), TestMachine.Time);
        var pool = new ProducerPool(new ProducerIds("p", TestMachine.Ids), 1);
        for (var i = 0; i < 1_000; i++)
        {
            var only = pool.TryTake();
            Assert.True(only is not null, $"the producer is lost after {i} clients");
            using var aborted = new CancellationTokenSource();
            using var hold = new Hold(
                new HeldRequests(10),
                new RouteDemand(),
                TimeSpan.Zero,
                TimeSpan.FromMinutes(1),
                stopping,
                TestMachine.Time,
                aborted.Token);
            var next = Forwarder.TakeAsync(pool, hold);
            only.Dispose();
            await aborted.CancelAsync();
            try
            {
                (await next).Dispose();
            }
            catch (OperationCanceledException)
            {
                // Mostly: the client was first.
            }
        }
    }

    private static string Producer(string stamp) => stamp.Split(';')[0];
}
