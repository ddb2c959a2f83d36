using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Harness.Clients;

/// <summary>
/// An instance of an exactly-once application: it copies each partition of a topic to the same partition of another, and commits output
/// and offsets in one transaction. It aborts some on purpose. After any error it starts again from the committed offsets.
/// </summary>
internal sealed class Copier(KafkaClient client, string input, string output)
{
    private const string Group = "copiers";

    private static readonly TimeSpan PollWait = TimeSpan.FromSeconds(2);

    private readonly GroupMember _member = new(client, Group, input);
    private bool _isStopping;

    public KafkaClient Client => client;

    /// <summary>Gets each committed transaction's messages.</summary>
    public Action<IReadOnlyList<Polled>> OnCommit { get; init; } = _ => { };

    /// <summary>It leaves its group after its transaction.</summary>
    public void Stop() => _isStopping = true;

    public async Task RunAsync()
    {
        for (var failures = 0; !_isStopping; failures++)
        {
            try
            {
                await CopyAsync();
                failures = 0;
            }
            catch (IOException e)
            {
                await client.BackOffAsync(e, failures);
            }
        }

        await _member.LeaveAsync().ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        client.Process.Kill();
    }

    // Returns after an abort, or when its producer needs a new epoch.
    private async Task CopyAsync()
    {
        var producer = await TransactionalProducer.InitAsync(client, client.Name);
        var partitions = await _member.JoinAsync();
        var offsets = await _member.FetchOffsetsAsync(partitions);
        var consumer = new Consumer(client);
        Array.ForEach(partitions, partition => consumer.Positions[partition] = Math.Max(0, offsets[partition.Index]));
        while (!_isStopping && !producer.NeedsNewEpoch)
        {
            await Task.WhenAll(_member.HeartbeatAsync(), client.Process.SleepAsync(PollWait));
            var polled = partitions.Length == 0 ? [] : await client.RetryAsync(() => consumer.PollAsync(partitions, TimeSpan.Zero));
            polled.RemoveAll(p => p.Messages.Count == 0);
            if (polled.Count == 0)
            {
                continue;
            }

            var commits = client.Random.Next(10) > 0;
            await producer.AddPartitionsAsync(new TopicPartitions(output, [.. polled.Select(p => p.Partition.Index)]));
            await Task.WhenAll(polled.Select(p => producer.SendAsync(output, p.Partition.Index, p.Messages)));
            var ends = polled.Select(p => new TxnOffsetCommitPartition(p.Partition.Index, p.Messages[^1].Offset + 1));
            await producer.SendOffsetsAsync(_member.Metadata, input, [.. ends]);
            await producer.EndAsync(commits);
            if (!commits)
            {
                return;
            }

            OnCommit(polled);
        }
    }
}
