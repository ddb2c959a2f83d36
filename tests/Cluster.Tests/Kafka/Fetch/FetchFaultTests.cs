using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Fetch;
using Baton.Gateway.Failover.Forwarding;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Baton.Kafka.Records;
using static Baton.Cluster.Tests.Kafka.RecordCalls;

namespace Baton.Cluster.Tests.Kafka.Fetch;

/// <summary>
/// Fetches that meet a damaged batch, a stalled node, or a gateway without memory for them. The first partition has a batch that exceeds
/// the gateway's budget, and the second is empty.
/// </summary>
public sealed class FetchFaultTests
{
    private static readonly byte[] Batch = Large(200_000);

    [Fact]
    public Task A_damaged_batch_is_reported_as_corrupt_and_is_not_read_again() => RunAsync(async s =>
    {
        var fetches = FailReads(s, ApiErrorCode.CorruptMessage);
        var lookups = Tap.Rewrite<OffsetsAnswer>(
            s.Node, "POST /channels/offsets", (_, _) => new([new("t-0", ApiErrorCode.CorruptMessage)]));

        var fetched = await FetchAsync(s, 0, waitMs: 30_000);
        var listed = await s.Client.ErrorsAsync(new ListOffsetsRequest(-1, 0, [new("t", [new(0, -1, 5)])]));

        Assert.Equal((KafkaError.CorruptMessage, KafkaError.CorruptMessage), (fetched.Error, listed.Single()));
        Assert.Equal((1, 1), (Reads(fetches), lookups.Count));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_fetch_returns_no_records_while_another_holds_the_memory_and_all_of_them_afterwards() => RunAsync(async s =>
    {
        var memory = s.Gateway.Service<AnswerMemory>();
        memory.Take(1);
        var starved = await FetchAsync(s, 0, waitMs: 30_000);
        Assert.Equal((KafkaError.None, 1, 0), (starved.Error, starved.HighWatermark, starved.Records.Length));

        memory.GiveBack(1);
        Assert.Equal(Batch.Length, (await FetchAsync(s, 0, waitMs: 30_000)).Records.Length);
    });

    [Fact]
    public Task A_response_over_the_budget_that_stalls_is_given_up_and_frees_its_memory() => RunAsync(async s =>
    {
        var resumed = new TaskCompletionSource();
        LinkTap.Fetches(s.Node, async (request, node) =>
        {
            await (request.RoomBytes >= Batch.Length ? resumed.Task : Task.CompletedTask);
            return await node();
        });

        var stalled = await FetchAsync(s, 0);
        resumed.SetResult();

        Assert.Equal((KafkaError.None, 0), (stalled.Error, stalled.Records.Length));
        Assert.Equal(Batch.Length, (await FetchAsync(s, 0, waitMs: 30_000)).Records.Length);
    });

    [Fact]
    public Task A_silent_leader_is_left_out_until_it_responds() => RunAsync(async s =>
    {
        s.Cluster.A.ControlPlane.KillForNow();
        s.Node.Pause(TimeSpan.FromSeconds(8));
        await FetchAsync(s, 1);
        var began = s.Cluster.Now;

        // Without the leader's word, the end is one past the client's position.
        Assert.Equal(1, (await FetchAsync(s, 1)).HighWatermark);
        Assert.InRange(s.Cluster.Now - began, TimeSpan.Zero, Moment);
        await s.Cluster.EventuallyAsync("a fetch gets the node's end", async () => (await FetchAsync(s, 1)).HighWatermark == 0);
    });

    [Fact]
    public Task A_client_that_would_show_a_control_batch_gets_the_records_behind_it_instead() => RunAsync(async s =>
    {
        await Task.WhenAll(s.Client.WriteAsync(Plain(0), 1), s.Client.WriteAsync(Plain(1), 1));

        // A node responds so when it has passed over 16 MB of aborted records.
        var control = RecordBatch.Control(0, 0);
        var skipped = new ChannelRead(new("", null, 1, 3, 3, control.Length, HasMore: true), [control], IsWatched: true);
        LinkTap.Fetches(s.Node, async (request, node) =>
            request.Fetch.Channels is [{ FromLsn: 1 }] ? await node() with { Reads = [skipped] } : await node());

        Assert.True((await FetchInVersionAsync(11)).IsControl);
        Assert.Equal(1, NumberOf(await FetchInVersionAsync(4)));

        async Task<RecordBatch> FetchInVersionAsync(short version) =>
            BatchesOf((await s.Client.CallAsync<FetchResponse>(FetchOf(30_000, At(1)), version)).Topics[0].Partitions[0]).Single();
    });

    [Fact]
    public Task A_consumer_of_a_slow_partition_is_not_told_that_it_is_at_the_end() => RunAsync(async s =>
    {
        Assert.Equal(0, (await FetchAsync(s, 1)).HighWatermark);

        FailReads(s, ApiErrorCode.Unavailable);
        await s.Client.WriteAsync(Plain(), 1);

        var fetched = await FetchAsync(s, 1);
        Assert.Equal((1, 0), (fetched.HighWatermark, fetched.Records.Length));
    });

    private static int Reads(LinkTap<SessionRequest> fetches) => fetches.Requests.Count(call => call.Fetch.Channels!.Count > 0);

    private static LinkTap<SessionRequest> FailReads(KafkaScenario s, ApiErrorCode error) =>
        LinkTap.Fetches(s.Node, async (request, node) => await node() with
        {
            Reads = [.. request.Fetch.Channels!.Select(_ => new ChannelRead(new("", error), [], IsWatched: true))],
            NeededBytes = 0,
        });

    private static async Task<FetchedPartition> FetchAsync(KafkaScenario s, int partition, int waitMs = 0) =>
        (await s.Client.ReadAsync(FetchOf(waitMs, At(partition))))[0];

    private static Task RunAsync(Func<KafkaScenario, Task> test) =>
        KafkaScenario.RunAsync([$"Gateway:MaxAnswerBytesInFlight={Batch.Length / 2}"], async s =>
        {
            await s.CreateTopicAsync("t", 2);
            await s.Client.WriteAsync(Batch);
            await test(s);
        });
}
