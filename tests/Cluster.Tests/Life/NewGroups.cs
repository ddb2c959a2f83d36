using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Runtime;

namespace Baton.Cluster.Tests.Life;

/// <summary>
/// Groups with <c>auto.offset.reset=latest</c> that commit for the first time while the cut stands still. Beside each, a stranger looks at
/// the end, and a group reads without ever committing. All have librdkafka's default client id.
/// </summary>
internal sealed class NewGroups(TestCluster cluster, Topics topics)
{
    private readonly List<(string Group, long Offset)> _committed = [];
    private readonly List<string> _neverCommitted = [];
    private int _count;

    private Partition Input => topics.PartitionOf(Topics.Orders, 0);

    /// <summary>Starts a member, which commits once. It dies after <paramref name="timeout"/>, since a lag limit may hold it up.</summary>
    public void Start(Region primary, TimeSpan timeout)
    {
        Run($"newcomer{_count}", ConsumeAsync);
        Run($"cache{_count}", ReadWithoutCommitAsync);
        Run($"stranger{_count++}", PeekAsync);

        void Run(string name, Func<KafkaClient, Task> work)
        {
            var client = new KafkaClient(cluster, name, new ClientOptions { PinnedTo = primary, ClientId = "rdkafka" });
            cluster.Clock.Watch(work(client));
            cluster.Clock.Schedule(timeout, client.Process.Kill);
        }
    }

    /// <summary>The next member of each group must not start beyond a message that the first had yet to process.</summary>
    public async Task AuditAsync(Region primary)
    {
        foreach (var (group, committed) in _committed)
        {
            var client = new KafkaClient(cluster, group, new ClientOptions { PinnedTo = primary });
            var start = await FindStartAsync(client, new GroupMember(client, group, Topics.Orders));
            var skipped = (await Consumer.ReadAllAsync(client, Input)).Messages.Count(m => m.Offset >= committed && m.Offset < start);
            client.Process.Kill();
            if (skipped > 0)
            {
                throw new ViolationException(
                    Promise.GroupsSkipNothing,
                    $"{group} had committed {committed} of {Input}. At {primary} it starts at {start}, and skips {skipped} messages");
            }
        }

        foreach (var group in _neverCommitted)
        {
            var client = new KafkaClient(cluster, group, new ClientOptions { PinnedTo = primary });
            var found = (await new GroupMember(client, group, Topics.Orders).FetchOffsetsAsync([Input]))[Input.Index];
            client.Process.Kill();
            if (found >= 0)
            {
                throw new ViolationException(Promise.GroupsSkipNothing, $"{group} has never committed. At {primary} it has offset {found}");
            }
        }

        _committed.Clear();
        _neverCommitted.Clear();
    }

    private async Task ReadWithoutCommitAsync(KafkaClient client)
    {
        var member = new GroupMember(client, client.Name, Topics.Orders);
        _neverCommitted.Add(client.Name);
        await member.JoinAsync();
        await new Consumer(client) { Positions = { [Input] = await FindStartAsync(client, member) } }.ReadToEndAsync(Input);
    }

    private async Task PeekAsync(KafkaClient client)
    {
        while (client.Process.IsAlive)
        {
            await FindEndAsync(client);
            await client.Process.SleepAsync(TimeSpan.FromMilliseconds(500));
        }
    }

    private Task<long> FindEndAsync(KafkaClient client) =>
        client.RetryAsync(async () => await new Consumer(client).OffsetAtAsync(await client.BrokerAsync(0), Input, Consumer.Latest));

    private async Task ConsumeAsync(KafkaClient client)
    {
        var member = new GroupMember(client, client.Name, Topics.Orders);
        await member.JoinAsync();
        var consumer = new Consumer(client) { Positions = { [Input] = await FindStartAsync(client, member) } };
        var position = (await consumer.ReadToEndAsync(Input)).Range.To;
        await client.RetryAsync(() => Commits.SendAsync(client, member.Metadata, (Input.Index, position)));
        _committed.Add((client.Name, position));
        cluster.Log.Write(client.Name, $"committed {position}");
    }

    private async Task<long> FindStartAsync(KafkaClient client, GroupMember member) =>
        (await member.FetchOffsetsAsync([Input]))[Input.Index] is >= 0 and var committed ? committed : await FindEndAsync(client);
}
