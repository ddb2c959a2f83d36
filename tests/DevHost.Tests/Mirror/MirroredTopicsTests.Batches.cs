using Baton.Core.Channels;
using Baton.Core.Metadata;
using Baton.DevHost.Clusters;
using Baton.Gateway.Tests.Kafka;
using Confluent.Kafka;

namespace Baton.DevHost.Tests.Mirror;

/// <content>Batches of Kafka producers.</content>
public sealed partial class MirroredTopicsTests
{
    [Fact]
    public async Task The_largest_batch_is_mirrored_and_read_with_its_append_time_by_clients_of_both_kinds()
    {
        const int Overhead = 74;
        var config = new Dictionary<string, string>
        {
            ["max.message.bytes"] = $"{ChannelLimits.LargestKafkaBatchBytes}",
            ["message.timestamp.type"] = "LogAppendTime",
        };
        await Primary.RunAsync(new CreateTopic("l-large", 1, Config: config));
        var clients = new Clients($"{Primary.Kafka}");
        using var producer = clients.Producer(c => LogIn(c, Primary).MessageMaxBytes = 10_000_000);
        var text = new string('x', ChannelLimits.LargestKafkaBatchBytes - Overhead);

        var written = await producer.ProduceAsync("l-large", Clients.Message(text));
        var above = await Assert.ThrowsAsync<ProduceException<byte[]?, byte[]?>>(
            () => producer.ProduceAsync("l-large", Clients.Message($"{text}x")));

        Assert.Equal((TimestampType.LogAppendTime, ErrorCode.MsgSizeTooLarge), (written.Timestamp.Type, above.Error.Code));
        Assert.EndsWith($"1:{text}", Assert.Single(await AssertEqualAsync("l-")), StringComparison.Ordinal);
        var read = Assert.Single(clients.ReadAll("l-large", configure: c => LogIn(c, Primary).Set("check.crcs", "true")));
        Assert.Equal((text.Length, written.Timestamp), (read.Message.Value!.Length, read.Message.Timestamp));
    }

    private static ClientConfig LogIn(ClientConfig config, LocalCluster cluster)
    {
        (config.SecurityProtocol, config.SaslMechanism) = (SecurityProtocol.SaslPlaintext, SaslMechanism.Plain);
        (config.SaslUsername, config.SaslPassword) = ("test", cluster.Secrets.ClientSecret);
        return config;
    }
}
