using Baton.Core.Log.Fairness;

namespace Baton.Core.Tests.Log.Fairness;

public sealed class AdmissionQueueTests
{
    private readonly AdmissionQueue<string> _queue = new(new WriteCost(Batches: 160, Bytes: 16_000));

    [Theory]
    [InlineData(40, 1, 4)]
    [InlineData(1, 2_000, 8)]
    [InlineData(1_000, 1, 1)]
    public void Either_budget_stops_a_topic_and_a_write_of_any_size_gets_in(int batches, int bytes, int admitted)
    {
        Enqueue("bulk", 20, new WriteCost(batches, bytes));

        Assert.Equal(admitted, Admit().Count);

        _queue.Release("bulk", new WriteCost(batches, bytes));
        Assert.Single(Admit());
    }

    [Fact]
    public void Light_topics_pass_one_that_holds_the_whole_budget_until_twice_that_is_in_flight()
    {
        Enqueue("hanging", 200, new WriteCost(1, 1));
        Assert.Equal(160, Admit().Count);

        Enqueue("light", 20, new WriteCost(1, 1));
        Assert.Equal(Enumerable.Repeat("light", 10), Admit());

        Enumerable.Range(0, 500).ToList().ForEach(n => Enqueue($"t{n}", 1, new WriteCost(1, 1)));
        Admit();
        Assert.Equal(320, _queue.InFlight.Batches);
    }

    [Fact]
    public void Topics_take_turns_however_many_writers_each_has()
    {
        Enqueue("fleet", 100, new WriteCost(40, 1));
        Enqueue("few", 2, new WriteCost(40, 1));

        Assert.Equal(["fleet", "few", "fleet", "few"], Admit());
    }

    [Fact]
    public void A_small_write_overtakes_its_topics_large_ones_and_a_withdrawn_one_is_never_admitted()
    {
        var small = new WriteCost(1, 1);
        Enqueue("t", 3, new WriteCost(100, 1));
        var id = _queue.Enqueue("gone", "t", small);
        _queue.Enqueue("small", "t", small);

        _queue.Withdraw("gone", "t", small, id);

        Assert.Equal(["small", "t", "t"], Admit());
    }

    [Fact]
    public void Writes_of_another_queue_are_adopted_up_to_four_budgets()
    {
        var cost = new WriteCost(160, 1);

        Assert.Equal(4, Enumerable.Range(0, 9).Count(n => _queue.TryAdopt($"t{n}", cost)));

        _queue.Release("t0", cost);
        Assert.True(_queue.TryAdopt("t9", cost));
    }

    [Fact]
    public void A_light_producer_passes_one_that_fills_the_bytes_of_its_topic_and_leaves_a_reserve()
    {
        var (producers, small) = (new ByteShares<long>(), new WriteCost(1, 1_000));
        Enqueue("t", 5, new WriteCost(1, 4_000));
        producers.Add(1, 4_000 * Admit().Count);

        Assert.False(_queue.TryAdmitLight("t", small, producers, producer: 1));
        Assert.Equal(8, Enumerable.Range(2, 20).Count(other => _queue.TryAdmitLight("t", small, producers, other)));
    }

    private void Enqueue(string topic, int writes, WriteCost cost)
    {
        for (var n = 0; n < writes; n++)
        {
            _queue.Enqueue(topic, topic, cost);
        }
    }

    private List<string> Admit()
    {
        var admitted = new List<string>();
        while (_queue.TryAdmit(out var write))
        {
            admitted.Add(write);
        }

        return admitted;
    }
}
