using System.Collections.Concurrent;
using Baton.Node.Log.Channels;

namespace Baton.Node.Tests.Log.Channels;

/// <summary>Which terms of a channel are opened. An opening here lasts until the test ends it.</summary>
public sealed class OpenOrdersTests
{
    private readonly ConcurrentQueue<(string Channel, long Term)> _begun = new();
    private readonly ConcurrentDictionary<string, TaskCompletionSource> _ends = new(StringComparer.Ordinal);

    [Fact]
    public async Task All_channels_begin_at_once_and_the_node_is_idle_when_the_last_has_ended()
    {
        var orders = new OpenOrders();
        Add(orders, "a", "b");
        await Eventually.HoldsAsync(() => _begun.Count == 2, "both have begun");

        End("a");
        await TestMachine.UntilIdleAsync();
        Assert.False(orders.Idle.IsCompleted);
        End("b");

        await orders.Idle.AtOnceAsync();
        Assert.Equal((0, 0L), (orders.UnderWay, orders.TermOf("a")));
    }

    [Fact]
    public async Task An_opening_whose_caller_waits_is_counted_and_hands_on_how_it_ended()
    {
        var orders = new OpenOrders();

        Assert.Equal(1, await orders.RunAsync(() => Task.FromResult(orders.UnderWay)));
        await Assert.ThrowsAsync<InvalidDataException>(() => orders.RunAsync<int>(() => throw new InvalidDataException("as told")));

        Assert.Equal(0, orders.UnderWay);
    }

    [Fact]
    public async Task The_same_again_is_no_news_and_a_higher_term_is_opened_after_the_lower_never_beside_it()
    {
        var orders = new OpenOrders();
        Assert.True(orders.Add("a", 3, OpenAsync));
        await BegunAsync("a");
        Assert.False(orders.Add("a", 3, OpenAsync));
        Assert.True(orders.Add("a", 5, OpenAsync));
        Assert.False(orders.Add("a", 4, OpenAsync));
        Assert.Equal((1, 5L), (orders.UnderWay, orders.TermOf("a")));
        End("a");
        await Eventually.HoldsAsync(() => _begun.Count == 2, "it is opened again");
        Assert.Equal([("a", 3L), ("a", 5L)], _begun);
    }

    [Fact]
    public async Task A_term_that_has_not_begun_can_be_dropped()
    {
        var orders = new OpenOrders();
        Add(orders, "a");
        Assert.True(orders.Add("a", 2, OpenAsync));

        orders.Clear();
        End("a");

        await orders.Idle.AtOnceAsync();
        Assert.Equal([("a", 1L)], _begun);
    }

    private void Add(OpenOrders orders, params string[] channels)
    {
        foreach (var channel in channels)
        {
            Assert.True(orders.Add(channel, 1, OpenAsync));
        }
    }

    private async Task OpenAsync(string channel, long term)
    {
        var end = EndOf(channel);
        _begun.Enqueue((channel, term));
        await end.Task;
        _ends.TryRemove(channel, out _);
    }

    private void End(string channel) => EndOf(channel).TrySetResult();

    private TaskCompletionSource EndOf(string channel) => _ends.GetOrAdd(channel, _ => new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously));

    private async Task BegunAsync(params string[] channels)
    {
        await Eventually.HoldsAsync(() => _begun.Count >= channels.Length, $"{string.Join(", ", channels)} are begun");
        Assert.Equal(channels, _begun.Select(b => b.Channel));
    }
}
