using Baton.Core.Mirror;
using Baton.Gateway.Kafka.Mirror;
using Baton.Kafka.Messages;

namespace Baton.Gateway.Tests.Kafka;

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
    [InlineData("b", false, "orders", true, B)]
    [InlineData("a", false, "orders", false, B)]
    [InlineData("a", false, "orders", true, A)]
    [InlineData("a", false, "local", true, B)]
    [InlineData("a", true, "orders", false, A)]
    [InlineData("a", true, "local", true, B)]
    public void A_mirrored_topic_is_led_by_the_primary_for_writers_and_for_all_clients_of_a_superseded_cluster(
        string primary, bool isSuperseded, string topic, bool hasWritten, int leader) =>
        Assert.Equal(leader, View(Secondary with { Primary = primary, IsSuperseded = isSuperseded }).LeaderId(topic, hasWritten));

    [Fact]
    public void A_primary_without_a_Kafka_address_is_never_named()
    {
        var view = View(Secondary with { Brokers = [] });

        Assert.Equal((B, B), (view.Primary.NodeId, view.LeaderId("orders", hasWritten: true)));
        Assert.Equal([view.Self], view.All);
    }

    private static BrokerView View(MirrorRoleView role) => new(role, new Broker(B, "b.example", 9092));
}
