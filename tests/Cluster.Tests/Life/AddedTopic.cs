using System.Globalization;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Runtime;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Metadata;
using Baton.Core.Promotion;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Life;

/// <summary>
/// Two topics with old records are added to the mirror. One catches up. The other's copy makes no progress until the primary is lost. One
/// producer's transactions write to both and to a mirrored topic. Another's write only to a fourth. Each commits its number as an offset.
/// No commit may wait for the stalled copy, and the promotion must keep the commits whole in all other topics, with their offsets.
/// </summary>
internal sealed class AddedTopic(TestCluster cluster, int number)
{
    /// <summary>It begins the names of the four topics.</summary>
    public const string Prefix = "added";

    /// <summary>How long the copy runs, and then how long the secondary has for the commits until then.</summary>
    private static readonly TimeSpan Copying = TimeSpan.FromSeconds(6), Mirroring = TimeSpan.FromSeconds(4);

    private static readonly TimeSpan Interval = TimeSpan.FromMilliseconds(300);

    private readonly string _added = $"{Prefix}{number}", _joint = $"{Prefix}{number}-joint", _apart = $"{Prefix}{number}-apart";
    private readonly string _caughtUp = $"{Prefix}{number}-caught-up";
    private readonly Dictionary<string, int> _committed = new(StringComparer.Ordinal);
    private readonly List<Tap> _stalls = [];
    private Dictionary<string, int> _arrived = [];

    public async Task AddAsync(Region primary)
    {
        var attach = $"attach {cluster.PeerOf(primary)} -c {primary} --yes";
        await cluster.Operator.InsistAsync($"{attach} --exclude {_added} --exclude {_caughtUp}");
        await primary.Client.RunAsync([.. new[] { _added, _caughtUp, _joint, _apart }.Select(topic => new CreateTopic(topic, 1))]);
        await primary.Client.AppendAsync($"{_added}-0", "old");
        var second = await cluster.PeerOf(primary).Client.TryAsync(new CreateTopic(_added, 1));
        Require(!second.IsSuccess, Promise.OnePrimary, $"the secondary has created a second topic {_added}");
        _stalls.AddRange(primary.Nodes.Select(node => Tap.Intercept(node, MirrorTap.Route, MirrorTap.Hide(_added))));
        KafkaClient[] clients = [Start(primary, _joint, _added, _caughtUp), Start(primary, _apart)];
        await cluster.UntilAsync("both producers have committed", () => _committed.Count == clients.Length);

        await cluster.Operator.InsistAsync($"{attach} --include *");
        await cluster.EventuallyAsync(
            "only the stalled topic is incomplete",
            async () => (await cluster.PeerOf(primary).Client.MirrorAsync()).Cut?.IncompleteTopics is [var only] && only == _added);

        var atAttach = new Dictionary<string, int>(_committed, StringComparer.Ordinal);
        await cluster.AdvanceAsync(Copying);
        _arrived = new(_committed, StringComparer.Ordinal);
        foreach (var (topic, count) in _arrived)
        {
            // One may have been decided before.
            Require(count > atAttach[topic] + 1, Promise.Recovers, $"commits to {topic} have waited for the copy of {_added}");
        }

        await cluster.AdvanceAsync(Mirroring);
        Array.ForEach(clients, client => client.Process.Kill());
    }

    public async Task AuditAsync(Region promoted)
    {
        _stalls.ForEach(stall => stall.Remove());
        await cluster.EventuallyAsync(
            "the transactions are recovered", async () => (await promoted.Client.MirrorAsync()).Transactions is { IsDone: true });
        var isLossless = (await promoted.Client.MirrorAsync()).Cut!.Mode == PromotionMode.Lossless;
        foreach (var (topic, promised) in isLossless ? _committed : _arrived)
        {
            var count = await CountAsync(promoted, topic);
            Require(count >= promised, Promise.NothingLost, $"{topic} has {count} of {promised} commits that had arrived");
        }

        var joint = await CountAsync(promoted, _joint);
        var caughtUp = (await promoted.Client.ReadAsync($"{_caughtUp}-0")).Count;
        Require(caughtUp == joint, Promise.WholeTransactions, $"{_caughtUp} has {caughtUp} of the {joint} commits to {_joint}");
    }

    private static void Require(bool holds, Promise promise, string detail)
    {
        if (!holds)
        {
            throw new ViolationException(promise, detail);
        }
    }

    /// <summary>The transactions that a topic has. Its group's offset must agree.</summary>
    private static async Task<int> CountAsync(Region region, string topic)
    {
        var count = (await region.Client.ReadAsync($"{topic}-0")).Count;
        var group = (await region.Client.SendAsync<MetadataAnswer>($"metadata/groups/{topic}")).Value.Group!;
        var offset = Math.Max(0, (group.Offsets!.SingleOrDefault()?.Offset ?? 0) - 1);
        Require(offset == count, Promise.WholeTransactions, $"{topic} has {count} commits, and its group the offset of {offset}");
        return count;
    }

    /// <summary>Starts a producer. Its transactional id and its group have the name of its first topic.</summary>
    private KafkaClient Start(Region primary, params string[] topics)
    {
        var client = new KafkaClient(cluster, topics[0], new ClientOptions { PinnedTo = primary });
        cluster.Clock.Watch(TransactAsync(client, topics));
        return client;
    }

    private async Task TransactAsync(KafkaClient client, string[] topics)
    {
        var producer = await TransactionalProducer.InitAsync(client, client.Name);
        for (var count = 1; client.Process.IsAlive; count++)
        {
            await producer.AddPartitionsAsync([.. topics.Select(topic => new TopicPartitions(topic, [0]))]);
            foreach (var topic in topics)
            {
                await producer.SendAsync(topic, 0, new Message(-1, "key", count.ToString(CultureInfo.InvariantCulture)));
            }

            await producer.SendOffsetsAsync(new GroupMetadata(client.Name), Topics.Orders, new TxnOffsetCommitPartition(0, count));
            await producer.EndAsync(commits: true);
            _committed[client.Name] = count;
            await client.Process.SleepAsync(Interval);
        }
    }
}
