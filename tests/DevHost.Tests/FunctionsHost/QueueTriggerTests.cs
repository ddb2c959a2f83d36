using System.Net;

namespace Baton.DevHost.Tests.FunctionsHost;

[Tier(Tier.Gate)]
public sealed class QueueTriggerTests(RunningHost running) : IClassFixture<RunningHost>
{
    [Fact]
    public async Task A_failed_delivery_is_repeated_and_counted_until_the_function_succeeds()
    {
        await running.Queues.SendAsync("orders", "2");

        await AppearsAsync("handled", "delivery 3");
        await HostUnderTest.UntilAsync("the queue is empty", () => running.Queues.Count("orders") == 0);
    }

    [Fact]
    public async Task After_the_last_delivery_a_message_is_a_dead_letter()
    {
        await running.Queues.SendAsync("orders", "99");

        await HostUnderTest.UntilAsync("it is a dead letter", async () => (await running.Queues.DeadLettersAsync("orders")).Count == 1);

        var dead = Assert.Single(await running.Queues.DeadLettersAsync("orders"));
        Assert.Equal(("99", "MaxDeliveryCountExceeded"), (dead.Body.ToString(), dead.DeadLetterReason));
    }

    [Fact]
    public async Task Several_messages_of_a_queue_are_handled_at_once()
    {
        await running.Queues.SendAsync("meeting", "one");
        await running.Queues.SendAsync("meeting", "three");

        await AppearsAsync("handled", "met 3");
        await AppearsAsync("handled", "met 5");
    }

    [Fact]
    public async Task An_HTTP_function_may_send_to_a_queue_beside_its_answer()
    {
        using var answer = await running.Host.Http.PostAsync(new Uri("/api/Report", UriKind.Relative), null);

        Assert.Equal(HttpStatusCode.Accepted, answer.StatusCode);
        await AppearsAsync("reports", "reported by POST");
    }

    [Fact]
    public Task A_timer_runs_again_and_again() =>
        HostUnderTest.UntilAsync("it ran three times", async () => (await running.Queues.PeekAsync("ticks")).Count >= 3);

    private Task AppearsAsync(string queue, string body) => HostUnderTest.UntilAsync(
        $"\"{body}\" is in {queue}", async () => (await running.Queues.PeekAsync(queue)).Any(m => m.Body.ToString() == body));
}
