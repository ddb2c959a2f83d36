using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Cluster;
using Baton.Kafka;
using Baton.Kafka.Messages;
using static Baton.Cluster.Tests.Kafka.RecordCalls;

namespace Baton.Cluster.Tests.Kafka;

/// <summary>One partition is unavailable while the control plane is down. The other has the metadata's leader.</summary>
public sealed class UnavailablePartitionTests
{
    private const int Healthy = 0, Sick = 1;
    private const KafkaError None = KafkaError.None, TimedOut = KafkaError.RequestTimedOut;

    private static readonly TimeSpan Outage = TimeSpan.FromSeconds(15);
    private static readonly TimeSpan OneStall = TimeSpan.FromSeconds(4.5);
    private static readonly TimeSpan NoWait = TimeSpan.FromSeconds(0.5);

    /// <summary>A frozen leader is known to be unreachable only when its link has closed.</summary>
    private static readonly TimeSpan SilentStall = TimeSpan.FromSeconds(10);

    private static readonly ListOffsetsRequest Ends = new(-1, 0, [new("t", [new(Healthy, -1, -1), new(Sick, -1, -1)])]);

    [Theory]
    [ExtraData("killed", true)]
    [ExtraData("frozen", false)]
    [InlineData("black-holed", true)]
    public Task A_producer_of_both_partitions_stalls_once_and_writes_everything_in_order(string fault, bool isIdempotent) =>
        RunAsync(async (s, leader) =>
        {
            var client = new KafkaClient(s.Cluster, "producer", new ClientOptions());
            var producer = isIdempotent ? (await Producer.InitAsync(client)).Producer : new Producer(client, id: null);
            var (sick, waits) = (new List<Task>(), new List<TimeSpan>());
            await producer.SendAsync("t", Healthy, new Message(-1, "", "0"));
            await producer.SendAsync("t", Sick, new Message(-1, "", "0"));

            Break(leader, fault);
            for (var until = s.Cluster.Now + Outage; s.Cluster.Now < until; await s.Cluster.AdvanceAsync(Moment * 5))
            {
                var (message, began) = (new Message(-1, "", $"{sick.Count + 1}"), s.Cluster.Now);
                sick.Add(producer.SendAsync("t", Sick, message));
                await producer.SendAsync("t", Healthy, message);
                waits.Add(s.Cluster.Now - began);
            }

            Assert.InRange(Assert.Single(waits, wait => wait > NoWait), NoWait, fault == "killed" ? OneStall : SilentStall);
            s.Cluster.A.ControlPlane.Start();
            await Task.WhenAll(sick);
            var written = await s.WrittenAsync(Sick);
            Assert.Equal(Enumerable.Range(0, sick.Count + 1), isIdempotent ? written : written.Distinct());
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_batch_that_delays_nothing_is_held_until_it_does_and_its_partition_is_served_when_it_recovers() =>
        RunAsync(async (s, leader) =>
        {
            using var alone = await s.ConnectAsync();
            using var joined = await s.ConnectAsync();
            await s.Client.WriteAsync(Plain(), Healthy);
            leader.Pause(Outage);
            var (held, released) = (alone.WriteAsync(Plain(1), Sick), joined.WriteAsync(Plain(2), Sick));

            // This client sends nothing more before it has the response, but its other partition's leader is reachable.
            Assert.Equal([TimedOut], await WithinAsync(s, SilentStall, s.Client, ProduceOf(Plain(3), Sick)));
            Assert.Equal([TimedOut], await WithinAsync(s, NoWait, s.Client, ProduceOf(Plain(3), Sick)));
            await s.Cluster.AdvanceAsync(NoWait);
            Assert.False(released.IsCompleted);

            Assert.Empty(await WithinAsync(s, OneStall, joined, ProduceOf(Plain(), Healthy)));
            Assert.Equal((TimedOut, None), ((await released).Error, (await held).Error));
            await s.Cluster.AdvanceAsync(NoWait);
            var retry = await s.Client.WriteAsync(Plain(3), Sick);
            Assert.Equal(3, (await s.WrittenAsync(Sick))[(int)retry.BaseOffset]);
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_client_that_would_reuse_the_sequence_of_a_written_sibling_gets_no_early_error() => RunAsync(async (s, leader) =>
    {
        using var kafkajs = await s.ConnectAsync(new() { Software = "" });
        await kafkajs.WriteAsync(Idempotent(0), Healthy);
        leader.Kill(Outage);
        await s.Cluster.AdvanceAsync(NoWait);
        Assert.Equal([TimedOut], await WithinAsync(s, OneStall, kafkajs, ProduceOf(Idempotent(0), Sick)));

        ProducePartition[] batches = [new(Sick, Idempotent(0)), new(Healthy, Idempotent(1))];
        var both = kafkajs.ErrorsAsync(new ProduceRequest(null, -1, 30_000, [new("t", batches)]));
        await s.Cluster.AdvanceAsync(OneStall);
        s.Cluster.A.ControlPlane.Start();

        Assert.Empty(await both);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task No_batch_is_given_up_while_all_partitions_of_its_connection_are_unavailable() => RunAsync(async (s, leader) =>
    {
        await Task.WhenAll(s.Client.WriteAsync(Plain(), Healthy), s.Client.WriteAsync(Plain(), Sick));

        var outage = TimeSpan.FromSeconds(9.5);
        leader.Pause(outage);
        s.Cluster.A.OtherThan(leader).Pause(outage);

        Assert.Equal(None, (await s.Client.WriteAsync(Plain(1), Sick)).Error);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_raised_hold_keeps_a_longer_outage_invisible() => RunAsync(["Gateway:HoldMs=60000"], async (s, leader) =>
    {
        leader.Pause(Outage);

        Assert.Equal([None, None], await ErrorsOfAsync(s.Client.WriteAsync(Plain(), Sick), s.Client.WriteAsync(Plain(), Healthy)));
    });

    [Fact]
    public Task A_request_for_both_partitions_waits_once_and_gets_the_healthy_ones_result() => RunAsync(async (s, leader) =>
    {
        await s.Client.WriteAsync(Plain(), Healthy);
        leader.Pause(TimeSpan.FromSeconds(30));
        object[] requests =
        [
            Ends,
            new DeleteRecordsRequest([new("t", [new(Healthy, 0), new(Sick, 0)])], 60_000),
            new ProduceRequest(null, -1, 30_000, [new("t", [new(Sick, Plain()), new(Healthy, Plain())])]),
        ];
        foreach (var request in requests)
        {
            var stall = request is ProduceRequest ? SilentStall : OneStall + (NoWait * 2);
            Assert.Equal([TimedOut], await WithinAsync(s, stall, s.Client, request));
            Assert.Equal([TimedOut], await WithinAsync(s, NoWait, s.Client, request));
        }

        foreach (var limit in new[] { OneStall, NoWait })
        {
            var began = s.Cluster.Now;
            Assert.Equal(3, BatchesOf((await s.Client.ReadAsync(FetchOf(500, At(Sick), At(Healthy))))[1]).Count);
            Assert.InRange(s.Cluster.Now - began, TimeSpan.Zero, limit);
        }

        await s.Cluster.UntilAsync("the leader resumes", () => !leader.Process.IsPaused);
        await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(2));
        foreach (var request in requests)
        {
            Assert.Empty(await s.Client.ErrorsAsync(request));
        }
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Metadata_waits_once_for_a_dead_metadata_leader_and_then_names_the_known_topics_at_once() => RunAsync(async (s, leader) =>
    {
        var request = new MetadataRequest([new("t"), new("unknown")], AllowAutoTopicCreation: false);
        s.Cluster.A.OtherThan(leader).KillForNow();
        await s.Client.ErrorsAsync(request);

        Assert.Equal([KafkaError.LeaderNotAvailable], await WithinAsync(s, NoWait, s.Client, request));

        s.Cluster.A.ControlPlane.Start();
        await s.Cluster.EventuallyAsync(
            "the metadata is read again", async () => await s.Client.ErrorsAsync(request) is [KafkaError.UnknownTopicOrPartition]);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_partition_that_waits_for_its_secondary_stays_unavailable_until_that_is_back() =>
        TestCluster.RunAsync(Pair.Plan, async cluster =>
        {
            await cluster.Operator.InsistAsync("topics create t -c a");
            await cluster.Operator.InsistAsync("topics create local -c a");
            await cluster.Pair.AttachAsync("--exclude local");
            await cluster.Operator.InsistAsync("rpo 0 -c a --yes");
            using var client = await cluster.ConnectAsync(cluster.A);
            var s = new KafkaScenario(cluster, client);
            Assert.Equal([None, None], await ErrorsOfAsync(client.WriteAsync(Plain(0)), client.WriteAsync(Plain(), topic: "local")));

            // The leader takes the first batch, which so waits for its deadline. It refuses the retry, since the secondary is silent.
            cluster.B.Pause(Outage * 2);
            Assert.Equal([TimedOut], await client.ErrorsAsync(ProduceOf(Plain(1)) with { TimeoutMs = 6_000 }));
            var refused = WithinAsync(s, SilentStall, client, ProduceOf(Plain(1)));
            await cluster.AdvanceAsync(OneStall);
            Assert.Equal(None, (await client.WriteAsync(Plain(), topic: "local")).Error);
            Assert.Equal([TimedOut], await refused);
            await cluster.AdvanceAsync(OneStall);
            Assert.Empty(await WithinAsync(s, NoWait, client, ProduceOf(Plain(), topic: "local")));
            Assert.Equal([TimedOut], await WithinAsync(s, NoWait, client, ProduceOf(Plain(1))));

            await cluster.EventuallyAsync("the retry is written", async () => (await client.WriteAsync(Plain(1))).Error == None);
            Assert.Equal([0, 1, 1], await s.WrittenAsync());
        });

    private static void Break(Server node, string fault)
    {
        Action<TimeSpan> inject = fault switch { "killed" => node.Kill, "frozen" => node.Pause, _ => node.Isolate };
        inject(Outage * 2);
    }

    private static async Task<List<KafkaError>> WithinAsync(KafkaScenario s, TimeSpan limit, KafkaConnection client, object request)
    {
        var began = s.Cluster.Now;
        var errors = await client.ErrorsAsync(request);
        Assert.True(s.Cluster.Now - began <= limit, $"{request.GetType().Name} took {s.Cluster.Now - began}");
        return errors;
    }

    private static Task RunAsync(Func<KafkaScenario, Server, Task> test) => RunAsync([], test);

    /// <summary>Gives the test the leader of the partition that is to become unavailable.</summary>
    private static Task RunAsync(string[] settings, Func<KafkaScenario, Server, Task> test) => KafkaScenario.RunAsync(
        KafkaScenario.Smallest with { Nodes = 2, Settings = ["Placement:AutoRebalance=false", .. settings] },
        async s =>
        {
            await s.CreateTopicAsync("t", 2);
            var stays = await s.Http.LeaderAsync(MetadataChannel.Name);
            await s.LeadAsync($"t-{Healthy}", stays);
            await s.LeadAsync($"t-{Sick}", s.Cluster.A.OtherThan(stays));
            s.Cluster.A.ControlPlane.KillForNow();
            await test(s, s.Cluster.A.OtherThan(stays));
        });
}
