using Baton.Cluster.Tests.Harness.Scenarios;

namespace Baton.Cluster.Tests.Harness.Clients;

/// <summary>
/// A group of one consumer with librdkafka's defaults: it starts at the end where it has no offset, and commits only partitions in which it
/// has read a message. It remembers what it has read over all its runs.
/// </summary>
internal sealed class DefaultGroup(string name, string topic)
{
    private readonly HashSet<string> _known = new(StringComparer.Ordinal);
    private int _fed;

    /// <summary>How many messages it has read, with repeats.</summary>
    public int ReadCount { get; private set; }

    /// <summary>Starts it at the end, and has it commit in each partition. It owes nothing that the topic had before.</summary>
    public async Task BeginAsync(KafkaClient client, Func<Task>? feed = null)
    {
        _known.UnionWith(await ListAsync(client));
        await RunAsync(client, leaves: true, whenAssigned: feed ?? (() => FeedAsync(client)));
    }

    /// <summary>Joins, reads each partition to its end, and commits. A run that does not leave is one that is killed.</summary>
    /// <exception cref="KafkaException">The member must join again.</exception>
    public async Task RunAsync(KafkaClient client, bool leaves, Func<Task>? whenAssigned = null)
    {
        client.ForgetMetadata();
        var member = new GroupMember(client, name, topic) { InstanceId = name };
        var partitions = await member.JoinAsync();
        var offsets = await member.FetchOffsetsAsync(partitions);
        var consumer = new Consumer(client) { ResetsToLatest = true };
        foreach (var partition in partitions)
        {
            var committed = offsets[partition.Index];
            consumer.Positions[partition] = committed >= 0 ? committed : await FindEndAsync(client, partition);
        }

        await (whenAssigned?.Invoke() ?? Task.CompletedTask);
        foreach (var partition in partitions)
        {
            if (await consumer.ReadToEndAsync(partition) is { Messages: [.., var last] } log)
            {
                ReadCount += log.Messages.Count;
                _known.UnionWith(Describe(log));
                await client.InsistAsync(() => member.CommitAsync(partition.Index, last.Offset + 1));
            }
        }

        if (leaves)
        {
            await member.LeaveAsync();
        }
    }

    /// <summary>Runs it once, and returns the messages that the topic had before that run, and that the group has never read.</summary>
    public async Task<List<string>> FindMissedAsync(KafkaClient client, bool leaves = true)
    {
        var retained = await ListAsync(client);
        await RunAsync(client, leaves);
        return retained.FindAll(message => !_known.Contains(message));
    }

    /// <summary>Writes a message to each partition.</summary>
    public async Task FeedAsync(KafkaClient client, int firstPartition = 0)
    {
        var producer = new Producer(client, id: null);
        var partitions = (await FindPartitionsAsync(client)).Skip(firstPartition);
        await Task.WhenAll(partitions.Select(p => producer.SendAsync(topic, p.Index, new Message(-1, "key", $"{name}#{_fed++}"))));
    }

    /// <summary>Adds a partition, and waits until the client sees it.</summary>
    public async Task GrowAsync(KafkaClient client)
    {
        var count = (await FindPartitionsAsync(client)).Count + 1;
        await new AdminClient(client).GrowTopicAsync(topic, count);
        await client.Cluster.EventuallyAsync($"{topic} has grown", async () => (await FindPartitionsAsync(client)).Count >= count);
    }

    private static IEnumerable<string> Describe(Polled log) => log.Messages.Select(m => $"{m.Value} at {log.Partition.Index}:{m.Offset}");

    private static Task<long> FindEndAsync(KafkaClient client, Partition partition) => client.RetryAsync(async () =>
        await new Consumer(client).OffsetAtAsync(await client.LeaderAsync(partition.Topic, partition.Index), partition, Consumer.Latest));

    private async Task<List<Partition>> FindPartitionsAsync(KafkaClient client)
    {
        client.ForgetMetadata();
        return [.. Partition.Of(await client.RetryAsync(() => client.TopicAsync(topic)))];
    }

    private async Task<List<string>> ListAsync(KafkaClient client)
    {
        var logs = await Task.WhenAll((await FindPartitionsAsync(client)).Select(partition => Consumer.ReadAllAsync(client, partition)));
        return [.. logs.SelectMany(Describe)];
    }
}
