using System.Collections.Concurrent;
using Azure.Messaging.ServiceBus;
using Baton.DevHost.ServiceBus;
using Microsoft.Extensions.Time.Testing;

namespace Baton.DevHost.Tests.ServiceBus;

/// <summary>The broker as the official client sees it, at a time that only the test moves.</summary>
public sealed class ServiceBusBrokerTests : IAsyncLifetime
{
    private const string Queue = "urgent-failover";
    private const string Other = "routine-reconcile";
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);
    private static readonly TimeSpan Moment = TimeSpan.FromMilliseconds(200);
    private readonly FakeTimeProvider _time = new();
    private readonly ConcurrentQueue<(string Queue, BrokerOperation What)> _operations = new();
    private readonly ServiceBusBroker _broker;
    private readonly ServiceBusClient _client;

    public ServiceBusBrokerTests()
    {
        _broker = ServiceBusBroker.Start(new ServiceBusBrokerOptions
        {
            Time = _time,
            Lock = TimeSpan.FromSeconds(15),
            OnOperation = (queue, what) => _operations.Enqueue((queue, what)),
        });
        _client = Connect(_broker.ConnectionString);
    }

    public ValueTask InitializeAsync() => ValueTask.CompletedTask;

    public async ValueTask DisposeAsync()
    {
        await _client.DisposeAsync();
        await _broker.DisposeAsync();
    }

    [Fact]
    public async Task A_message_arrives_as_it_was_sent_and_is_gone_when_it_is_completed()
    {
        await SendAsync(new ServiceBusMessage("body")
        {
            MessageId = "id",
            CorrelationId = "correlation",
            Subject = "subject",
            ContentType = "text/plain",
            ApplicationProperties = { ["count"] = 7, ["text"] = "é" },
        });
        await using var receiver = _client.CreateReceiver(Queue);

        var message = await ReceiveAsync(receiver);

        Assert.Equal(("body", "text/plain", "subject"), (message.Body.ToString(), message.ContentType, message.Subject));
        Assert.Equal(("id", "correlation"), (message.MessageId, message.CorrelationId));
        Assert.Equal((7, "é"), (message.ApplicationProperties["count"], message.ApplicationProperties["text"]));
        Assert.Equal((1, 1L), (message.DeliveryCount, message.SequenceNumber));
        Assert.Equal((_time.GetUtcNow(), _time.GetUtcNow().AddSeconds(15)), (message.EnqueuedTime, message.LockedUntil));
        Assert.Equal(1, _broker.Count(Queue));
        await receiver.CompleteMessageAsync(message);
        Assert.Equal(0, _broker.Count(Queue));
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_batch_arrives_whole_and_in_order()
    {
        await using var sender = _client.CreateSender(Queue);
        using var batch = await sender.CreateMessageBatchAsync();
        foreach (var text in Numbers(100))
        {
            Assert.True(batch.TryAddMessage(new ServiceBusMessage(text)));
        }

        await sender.SendMessagesAsync(batch);

        Assert.Equal(Numbers(100), await ReceiveAllAsync(100, new ServiceBusReceiverOptions()));
    }

    [Fact]
    public async Task Prefetched_messages_arrive_once_each_and_in_order()
    {
        await SendAsync([.. Numbers(100).Select(n => new ServiceBusMessage(n))]);

        Assert.Equal(Numbers(100), await ReceiveAllAsync(100, new ServiceBusReceiverOptions { PrefetchCount = 30 }));
    }

    [Fact]
    public async Task Who_found_an_empty_queue_gets_the_next_message()
    {
        await using var receiver = _client.CreateReceiver(Queue);
        Assert.Null(await receiver.ReceiveMessageAsync(Moment));
        Assert.Empty(await receiver.ReceiveMessagesAsync(10, Moment));

        await SendAsync(new ServiceBusMessage("late"));

        Assert.Equal("late", (await ReceiveAsync(receiver)).Body.ToString());
    }

    [Fact]
    public async Task An_abandoned_message_comes_again_before_later_ones_and_counts_its_deliveries()
    {
        await SendAsync(new ServiceBusMessage("first"), new ServiceBusMessage("second"));
        await using var receiver = _client.CreateReceiver(Queue);

        await receiver.AbandonMessageAsync(await ReceiveAsync(receiver));
        var again = await ReceiveAsync(receiver);

        Assert.Equal(("first", 2), (again.Body.ToString(), again.DeliveryCount));
    }

    [Fact]
    public async Task After_ten_failed_deliveries_a_message_is_a_dead_letter()
    {
        await SendAsync(new ServiceBusMessage("poison") { Subject = "subject", ApplicationProperties = { ["mine"] = true } });
        await using var receiver = _client.CreateReceiver(Queue);
        for (var delivery = 1; delivery <= 10; delivery++)
        {
            var message = await ReceiveAsync(receiver);
            Assert.Equal(delivery, message.DeliveryCount);
            await receiver.AbandonMessageAsync(message);
        }

        Assert.Equal(0, _broker.Count(Queue));
        await using var dead = _client.CreateReceiver(Queue, new ServiceBusReceiverOptions { SubQueue = SubQueue.DeadLetter });
        var letter = await ReceiveAsync(dead);
        Assert.Equal(("poison", "subject", "MaxDeliveryCountExceeded"), (letter.Body.ToString(), letter.Subject, letter.DeadLetterReason));
        Assert.True((bool)letter.ApplicationProperties["mine"]);
        await dead.CompleteMessageAsync(letter);
        Assert.Null(await dead.PeekMessageAsync(0));
    }

    [Fact]
    public async Task A_receiver_may_make_a_message_a_dead_letter_and_say_why()
    {
        await SendAsync(new ServiceBusMessage("nonsense"));
        await using var receiver = _client.CreateReceiver(Queue);

        await receiver.DeadLetterMessageAsync(await ReceiveAsync(receiver), "unreadable", "no JSON");

        await using var dead = _client.CreateReceiver(Queue, new ServiceBusReceiverOptions { SubQueue = SubQueue.DeadLetter });
        var letter = await dead.PeekMessageAsync();
        Assert.Equal("nonsense", letter.Body.ToString());
        Assert.Equal(("unreadable", "no JSON"), (letter.DeadLetterReason, letter.DeadLetterErrorDescription));
    }

    [Fact]
    public async Task A_message_whose_lock_has_ended_goes_to_another_and_its_first_receiver_is_told()
    {
        await SendAsync(new ServiceBusMessage("slow"));
        await using var first = _client.CreateReceiver(Queue);
        var late = await ReceiveAsync(first);

        _time.Advance(TimeSpan.FromSeconds(16));
        await using var second = _client.CreateReceiver(Queue);
        var again = await ReceiveAsync(second);

        Assert.Equal(("slow", 2), (again.Body.ToString(), again.DeliveryCount));
        var refused = await Assert.ThrowsAsync<ServiceBusException>(() => first.CompleteMessageAsync(late));
        Assert.Equal(ServiceBusFailureReason.MessageLockLost, refused.Reason);
        refused = await Assert.ThrowsAsync<ServiceBusException>(() => first.RenewMessageLockAsync(late));
        Assert.Equal(ServiceBusFailureReason.MessageLockLost, refused.Reason);
        await second.CompleteMessageAsync(again);
    }

    [Fact]
    public async Task A_renewed_lock_holds_longer()
    {
        await SendAsync(new ServiceBusMessage("slow"));
        await using var receiver = _client.CreateReceiver(Queue);
        var message = await ReceiveAsync(receiver);
        for (var renewal = 0; renewal < 3; renewal++)
        {
            _time.Advance(TimeSpan.FromSeconds(10));
            await receiver.RenewMessageLockAsync(message);
            Assert.Equal(_time.GetUtcNow().AddSeconds(15), message.LockedUntil);
        }

        await receiver.CompleteMessageAsync(message);
        Assert.Equal(0, _broker.Count(Queue));
    }

    [Fact]
    public async Task A_scheduled_message_comes_at_its_time_unless_it_is_taken_back()
    {
        await using var sender = _client.CreateSender(Queue);
        var at = _time.GetUtcNow().AddMinutes(1);
        await sender.SendMessageAsync(new ServiceBusMessage("sent") { ScheduledEnqueueTime = at });
        await sender.ScheduleMessageAsync(new ServiceBusMessage("scheduled"), at);
        await sender.CancelScheduledMessageAsync(await sender.ScheduleMessageAsync(new ServiceBusMessage("taken back"), at));

        // A receive that has timed out may leave credit on its link, which would take the first message.
        await using (var early = _client.CreateReceiver(Queue))
        {
            Assert.Null(await early.ReceiveMessageAsync(Moment));
        }

        await using var receiver = _client.CreateReceiver(Queue);
        Assert.Equal(ServiceBusMessageState.Scheduled, (await receiver.PeekMessageAsync()).State);

        _time.Advance(TimeSpan.FromMinutes(1));

        Assert.Equal("sent", (await ReceiveAsync(receiver)).Body.ToString());
        Assert.Equal("scheduled", (await ReceiveAsync(receiver)).Body.ToString());
        Assert.Equal(2, _broker.Count(Queue));
    }

    [Fact, Tier(Tier.Gate)]
    public async Task An_urgent_message_is_handled_while_five_thousand_routine_ones_wait()
    {
        const int waiting = 5_000;
        var release = new TaskCompletionSource();

        // No renewals: they would go by the machine's clock, and the broker's stands still.
        var options = new ServiceBusProcessorOptions { MaxConcurrentCalls = 16, MaxAutoLockRenewalDuration = TimeSpan.Zero };
        await using var routine = _client.CreateProcessor(Other, options);
        var (handled, all) = (0, new TaskCompletionSource());
        await StartAsync(routine, async _ =>
        {
            await release.Task;
            if (Interlocked.Increment(ref handled) == waiting)
            {
                all.SetResult();
            }
        });
        await SendToAsync(Other, [.. Numbers(waiting).Select(n => new ServiceBusMessage(n))]);
        var urgent = new TaskCompletionSource<string>();
        await using var processor = _client.CreateProcessor(Queue, options);
        await StartAsync(processor, message =>
        {
            urgent.SetResult(message.Body.ToString());
            return Task.CompletedTask;
        });

        await SendAsync(new ServiceBusMessage("urgent"));

        Assert.Equal("urgent", await urgent.Task.WaitAsync(Patience));
        Assert.Equal(waiting, _broker.Count(Other));
        release.SetResult();
        await all.Task.WaitAsync(Patience);
    }

    [Fact]
    public async Task Each_operation_is_heard_of_with_its_queue()
    {
        await SendAsync(new ServiceBusMessage("body"));
        await using var receiver = _client.CreateReceiver(Queue);
        var message = await ReceiveAsync(receiver);
        await receiver.RenewMessageLockAsync(message);
        await receiver.CompleteMessageAsync(message);

        BrokerOperation[] expected = [BrokerOperation.Send, BrokerOperation.Receive, BrokerOperation.Manage, BrokerOperation.Settle];
        Assert.Equal(expected.Select(what => (Queue, what)), _operations);
    }

    [Fact]
    public async Task A_client_with_another_key_is_refused()
    {
        var connection = ServiceBusConnectionStringProperties.Parse(_broker.ConnectionString);
        await using var stranger = Connect(
            $"Endpoint={connection.Endpoint};SharedAccessKeyName=baton;SharedAccessKey=guess;UseDevelopmentEmulator=true;");
        await using var sender = stranger.CreateSender(Queue);

        await Assert.ThrowsAsync<UnauthorizedAccessException>(() => sender.SendMessageAsync(new ServiceBusMessage("forged")));

        Assert.Equal(0, _broker.Count(Queue));
    }

    [Fact]
    public async Task What_the_broker_does_not_do_is_refused_and_no_message_is_lost()
    {
        await SendAsync(new ServiceBusMessage("kept"));
        await using var receiver = _client.CreateReceiver(Queue);
        var message = await ReceiveAsync(receiver);

        await Assert.ThrowsAnyAsync<Exception>(() => receiver.DeferMessageAsync(message));
        await Assert.ThrowsAnyAsync<Exception>(() => _client.AcceptSessionAsync(Queue, "session"));
        var delete = new ServiceBusReceiverOptions { ReceiveMode = ServiceBusReceiveMode.ReceiveAndDelete };
        await using var deleting = _client.CreateReceiver(Queue, delete);
        await Assert.ThrowsAnyAsync<Exception>(() => deleting.ReceiveMessageAsync());
        await using var misnamed = _client.CreateSender("../up");
        await Assert.ThrowsAnyAsync<Exception>(() => misnamed.SendMessageAsync(new ServiceBusMessage("nowhere")));

        Assert.Equal(1, _broker.Count(Queue));
    }

    private static ServiceBusClient Connect(string connectionString) =>
        new(connectionString, new ServiceBusClientOptions { RetryOptions = new ServiceBusRetryOptions { MaxRetries = 0 } });

    private static string[] Numbers(int count) => [.. Enumerable.Range(0, count).Select(i => $"{i}")];

    private static async Task<ServiceBusReceivedMessage> ReceiveAsync(ServiceBusReceiver receiver) =>
        await receiver.ReceiveMessageAsync(Patience) ?? throw new TimeoutException($"No message within {Patience}.");

    private static Task StartAsync(ServiceBusProcessor processor, Func<ServiceBusReceivedMessage, Task> handle)
    {
        processor.ProcessMessageAsync += received => handle(received.Message);
        processor.ProcessErrorAsync += _ => Task.CompletedTask;
        return processor.StartProcessingAsync();
    }

    // One at a time. A receive of several ends 20 ms after its first message, and the client releases those that arrive before the next
    // receive. They then come again behind later ones.
    private async Task<List<string>> ReceiveAllAsync(int count, ServiceBusReceiverOptions options)
    {
        await using var receiver = _client.CreateReceiver(Queue, options);
        var bodies = new List<string>();
        var completions = new List<Task>();
        while (bodies.Count < count)
        {
            var message = await ReceiveAsync(receiver);
            bodies.Add(message.Body.ToString());
            completions.Add(receiver.CompleteMessageAsync(message));
        }

        await Task.WhenAll(completions);
        Assert.Equal(0, _broker.Count(Queue));
        return bodies;
    }

    private Task SendAsync(params ServiceBusMessage[] messages) => SendToAsync(Queue, messages);

    private async Task SendToAsync(string queue, ServiceBusMessage[] messages)
    {
        await using var sender = _client.CreateSender(queue);
        foreach (var some in messages.Chunk(500))
        {
            await sender.SendMessagesAsync(some);
        }
    }
}
