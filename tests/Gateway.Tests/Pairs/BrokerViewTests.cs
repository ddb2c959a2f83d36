using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Roles;
using Baton.Gateway.Pairs;
using Baton.Kafka.Messages;

namespace Baton.Gateway.Tests.Pairs;

/// <summary>Which broker cluster b names, by its role and by what the connection has done.</summary>
public sealed class BrokerViewTests
{
    private const int A = 1;
    private const int B = 2;

    private static readonly MirrorRoleView Secondary = new("b", "a", B, Primary: "a", [new("a", A, new KafkaAddress("a.example", 9092))])
    {
        Topics = new TopicFilter(["*"], ["local"]),
    };

    [Theory]
    [InlineData("b", "orders", true, B)]
    [InlineData("a", "orders", false, B)]
    [InlineData("a", "orders", true, A)]
    [InlineData("a", "local", true, A)]
    public void A_topic_is_led_by_the_primary_for_a_client_that_needs_it(string primary, string topic, bool needs, int leader) =>
        Assert.Equal(leader, View(Secondary with { Primary = primary }).LeaderId(topic, 0, 1, needs));

    [Theory]
    [InlineData("orders", A, 3, new[] { A, A, B })]
    [InlineData("orders", A, 1, new[] { A, B })]
    [InlineData("orders", 9, 2, new[] { 9, B })]
    [InlineData("local", B, 2, new[] { B, B })]
    public void A_mirrored_partition_lists_the_secondary_once_and_keeps_its_factor_if_that_has_room(
        string topic, int leader, int factor, int[] replicas) =>
        Assert.Equal(replicas, BrokerView.Replicas(leader, View(Secondary).HoldersOf(topic), factor));

    [Fact]
    public void A_superseded_cluster_lists_its_successor_although_that_no_longer_fetches()
    {
        var view = View(Secondary with { IsSuperseded = true, UnreachableSecondaries = ["a"] }).WithoutUnreachableSecondaries();

        Assert.Equal([A, B], view.All.Select(broker => broker.NodeId).Order());
    }

    [Fact]
    public void A_primary_without_a_Kafka_address_is_never_named()
    {
        var view = View(Secondary with { Brokers = [] });

        Assert.Equal((B, B), (view.Primary.NodeId, view.LeaderId("orders", 0, 1, needsPrimary: true)));
        Assert.Equal([view.Self], view.All);
    }

    [Fact]
    public void Every_broker_of_a_pair_has_its_own_id_and_spelling_whatever_the_count()
    {
        var all = View(Secondary, VirtualBrokers.MaxCount).All;

        Assert.Equal(128, all.DistinctBy(b => b.NodeId).DistinctBy(b => b.Host, StringComparer.Ordinal).Count());
        Every.Item(all, b => Assert.Equal(b.NodeId % 8 == A ? "a.example" : "b.example", b.Host, ignoreCase: true));
        Assert.Empty(View(Secondary, 3).All.Concat(View(Secondary).All).Except(all));
    }

    [Fact]
    public void The_primary_and_its_secondary_give_writers_the_same_fixed_leaders()
    {
        var primary = new BrokerView(new("a", "a", A, "a", []), new Broker(A, "a.example", 9092), 3);
        int[] expected = [1, 1, 1, 1, 1, 1, 9, 9, 9, 9, 9, 9, 17];

        Assert.Equal(expected, Leaders(primary, "orders", needsPrimary: false));
        Assert.Equal(expected, Leaders(View(Secondary, 3), "orders", needsPrimary: true));
    }

    [Fact]
    public void A_secondary_serves_its_copies_on_one_broker() =>
        Assert.Equal([B], Leaders(View(Secondary, 3), "orders", needsPrimary: false).Distinct());

    [Fact]
    public void Topics_of_one_partition_spread_over_all_brokers()
    {
        var view = View(Secondary with { Primary = "b" }, 8);

        Assert.Equal(8, Enumerable.Range(0, 100).DistinctBy(i => view.LeaderId($"topic-{i}", 0, 1, needsPrimary: false)).Count());
    }

    [Theory]
    [InlineData(5, "1:5")]
    [InlineData(11, "49:11")]
    [InlineData(12, "49:6 57:6")]
    [InlineData(23, "49:7 57:8 65:8")]
    [InlineData(34, "49:6 57:7 65:7 73:7 81:7")]
    public void Automatic_ids_lead_whole_runs_and_share_the_remainder(int partitions, string expected)
    {
        var view = new BrokerView(new("a", "a", A, "a", []), new Broker(A, "a.example", 9092), 16) { IsAutomatic = true };

        var leaders = Enumerable.Range(0, partitions).CountBy(p => view.LeaderId("clicks", p, partitions, needsPrimary: true));

        Assert.Equal(expected, string.Join(' ', leaders.Select(l => $"{l.Key}:{l.Value}")));
    }

    [Theory]
    [InlineData("b.example", 64)]
    [InlineData("kafka", 32)]
    [InlineData("k8s", 4)]
    public void Only_this_cluster_grows_as_far_as_its_host_allows_and_each_id_takes_over_from_one_usual_id(string host, int ids)
    {
        var usual = new BrokerView(Secondary with { Primary = "b" }, new Broker(B, host, 9092), 16) { IsAutomatic = true };
        var grown = usual with { IsGrown = true };

        var moves = Enumerable.Range(0, 1_000).Select(p => (usual.LeaderId("t", p, 1_000, true), grown.LeaderId("t", p, 1_000, true)));

        Assert.Equal((ids, ids + 16), (moves.Distinct().Count(), grown.All.Count));
    }

    [Fact]
    public void Small_topics_join_into_runs_by_name_and_none_is_split()
    {
        (string Name, int Partitions)[] topics = [("e", 1), ("d", 5), ("c", 6), ("b", 4), ("a", 4), ("f", 1)];

        var runs = SmallTopics.Join(topics.SelectMany(t => Enumerable.Range(0, t.Partitions), (t, p) => $"{t.Name}-{p}").Append("a-ch0"));

        Assert.Equal(["a0", "b0", "d1", "e1", "f2"], runs.Select(r => $"{r.Key[0]}{r.Value}").Distinct(StringComparer.Ordinal));
    }

    [Fact]
    public void A_peer_at_an_IP_address_stays_one_broker()
    {
        var view = View(Secondary with { Brokers = [new("a", A, new KafkaAddress("10.0.0.4", 9092))] }, 3);

        Assert.Equal([2, 10, 18, A], view.All.Select(b => b.NodeId));
        Assert.Equal([A], Leaders(view, "orders", needsPrimary: true).Distinct());
    }

    private static IEnumerable<int> Leaders(BrokerView view, string topic, bool needsPrimary) =>
        Enumerable.Range(0, 13).Select(p => view.LeaderId(topic, p, 13, needsPrimary));

    private static BrokerView View(MirrorRoleView role, int ids = 1) => new(role, new Broker(B, "b.example", 9092), ids);
}
