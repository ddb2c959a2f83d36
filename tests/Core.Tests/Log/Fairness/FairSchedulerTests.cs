using Baton.Core.Log.Fairness;

namespace Baton.Core.Tests.Log.Fairness;

public sealed class FairSchedulerTests
{
    private readonly FairScheduler<(int Flow, int Number, int Bytes)> _queue = new();

    [Fact]
    public void Flows_with_a_backlog_get_equal_bytes_in_their_own_order_whatever_their_sizes()
    {
        var (random, served, next) = (new Random(Seeds.First), new int[3], new int[3]);
        for (var number = 0; number < 1_000; number++)
        {
            Add(0, number, random.Next(10));
            Add(1, number, random.Next(100));
            Add(2, number, random.Next(1_000));
        }

        while (next[0] < 1_000)
        {
            var (flow, number, bytes) = _queue.Dequeue();
            served[flow] += bytes;
            Assert.Equal(next[flow]++, number);
            Assert.InRange(served.Max() - served.Min(), 0, 1_000);
        }
    }

    [Fact]
    public void A_small_item_overtakes_large_ones_also_in_the_middle_of_their_round()
    {
        Enumerable.Range(1, 10).ToList().ForEach(flow => Add(flow, 0, 1_000));
        _queue.Dequeue();

        Add(0, 0, 10);

        Assert.Equal(0, _queue.Dequeue().Flow);
    }

    [Fact]
    public void Ever_new_flows_do_not_starve_a_large_item()
    {
        Add(0, 0, 1_000);

        Assert.Contains(0, Enumerable.Range(1, 200).Select(flow =>
        {
            Add(flow, 0, 10);
            return _queue.Dequeue().Flow;
        }));
    }

    private void Add(int flow, int number, int bytes) => _queue.Enqueue((flow, number, bytes), flow, bytes);
}
