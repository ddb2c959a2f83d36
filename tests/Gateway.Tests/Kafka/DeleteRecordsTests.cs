using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Gateway.Tests.Kafka;

public sealed class DeleteRecordsTests
{
    [Fact]
    public async Task Records_of_a_topic_that_is_only_compacted_cannot_be_deleted()
    {
        await using var scene = await KafkaScene.StartAsync();
        using var client = await RawClient.ConnectAsync(scene.Port);
        await client.AskAsync<CreateTopicsRequest, CreateTopicsResponse>(
            new([new("table", 1, -1, [], [new("cleanup.policy", "compact")])], 60_000, false));

        var response = await client.AskAsync<DeleteRecordsRequest, DeleteRecordsResponse>(new([new("table", [new(0, 0)])], 60_000));

        Assert.Equal(KafkaError.PolicyViolation, response.Topics[0].Partitions[0].Error);
    }
}
