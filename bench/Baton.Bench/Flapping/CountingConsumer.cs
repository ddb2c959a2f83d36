using Baton.Bench.Kafka;
using Confluent.Kafka;

namespace Baton.Bench.Flapping;

/// <summary>A librdkafka group consumer that counts the topic's messages and its own errors.</summary>
internal sealed class CountingConsumer : IAsyncDisposable
{
    private static readonly TimeSpan Poll = TimeSpan.FromMilliseconds(100);
    private readonly Task _running;
    private volatile bool _stopped;
    private int _consumed;
    private int _failed;

    public CountingConsumer(ClientConfig client) => _running = ClientThread.RunAsync(() => Run(client));

    public int Consumed => Volatile.Read(ref _consumed);

    public int Failed => Volatile.Read(ref _failed);

    public async ValueTask DisposeAsync()
    {
        _stopped = true;
        await _running;
    }

    private void Run(ClientConfig client)
    {
        var config = new ConsumerConfig(client) { GroupId = "flapping", AutoOffsetReset = AutoOffsetReset.Earliest };
        using var consumer = new ConsumerBuilder<Ignore, Ignore>(config)
            .SetErrorHandler((_, error) => Fail(error))
            .SetOffsetsCommittedHandler((_, commit) => Fail(commit.Error))
            .Build();
        consumer.Subscribe(ReplicatedTopic.Name);
        while (!_stopped)
        {
            try
            {
                Interlocked.Add(ref _consumed, consumer.Consume(Poll) is null ? 0 : 1);
            }
            catch (ConsumeException e)
            {
                Fail(e.Error);
            }
        }

        consumer.Close();
    }

    private void Fail(Error error)
    {
        // An automatic commit reports NoOffset when there is nothing new to commit.
        if (error.IsError && error.Code != ErrorCode.Local_NoOffset)
        {
            Interlocked.Increment(ref _failed);
            Console.WriteLine($"The consumer saw an error: {error.Reason}");
        }
    }
}
