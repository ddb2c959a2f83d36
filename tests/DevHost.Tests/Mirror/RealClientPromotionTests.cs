using System.Text;
using Baton.Core.Log.Channels;
using Baton.Core.Metadata;
using Baton.DevHost.Chaos;
using Baton.DevHost.Mirror;
using Confluent.Kafka;

namespace Baton.DevHost.Tests.Mirror;

/// <summary>A pair of real processes on Azurite with Confluent.Kafka, from the first write to the promotion.</summary>
[Collection(nameof(RunsAlone))]
[Tier(Tier.Gate)]
public sealed class RealClientPromotionTests(MirroredPair pair) : IClassFixture<MirroredPair>
{
    private const string Topic = "orders";

    /// <summary>What a batch of one record has beside its value.</summary>
    private const int BatchOverhead = 74;

    [Fact]
    public async Task A_producer_goes_on_after_the_primary_is_killed_and_the_promoted_cluster_has_even_the_largest_batch()
    {
        var config = new Dictionary<string, string>
        {
            ["max.message.bytes"] = $"{ChannelLimits.LargestKafkaBatchBytes}",
            ["message.timestamp.type"] = "LogAppendTime",
        };
        await pair.Primary.RunAsync(new CreateTopic(Topic, 1, Config: config));
        var clients = new Clients($"{pair.Secondary.Kafka},{pair.Primary.Kafka}");
        using var producer = clients.Producer(c => (LogIn(c).MessageMaxBytes, c.EnableIdempotence) = (10_000_000, true));
        var largest = new string('x', ChannelLimits.LargestKafkaBatchBytes - BatchOverhead);
        var first = await producer.ProduceAsync(Topic, Clients.Message(largest));
        var above = await Assert.ThrowsAsync<ProduceException<byte[]?, byte[]?>>(
            () => producer.ProduceAsync(Topic, Clients.Message($"{largest}x")));
        Assert.Equal((TimestampType.LogAppendTime, ErrorCode.MsgSizeTooLarge), (first.Timestamp.Type, above.Error.Code));
        await Mirroring.EqualAsync(pair.Primary, CancellationToken.None);

        await pair.Primary.KillEverythingAsync();
        var sending = producer.ProduceAsync(Topic, Clients.Message("in the outage"));
        await pair.PromoteAsync();
        var second = await sending.WaitAsync(TwoClusters.Patience);

        var read = new Clients($"{pair.Primary.Kafka}").ReadAll(Topic, configure: c => LogIn(c).Set("check.crcs", "true"));
        Assert.Equal(
            [(first.Offset, first.Timestamp), (second.Offset, second.Timestamp)], read.Select(r => (r.Offset, r.Message.Timestamp)));
        Assert.Equal([largest, "in the outage"], read.Select(r => Encoding.UTF8.GetString(r.Message.Value!)));
        Assert.Equal($"{largest} in the outage", await pair.Primary.TextsAsync($"{Topic}-0"));
    }

    private T LogIn<T>(T config)
        where T : ClientConfig => Clients.LogIn(config, SaslMechanism.Plain, "test", pair.Primary.Secrets.ClientSecret);
}
