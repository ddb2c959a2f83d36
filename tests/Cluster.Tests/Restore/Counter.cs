using System.Globalization;
using System.Text.RegularExpressions;
using Baton.Cli.Runtime.Text;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Http.Routes;
using Baton.Core.Metadata;
using Baton.Core.Restore;
using Baton.Kafka.Messages;
using GroupMember = Baton.Cluster.Tests.Harness.Clients.GroupMember;

namespace Baton.Cluster.Tests.Restore;

/// <summary>An exactly-once application. It counts the messages of <c>in</c> in <c>log</c>, and copies them to <c>out</c>.</summary>
internal sealed partial class Counter(TestCluster cluster)
{
    public const string Group = "app";

    private int _clients;
    private int _fed;

    public RegionClient Primary => cluster.Regions.Count == 1 ? cluster.A.Client : cluster.Pair.Primary;

    /// <summary>It has processed two messages at the time that is returned, and four by now.</summary>
    public static async Task<(Counter App, string At)> CreateAsync(TestCluster cluster)
    {
        var app = new Counter(cluster);
        await app.Primary.RunAsync(new CreateTopic("in", 1), new CreateTopic("log", 1), new CreateTopic("out", 1));
        await app.FeedAndRunAsync(2);
        var at = await app.MarkAsync();
        await app.FeedAndRunAsync(2);
        return (app, at);
    }

    /// <summary>The commands that a text prints, without the program's name.</summary>
    public static List<string> CommandsIn(string text) => [.. PrintedCommand().Matches(text).Select(match => match.Groups["line"].Value)];

    public KafkaClient NewClient() => new(cluster, $"counter{++_clients}", new() { PointedAt = () => Primary.Region });

    /// <summary>A time that no clock's skew confuses with the events around it.</summary>
    public async Task<string> MarkAsync()
    {
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(3));
        var at = TimeText.Exact(cluster.Test.GetUtcNow());
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(3));
        return at;
    }

    /// <summary>Writes more input, and processes all that the group has not committed, in one transaction.</summary>
    public async Task FeedAndRunAsync(int messages)
    {
        var client = NewClient();
        var more = Enumerable.Range(0, messages).Select(_ => new Message(-1, "k", $"{_fed++}")).ToList();
        await new Producer(client, null).SendAsync("in", 0, more);
        var position = await PositionAsync(client);
        var input = (await ReadAsync(client, "in")).FindAll(message => message.Offset >= position);
        var count = CountIn(await ReadAsync(client, "log")) + input.Count;
        var producer = await TransactionalProducer.InitAsync(client, Group);
        await producer.AddPartitionsAsync(new TopicPartitions("log", [0]), new TopicPartitions("out", [0]));
        await producer.SendAsync("log", 0, new Message(-1, "count", $"{count}"));
        await producer.SendAsync("out", 0, [.. input.Select(message => new Message(-1, "k", message.Value))]);
        await producer.SendOffsetsAsync(new GroupMetadata(Group), "in", new TxnOffsetCommitPartition(0, input[^1].Offset + 1));
        await producer.EndAsync(commits: true);
        client.Process.Kill();
        await cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
    }

    public async Task<CounterState> StateAsync()
    {
        var client = NewClient();
        var position = await PositionAsync(client);
        var consumed = (await ReadAsync(client, "in")).Where(message => message.Offset < position).Select(message => message.Value);
        var output = (await ReadAsync(client, "out")).Select(message => message.Value);
        var state = new CounterState(string.Join(' ', consumed), CountIn(await ReadAsync(client, "log")), string.Join(' ', output));
        client.Process.Kill();
        return state;
    }

    /// <summary>Asserts that the group has consumed so many messages, and that each is counted and put out once.</summary>
    public async Task AssertExactAsync(int messages)
    {
        var state = await StateAsync();
        Assert.True(state.IsExact && state.Counted == messages, $"Expected {messages} messages, but found {state}.");
    }

    public async Task<IReadOnlyList<RestoreView>> RestoresAsync()
    {
        RestoreList? list = null;
        await cluster.EventuallyAsync(
            "the restores are listed",
            async () => (list = await cluster.Operator.GetAsync(Primary.Region, RestoreRoutes.ListRestores)) is not null);
        return list!.Restores;
    }

    [GeneratedRegex(@"(`|Undo: )baton (?<line>(topics restore|groups reset) [^`\n]*)", RegexOptions.ExplicitCapture, 1_000)]
    private static partial Regex PrintedCommand();

    private static int CountIn(List<Message> log) => log.Count == 0 ? 0 : int.Parse(log[^1].Value!, CultureInfo.InvariantCulture);

    private static async Task<Partition> FindAsync(KafkaClient client, string topic) =>
        Partition.Of(await client.RetryAsync(() => client.TopicAsync(topic))).First();

    private static async Task<List<Message>> ReadAsync(KafkaClient client, string topic) =>
        [.. (await Consumer.ReadAllAsync(client, await FindAsync(client, topic))).Messages];

    private static async Task<long> PositionAsync(KafkaClient client) =>
        (await new GroupMember(client, Group, "in").FetchOffsetsAsync([await FindAsync(client, "in")]))[0];
}

/// <summary>The input below the group's offset, the changelog's count, and the output.</summary>
internal sealed record CounterState(string Consumed, int Counted, string Output)
{
    public bool IsExact => Consumed == Output && Counted == Consumed.Split(' ', StringSplitOptions.RemoveEmptyEntries).Length;
}
