using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Bodies;
using Baton.Gateway.Failover.Forwarding;
using Baton.Kafka;
using Baton.Kafka.Messages;
using static Baton.Cluster.Tests.Kafka.RecordCalls;

namespace Baton.Cluster.Tests.Kafka;

/// <summary>No partition and no client takes all of a response, of a memory budget or of a timeout.</summary>
public sealed class FairnessTests
{
    private const int MiB = 1024 * 1024;

    [Theory, Tier(Tier.Nightly)]
    [InlineData(50 * MiB, MiB, 4, "2 2 2 2 2 2 2 2 2 2 2 2")]
    [InlineData(50 * MiB, 1_000, 12, "1 1 1 1 1 1 1 1 1 1 1 1")]
    [InlineData(2 * MiB, MiB, 3, "3 3 0 0 0 0 0 0 0 0 0 0")]
    public Task Fetches_in_a_fixed_order_serve_all_partitions_unless_the_client_s_own_limit_binds(
        int maxBytes, int partitionBytes, int fetches, string expected) => KafkaScenario.RunAsync(async s =>
    {
        var offsets = new int[12];
        await s.CreateTopicAsync("t", offsets.Length);
        await ErrorsOfAsync(Enumerable.Range(0, 3 * offsets.Length).Select(n => s.Client.WriteAsync(Large(990_000), n % offsets.Length)));

        for (var n = 0; n < fetches; n++)
        {
            var fetch = FetchOf(0, [.. offsets.Select((offset, partition) => At(partition, offset) with { MaxBytes = partitionBytes })]);
            foreach (var partition in await s.Client.ReadAsync(fetch with { MaxBytes = maxBytes }))
            {
                offsets[partition.Index] += BatchesOf(partition).Count;
            }
        }

        Assert.Equal(expected, string.Join(' ', offsets));
    });

    [Fact]
    public Task A_small_batch_is_fetched_while_large_ones_wait_for_memory() => KafkaScenario.RunAsync(
        [$"Gateway:MaxAnswerBytesInFlight={8 * MiB}"],
        async s =>
        {
            await s.CreateTopicAsync("t", 2);
            await ErrorsOfAsync(s.Client.WriteAsync(Large(990_000), 0), s.Client.WriteAsync(Large(20_000), 1));
            using var replay = await s.ConnectAsync();
            var memory = s.Gateway.Service<AnswerMemory>();
            memory.Take((8 * MiB) - 500_000);
            var large = replay.ReadAsync(FetchOf(0, At(0)));
            await s.Cluster.AdvanceAsync(Moment);

            Assert.Single(BatchesOf((await s.Client.ReadAsync(FetchOf(0, At(1))))[0]));

            memory.GiveBack(MiB);
            Assert.Single(BatchesOf((await large)[0]));
        });

    [Theory]
    [ExtraData("Gateway")]
    [InlineData("Node")]
    public Task A_bulk_producer_leaves_request_memory_for_others_and_keeps_its_order(string program) => KafkaScenario.RunAsync(
        [$"{program}:MaxRequestBytesInFlight={8 * MiB}", "Wal:PaceMs=1000", $"Wal:MaxBatchBytes={16 * MiB}"],
        async s =>
        {
            await s.CreateTopicAsync("t", 4);
            await s.Client.WriteAsync(Plain(), 3);
            var bulk = Task.WhenAll(Enumerable.Range(0, 48).Select(n => s.Client.WriteAsync(Large(260_000), n % 3)));
            await s.Cluster.AdvanceAsync(Moment);

            Assert.InRange((program == "Node" ? s.Node : s.Gateway).Service<BodyBudget>().UsedBytes, 4 * MiB, 7 * MiB);
            Assert.Equal(Enumerable.Range(0, 48).Select(n => n / 3L), (await bulk).Select(written => written.BaseOffset));
        });

    [Theory, Tier(Tier.Nightly)]
    [InlineData(20, 0)]
    [InlineData(19, 1)]
    public Task Offsets_by_time_are_awaited_as_long_as_results_arrive(int healthy, int timeouts) => KafkaScenario.RunAsync(async s =>
    {
        await s.CreateTopicAsync("t", 20);
        var began = s.Cluster.Now;
        Tap.Rewrite<OffsetsAnswer>(s.Node, "POST /channels/offsets", (_, found) =>
        {
            var done = Enumerable.Range(0, Math.Min(healthy, (int)(s.Cluster.Now - began).TotalSeconds)).Select(p => $"t-{p}").ToList();
            return new([.. found.Channels.Select(c => done.Contains(c.Channel) ? c : new(c.Channel, ApiErrorCode.Unavailable))]);
        });

        ListOffsetsPartition[] all = [.. Enumerable.Range(0, 20).Select(p => new ListOffsetsPartition(p, -1, 5))];
        var errors = await s.Client.ErrorsAsync(new ListOffsetsRequest(-1, 0, [new("t", all)]));

        Assert.Equal(Enumerable.Repeat(KafkaError.RequestTimedOut, timeouts), errors);
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData(1)]
    [InlineData(500)]
    public Task Many_lookups_by_time_do_not_lengthen_the_wait_for_an_unavailable_partition(int failing) => KafkaScenario.RunAsync(async s =>
    {
        await s.CreateTopicAsync("t", 2);
        Tap.Rewrite<OffsetsAnswer>(s.Node, "POST /channels/offsets", (_, found) =>
            new([.. found.Channels.Select(c => c.Channel == "t-0" ? c : new(c.Channel, ApiErrorCode.Unavailable))]));
        ListOffsetsPartition[] all = [.. Enumerable.Range(0, 1_000).Select(n => new ListOffsetsPartition(n < failing ? 1 : 0, -1, n))];
        var began = s.Cluster.Now;

        var errors = await s.Client.ErrorsAsync(new ListOffsetsRequest(-1, 0, [new("t", all)]));

        Assert.Equal([KafkaError.RequestTimedOut], errors.Distinct());
        Assert.InRange((s.Cluster.Now - began).TotalSeconds, 4, 5);
    });
}
