using Baton.Core.Monitoring.Status;

namespace Baton.Core.Tests.Monitoring;

public sealed class QueueViewTests
{
    private static readonly DateTimeOffset Now = new(2026, 1, 1, 12, 0, 0, TimeSpan.Zero);

    [Theory]
    [InlineData(null, 0, null)]
    [InlineData(5, 0, null)]
    [InlineData(31, 0, "are not being consumed")]
    [InlineData(31, 1, "are not being consumed")]
    [InlineData(5, 1, "baton queues --forget")]
    public void A_queue_has_advice_where_messages_wait_for_long_or_were_given_up(int? waitingForSeconds, int givenUp, string? advice)
    {
        var oldest = waitingForSeconds is { } seconds ? Now.AddSeconds(-seconds) : (DateTimeOffset?)null;
        var letters = Enumerable.Repeat(new DeadLetterView(Now, "it cannot be read"), givenUp);

        var queue = new QueueView("urgent-failover", oldest is null ? 0 : 1, oldest, 7, [.. letters]).Advised(Now);

        Assert.Equal(advice is null, queue.Advice is null);
        Assert.Contains(advice ?? "", queue.Advice ?? "", StringComparison.Ordinal);
    }
}
