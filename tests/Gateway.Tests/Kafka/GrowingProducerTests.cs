using Baton.Gateway.Kafka.Produce;
using Microsoft.Extensions.Time.Testing;

namespace Baton.Gateway.Tests.Kafka;

/// <summary>How one gateway decides that a producer gets more broker ids.</summary>
public sealed class GrowingProducerTests
{
    private readonly FakeTimeProvider _time = new();
    private readonly GrowingProducers _table;
    private readonly GrowingProducer _producer;

    public GrowingProducerTests()
    {
        _table = new(_time);
        _producer = _table.Join(7);
    }

    [Fact]
    public void Ids_are_shown_before_any_redirect_and_an_unused_offer_ends()
    {
        _producer.OnHeldBack(WindowMeter.MaxPeriods - 1);
        Assert.Equal((true, false), (_producer.SeesMoreIds, _producer.TryBeginRedirect("t")));

        _time.Advance(TimeSpan.FromSeconds(3));
        Assert.False(_producer.SeesMoreIds);
    }

    [Fact]
    public void A_producer_keeps_its_ids_until_its_last_connection_closes()
    {
        _producer.OnHeldBack(WindowMeter.MaxPeriods);
        _time.Advance(TimeSpan.FromDays(1));
        _table.Join(7).Leave();
        Assert.Equal((true, false), (_table.Join(7).SeesMoreIds, _table.Join(8).SeesMoreIds));

        _producer.Leave();
        _producer.Leave();
        Assert.False(_table.Join(7).SeesMoreIds);
    }

    [Theory]
    [InlineData(new[] { 1, 17 }, "tt", true, true)]
    [InlineData(new[] { 1, 17 }, "tt", false, false)]
    [InlineData(new[] { 1, 18 }, "tt", true, false)]
    [InlineData(new[] { 1, 17 }, "tu", true, false)]
    [InlineData(new[] { 1, 17, 2, 34 }, "tuvw", true, true)]
    public void Connections_that_split_a_usual_id_show_that_the_producer_has_grown(int[] ids, string topics, bool areAtOnce, bool isGrown)
    {
        var start = _time.GetTimestamp();
        foreach (var (id, topic) in ids.Zip(topics))
        {
            var since = areAtOnce ? start : _time.GetTimestamp();
            _time.Advance(TimeSpan.FromSeconds(1));
            _producer.OnStreak(new BatchPlace($"{topic}", id * 6, id % 16, id), since);
        }

        Assert.Equal(isGrown, _producer.IsGrown);
    }

    [Fact]
    public void Redirects_that_do_not_last_pause_the_growth_until_a_time_on_the_clock()
    {
        var end = _time.GetUtcNow() + GrowingProducer.LongestPause;
        _producer.OnHeldBack(WindowMeter.MaxPeriods);
        for (var i = 0; i < GrowingProducer.MaxRedirects; i++)
        {
            Assert.True(_producer.TryBeginRedirect("t"));
            Assert.False(_producer.TryBeginRedirect("t"));
            Assert.True(_producer.TryBeginRedirect($"other{i}"));
            _time.Advance(GrowingProducer.RedirectInterval);
        }

        Assert.False(_producer.TryBeginRedirect("t"));
        _producer.OnHeldBack(WindowMeter.MaxPeriods);
        Assert.False(_producer.SeesMoreIds);

        _time.SetUtcNow(end);
        _producer.OnHeldBack(WindowMeter.MaxPeriods);
        Assert.True(_producer.TryBeginRedirect("t"));
    }
}
