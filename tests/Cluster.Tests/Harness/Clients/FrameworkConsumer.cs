using Baton.Cluster.Tests.Harness.Clusters;

namespace Baton.Cluster.Tests.Harness.Clients;

/// <summary>
/// A group member as MassTransit and CAP run it, on librdkafka with the manual's timeouts. It commits each message. At any connection error
/// it is replaced, and does not leave its group. It uses the pair's name if there is one.
/// </summary>
internal sealed class FrameworkConsumer(TestCluster cluster, string name, string group, string topic)
{
    private const int SessionTimeoutMs = 10_000;

    private static readonly TimeSpan HeartbeatInterval = TimeSpan.FromSeconds(3), RestartDelay = TimeSpan.FromSeconds(3);

    public bool UsesPairName { get; init; } = cluster.Plan.HasPairName;

    /// <summary>Waits while there is nothing to read, for less than a session.</summary>
    public Func<KafkaClient, Task> IdleAsync { get; init; } = client => client.Process.SleepAsync(TimeSpan.FromMilliseconds(500));

    public Action<Polled>? OnRead { get; init; }

    /// <summary>Hears of each message once its offset is committed.</summary>
    public Action<Message>? OnCommit { get; init; }

    /// <summary>The error behind each restart.</summary>
    public List<string> Restarts { get; } = [];

    public async Task RunAsync()
    {
        while (cluster.Test.IsAlive)
        {
            var error = new TaskCompletionSource<string>(TaskCreationOptions.RunContinuationsAsynchronously);
            var client = new KafkaClient(cluster, name, new ClientOptions
            {
                Software = "confluent-kafka-dotnet",
                Version = "2.16.0",
                UsesPairName = UsesPairName,
                Subscription = topic,
                RequestTimeout = TimeSpan.FromSeconds(10),
                OnConnectionError = reason => error.TrySetResult(reason),
            });
            cluster.Clock.Watch(JoinAsync(client));
            Restarts.Add(await error.Task);
            cluster.Log.Write(name, $"restarts: {Restarts[^1]}");
            client.Process.Kill();
            await cluster.AdvanceAsync(RestartDelay);
        }
    }

    private async Task JoinAsync(KafkaClient client)
    {
        var member = new GroupMember(client, group, topic) { SessionTimeoutMs = SessionTimeoutMs };
        while (client.Process.IsAlive)
        {
            try
            {
                await ConsumeAsync(client, member, await member.JoinAsync());
            }
            catch (IOException e)
            {
                await client.BackOffAsync(e, failures: 2);
            }
        }
    }

    private async Task ConsumeAsync(KafkaClient client, GroupMember member, Partition[] partitions)
    {
        var (consumer, offsets) = (new Consumer(client), await member.FetchOffsetsAsync(partitions));
        Array.ForEach(partitions, partition => consumer.Positions[partition] = Math.Max(0, offsets[partition.Index]));
        while (client.Process.IsAlive)
        {
            await member.HeartbeatAsync();
            var heartbeatAt = cluster.Now;
            var polled = partitions.Length == 0 ? [] : await client.RetryAsync(() => consumer.PollAsync(partitions, TimeSpan.Zero));
            polled.ForEach(read => OnRead?.Invoke(read));
            foreach (var (index, message) in polled.SelectMany(read => read.Messages.Select(m => (read.Partition.Index, m))))
            {
                await client.InsistAsync(() => member.CommitAsync(index, message.Offset + 1));
                OnCommit?.Invoke(message);
                if (cluster.Now - heartbeatAt > HeartbeatInterval)
                {
                    await member.HeartbeatAsync();
                    heartbeatAt = cluster.Now;
                }
            }

            await (polled.Exists(read => read.Range.To < read.StableEnd) ? Task.CompletedTask : IdleAsync(client));
        }
    }
}
