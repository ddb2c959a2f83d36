using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Kafka;
using Baton.Core.Metadata;
using Baton.Kafka;
using Baton.Kafka.Messages;
using static Baton.Cluster.Tests.Kafka.RecordCalls;

namespace Baton.Cluster.Tests.Promotion.Witness;

public sealed class KeptSequenceTests
{
    [Fact]
    public Task No_batch_overtakes_another_after_an_automatic_promotion() => WitnessedPair.ProtectedAsync(async pair =>
    {
        await pair.A.Client.RunAsync(new CreateTopic("t", 1));
        using var atA = await pair.Cluster.ConnectAsync(pair.A);
        var (known, unknown) = (await InitAsync(atA), await InitAsync(atA));
        Assert.Equal(KafkaError.None, await SendAsync(atA, known, 0));

        pair.A.KillForNow();

        await pair.Cluster.EventuallyAsync("b accepts writes", async () => (await pair.B.Gateways[0].TryAppendAsync("t-0")).IsSuccess);
        foreach (var (producer, next) in new[] { (known, 1), (unknown, 0) })
        {
            // A retry passes the gateway's own check.
            using var atB = await pair.Cluster.ConnectAsync(pair.B);
            Assert.NotEqual(KafkaError.None, await SendAsync(atB, producer, next + 1));
            Assert.Equal(KafkaError.OutOfOrderSequenceNumber, await SendAsync(atB, producer, next + 1));
            Assert.Equal(KafkaError.None, await SendAsync(atB, producer, next));
            Assert.Equal(KafkaError.None, await SendAsync(atB, producer, next + 1));
        }
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_producer_goes_on_at_a_secondary_that_has_missed_the_end_of_RPO_0() => WitnessedPair.UnattachedAsync([], async pair =>
    {
        await pair.AttachAsync();
        await pair.A.Client.RunAsync(new CreateTopic("t", 1));
        using var atA = await pair.Cluster.ConnectAsync(pair.A);
        var producer = await InitAsync(atA);
        Assert.Equal(KafkaError.None, await SendAsync(atA, producer, 0));
        await pair.Cluster.ExpectEventuallyAsync("promote --force --dry-run -c b", 0, "Mode: lossless.");
        pair.Cluster.CutOff(pair.B, TimeSpan.FromMinutes(1));
        var healed = pair.Cluster.AdvanceAsync(TimeSpan.FromMinutes(1));
        await pair.Cluster.Operator.RunAsync("rpo off -c a");
        Assert.Equal(KafkaError.None, await SendAsync(atA, producer, 1));
        pair.A.KillForNow();
        await healed;

        await pair.Cluster.Operator.InsistAsync("promote -c b --yes");

        Assert.Single(await pair.B.Gateways[0].TextsAsync("t-0"));
        using var atB = await pair.Cluster.ConnectAsync(pair.B);
        await pair.Cluster.EventuallyAsync("the next batch is accepted", async () => await SendAsync(atB, producer, 2) == KafkaError.None);
    });

    private static async Task<ProducerId> InitAsync(KafkaConnection broker) =>
        new((await broker.CallAsync<InitProducerIdResponse>(new InitProducerIdRequest(null, 0))).ProducerId, 0);

    private static async Task<KafkaError> SendAsync(KafkaConnection broker, ProducerId producer, int sequence) =>
        (await broker.WriteAsync(Batches.Write([RecordOf(sequence)], producer, sequence, isTransactional: false))).Error;
}
