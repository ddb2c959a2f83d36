using Azure.Data.Tables;
using Baton.Core.Cluster;
using Baton.Core.Cluster.Balancing;
using Baton.Core.Failover;
using Baton.Core.Runtime.Errors;
using Baton.Storage.Tables;

namespace Baton.Storage.Tests.Tables;

/// <summary>A cluster is filled until it refuses channels. Then everything that can change becomes random.</summary>
public sealed class StateRowHeadroomTests(ITestOutputHelper output)
{
    private const string Alphanumeric = "abcdefghijklmnopqrstuvwxyz0123456789";
    private const int Nodes = 100;
    private const long MaxTerm = 1_000_000;
    private const long MaxLsn = 1_000_000_000_000;

    [Theory, Tier(Tier.Gate)]
    [InlineData("partitions", 1, 20_000)]
    [InlineData("partitions", 2, 14_000)]
    [InlineData("partitions", 3, 11_000)]
    [InlineData("partitions", 7, 6_000)]
    [InlineData("short", 1, 20_000)]
    [InlineData("short", 3, 9_000)]
    [InlineData("long", 1, 8_000)]
    [InlineData("long", 3, 5_000)]
    [InlineData("long", 7, 4_000)]
    [InlineData("mixed", 0, 5_000)]
    public void A_full_cluster_fits_its_row_after_the_worst_growth(string names, int replicationFactor, int atLeast)
    {
        var first = Seeds.First + 1;
        foreach (var seed in Enumerable.Range(first, Sampled.Count(1, 10)))
        {
            output.WriteLine($"BATON_SEED={seed}");
            var random = new Random(seed);
            var full = Fill(random, names, replicationFactor);
            var row = new TableEntity();

            LargeValue.Write(row, Grow(full, random));

            output.WriteLine($"{full.Channels.Count} channels take {row.Sum(p => (p.Value as byte[])?.Length)} bytes");
            Assert.InRange(full.Channels.Count, atLeast, PartitionInitializer.MaxChannels);
        }
    }

    [Fact]
    public void A_refusal_names_the_cause_and_creates_nothing_and_existing_channels_are_still_confirmed()
    {
        var full = Fill(new Random(1), "partitions", 3);
        var (name, channel) = full.Channels.First();

        var refused = PartitionInitializer.Initialize(full, [new WantedChannel(new string('z', 63), 3)], LeaderPolicy.Spread);
        var existing = PartitionInitializer.Initialize(full, [new WantedChannel(name, 3, channel.TopicId)], LeaderPolicy.Spread);

        Assert.Same(full, refused.State);
        Assert.Equal(ApiErrorCode.Conflict, refused.Error?.Code);
        Assert.Contains("cluster state", refused.Error!.Detail, StringComparison.Ordinal);
        Assert.Null(existing.Error);
    }

    private static ClusterState Fill(Random random, string names, int replicationFactor)
    {
        var state = ClusterState.Empty("a");
        for (var count = 1_000; count > 0;)
        {
            var (topic, topicId) = (Text(random, 12), random.NextInt64(MaxLsn));
            var wanted = Enumerable.Range(0, count).Select(partition =>
            {
                var factor = replicationFactor > 0 ? replicationFactor : random.Next(1, PartitionInitializer.MaxReplicationFactor + 1);
                return names == "partitions" || (names == "mixed" && random.Next(2) == 0)
                    ? new WantedChannel($"{topic}-{partition}", factor, topicId)
                    : new WantedChannel(Text(random, names == "short" ? 8 : 63), factor, random.NextInt64(MaxLsn));
            });
            var result = PartitionInitializer.Initialize(state, [.. wanted], LeaderPolicy.Spread);
            (state, count) = (result.State, result.Error is null ? count : count / 10);
        }

        return state;
    }

    private static ClusterState Grow(ClusterState state, Random random)
    {
        string[] nodes = [.. Enumerable.Range(0, Nodes).Select(_ => Text(random, 63))];
        string[] names = [.. state.Channels.Keys];
        return state with
        {
            Nodes = nodes.ToDictionary(id => id, _ => Node(), StringComparer.Ordinal),
            Channels = state.Channels.ToDictionary(c => c.Key, c => Channel(c.Value), StringComparer.Ordinal),
            Failovers = [.. Enumerable.Range(0, 100).Select(_ => Note())],
            Pause = new FailoverPause(Time(), Time(), Text(random, 200), Text(random, 1_000)),
        };

        string AnyNode() => nodes[random.Next(Nodes)];

        DateTimeOffset Time() => DateTimeOffset.UnixEpoch.AddYears(56).AddTicks(random.NextInt64(TimeSpan.TicksPerDay * 365));

        NodeState Node() => new(
            new Uri($"https://node.example:7301/{Text(random, 100)}"), random.NextInt64(MaxTerm), random.Next(2) == 0, Text(random, 63),
            random.Next(1_000), Time(), Text(random, 63), random.Next(2) == 0, Time(), random.Next(2) == 0)
        {
            HeldBack = new HeldFailover(Time(), Text(random, 200), random.Next(2) == 0),
        };

        // One replica more than the factor asks for, as during a rebalance or a drain. Deleted channels leave gaps between the indexes.
        ChannelState Channel(ChannelState channel) => channel with
        {
            Leader = AnyNode(),
            Term = random.NextInt64(MaxTerm),
            Index = (channel.Index * 50) + random.Next(50),
            Replicas = [.. Enumerable.Range(0, channel.ReplicationFactor == 1 ? 0 : channel.ReplicationFactor).Select(_ => Replica())],
        };

        ReplicaState Replica() =>
            new(AnyNode(), (ReplicaMode)random.Next(2), (ReplicaProgress)random.Next(6), random.NextInt64(MaxLsn), random.Next(2) == 0);

        FailoverNote Note() => new(
            state.ClusterId, AnyNode(), FailureEvidenceKind.Operator, Text(random, 200), random.Next(names.Length),
            [.. random.GetItems(names, FailoverNote.MostMoves).Select(Move)], random.NextInt64(MaxLsn), Time());

        LeaderMove Move(string channel) => new(channel, AnyNode(), AnyNode(), random.NextInt64(MaxTerm));
    }

    private static string Text(Random random, int length) =>
        random.GetString(Alphanumeric, 1) + random.GetString(Alphanumeric + ".-", length - 1);
}
