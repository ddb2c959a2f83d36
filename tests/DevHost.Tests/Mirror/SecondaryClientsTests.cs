using System.Text;
using Baton.Core.Metadata;
using Baton.DevHost.Chaos;
using Baton.DevHost.Mirror;
using Baton.DevHost.Tests.Kafka;
using Confluent.Kafka;

namespace Baton.DevHost.Tests.Mirror;

/// <summary>A pair whose clients need not log in.</summary>
public sealed class OpenPair : MirroredPair
{
    protected override bool NeedsLogin => false;
}

/// <summary>Real clients that were given only the secondary's address.</summary>
[Collection(nameof(RunsAlone))]
public sealed class SecondaryClientsTests(OpenPair pair) : IClassFixture<OpenPair>, IAsyncLifetime
{
    private readonly string _topic = $"t{Guid.NewGuid():N}";

    private string Servers => $"{pair.Secondary.Kafka}";

    public async Task InitializeAsync()
    {
        await pair.Primary.RunAsync(new CreateTopic(_topic, 1));
        await pair.Primary.AppendAsync($"{_topic}-0", "first");
        await MirroredAsync("first");
    }

    public Task DisposeAsync() => Task.CompletedTask;

    [Fact, Tier(Tier.Gate)]
    public async Task Librdkafka_reads_at_the_secondary_and_writes_to_the_primary_after_a_rejected_write()
    {
        var clients = new Clients(Servers);
        await WithoutPrimarysGatewayAsync(() => Task.Run(() =>
            Assert.Equal(["first", "second"], clients.ReadAll(_topic).Select(read => Encoding.UTF8.GetString(read.Message.Value!)))));

        await using var producer = new ConfluentProducer(clients.Producer(c => c.AllowAutoCreateTopics = false));
        await AssertWritesAsync(producer);
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.KafkaPython)]
    public async Task Kafka_python_reads_at_the_secondary_and_writes_to_the_primary_after_a_rejected_write()
    {
        await WithoutPrimarysGatewayAsync(async () => Assert.Equal(
            "0 b'first'\n1 b'second'\n",
            await ClientProgram.RunAsync(Tools.Python, "", Scripts.PathOf("python-read.py"), Servers, _topic)));

        await using var producer = ScriptProducer.Python(Servers, null, "client_id=kafka-python-orders", "retries=1000");
        await AssertWritesAsync(producer);
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.Java)]
    public async Task Java_reads_at_the_secondary_and_writes_to_the_primary_after_a_rejected_write()
    {
        await WithoutPrimarysGatewayAsync(async () => Assert.Equal(
            "0 first\n1 second\n",
            await ClientProgram.RunAsync(JavaClient.Program, "", JavaClient.Arguments("JavaRead.java", Servers, _topic))));

        await using var producer = ScriptProducer.Java(Servers, "client.id=orders");
        await AssertWritesAsync(producer);
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_librdkafka_producer_with_acks_0_writes_its_first_message_to_the_primary()
    {
        await using var producer = new ConfluentProducer(new Clients(Servers).Producer(c => c.Acks = Acks.None));
        await AssertWritesAsync(producer);
    }

    [Fact, Tier(Tier.Gate), Needs(Tool.Java)]
    public async Task A_Java_producer_with_acks_0_writes_its_first_message_to_the_primary()
    {
        await using var producer = ScriptProducer.Java(Servers, "acks=0");
        await AssertWritesAsync(producer);
    }

    // It asks a random broker for its leaders, so about half of the producers ask the secondary.
    [Fact, Tier(Tier.Gate), Needs(Tool.KafkaPython)]
    public async Task Kafka_python_producers_that_never_retry_write_their_first_message_to_the_primary()
    {
        for (var offset = 1; offset <= 6; offset++)
        {
            await using var producer = ScriptProducer.Python(Servers);
            Assert.Equal([$"{offset}"], await producer.SendAsync((_topic, "written")));
        }
    }

    private async Task AssertWritesAsync(IReportingProducer producer)
    {
        var before = await pair.Primary.TextsAsync($"{_topic}-0");

        // With acks=0 the offset is negative.
        Assert.Matches("^-?[0-9]+$", Assert.Single(await producer.SendAsync((_topic, "written"))));

        await MirrorClient.UntilAsync(
            "the primary has the message", async () => await pair.Primary.TextsAsync($"{_topic}-0") == $"{before} written");
    }

    /// <summary>The primary's nodes go on and are mirrored, but a reader that is sent to the primary gets nothing.</summary>
    private async Task WithoutPrimarysGatewayAsync(Func<Task> read)
    {
        var channel = await pair.Primary.ChannelAsync(_topic);
        await pair.Primary.KillGatewayAsync();
        try
        {
            _ = (await pair.Primary.Client.AppendAsync(channel, MirrorClient.Messages("second"), default)).Value;
            await MirroredAsync("first second");
            await MirrorClient.UntilAsync("the secondary names the primary to producers", () => Task.Run(NamesPrimaryToProducers));
            await read();
        }
        finally
        {
            await pair.Primary.StartGatewayAsync(default);
            await Mirroring.ConnectedAsync(pair.Primary, default);
        }
    }

    private bool NamesPrimaryToProducers()
    {
        using var producer = new Clients(Servers).Producer();
        using var admin = new DependentAdminClientBuilder(producer.Handle).Build();
        var metadata = admin.GetMetadata(_topic, TwoClusters.Patience);
        return metadata.Brokers.Exists(
            broker => broker.Port == pair.Primary.Kafka.Port && metadata.Topics[0].Partitions.Exists(p => p.Leader == broker.BrokerId));
    }

    private Task MirroredAsync(string texts) =>
        MirrorClient.UntilAsync("the secondary has the messages", async () => await pair.Secondary.TextsAsync($"{_topic}-0") == texts);
}
