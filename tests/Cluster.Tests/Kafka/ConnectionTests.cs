using System.Buffers.Binary;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Kafka;

public sealed class ConnectionTests
{
    [Fact]
    public Task Responses_come_in_the_order_of_the_requests_whichever_is_ready_first() => KafkaScenario.RunAsync(async s =>
    {
        s.Node.Pause(TimeSpan.FromMilliseconds(500));

        int[] sent = [s.Client.Send(new MetadataRequest(null)), s.Client.Send(new ApiVersionsRequest("test", "1"))];

        Assert.Equal(sent, (await Task.WhenAll(s.Client.ReadAsync(), s.Client.ReadAsync())).Select(CorrelationId));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Before_its_login_a_client_only_learns_how_to_log_in() => KafkaScenario.RunAsync(async s =>
    {
        var listings = Tap.Watch(s.Node, "GET /metadata/topics");
        using var client = await s.Cluster.ConnectWithoutLoginAsync(s.Cluster.A);

        var versions = client.ErrorsAsync(new ApiVersionsRequest("test", "1"));
        client.Send(new SaslHandshakeRequest("X"));
        client.Send(new MetadataRequest(null));

        Assert.Empty(await versions);
        Assert.Equal("00000002" + "0021" + "00000003" + "0005" + "504C41494E", Convert.ToHexString((await client.ReadAsync())!)[..34]);
        Assert.Null(await client.ReadAsync());
        Assert.Empty(listings.Requests);
    });

    private static int CorrelationId(byte[]? response) => BinaryPrimitives.ReadInt32BigEndian(response);
}
