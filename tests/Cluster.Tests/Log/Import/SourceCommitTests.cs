using Baton.Cluster.Tests.Commands.Import;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Kafka;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Log.Import;

/// <summary>A sink like Flink's is restored in Baton, and repeats the last commit that it made at the source of an import.</summary>
public sealed class SourceCommitTests
{
    private const string Topic = "Output", Sink = "sink-0-7", Cutover = "cutover --yes --quiet-time 2";
    private const KafkaError Continues = KafkaError.ProducerFenced, Stops = KafkaError.InvalidProducerIdMapping;

    [Fact, Tier(Tier.Nightly)]
    public Task The_sink_continues_only_after_the_cutover_and_ends_no_later_transaction_of_its_id() => RunAsync(async move =>
    {
        await move.ExpectAsync($"{Cutover} --dry-run");
        Assert.Equal(Stops, await CommitAsync(move));

        await move.ExpectAsync(Cutover);
        Assert.Equal(Continues, await CommitAsync(move));

        var successor = await TransactionalProducer.InitAsync(move.ClientOf(move.Target), Sink);
        await successor.AddPartitionsAsync(new TopicPartitions(Topic, [0]));
        await successor.SendAsync(Topic, 0, new Message(-1, "key", "aborted"));
        Assert.Equal(Continues, await CommitAsync(move));
        await successor.EndAsync(commits: false);
        Assert.Equal(2, (await move.ReadAsync(move.Target, Topic))[0].Messages.Count);
    });

    [Theory]
    [InlineData($"{Cutover} --ignore-writes")]
    [InlineData("abort --keep --yes")]
    public Task An_import_that_may_have_lost_a_transaction_stops_the_sink_until_that_is_accepted(string end) => RunAsync(async move =>
    {
        await move.BeginAsync(Topic, 0);
        await move.ExpectAsync($"{end} --include {Topic} --dry-run", 0, "Output may lack a transaction");
        await move.ExpectAsync($"{end} --include {Topic}", 0, "--config baton.cutover=accepted");
        await move.ExpectAsync(Cutover, 0, "Cut over 1 topic (input)");
        Assert.Equal(Stops, await CommitAsync(move));

        await move.Cluster.ExpectAsync($"topics alter {Topic} --config baton.cutover=accepted -c a");
        Assert.Equal(Continues, await CommitAsync(move));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Ignored_writes_without_a_transaction_do_not_stop_the_sink() => RunAsync(async move =>
    {
        var cutover = move.Start($"{Cutover} --ignore-writes");
        await move.Cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
        await move.WriteAsync("input", 0, 1);

        Assert.Matches("ignoring .*being written to", Move.Check(await cutover.Result, 0).Output);
        Assert.Equal(Continues, await CommitAsync(move));
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData(true)]
    [InlineData(false)]
    public Task The_result_of_a_cutover_holds_after_a_switchover_and_a_promotion(bool isClean) => RunAsync(
        async move =>
        {
            var pair = move.Cluster.Pair;
            await pair.AttachAsync();
            if (!isClean)
            {
                await move.BeginAsync(Topic, 0);
            }

            await move.ExpectAsync($"{Cutover} --ignore-writes");
            await pair.SwitchOverAsync();
            Assert.Equal(isClean ? Continues : Stops, await CommitAsync(move, move.Cluster.B));

            var (_, own) = await Producer.InitAsync(move.ClientOf(move.Cluster.B), "own");
            await pair.UntilEqualAsync();
            await pair.PromoteAsync();
            Assert.Equal(isClean ? KafkaError.UnknownProducerId : Stops, await CommitAsync(move));
            Assert.Equal(KafkaError.UnknownProducerId, await CommitAsync(move, producerId: own.Id));
        },
        Pair.Plan with { Regions = 3 });

    [Fact, Tier(Tier.Nightly)]
    public Task Kafka_tools_neither_see_nor_remove_the_result() => RunAsync(async move =>
    {
        const sbyte topicType = 2;
        await move.ExpectAsync(Cutover);
        using var broker = await move.Cluster.ConnectAsync(move.Target);

        Assert.Empty(await broker.ErrorsAsync(new AlterConfigsRequest([new(topicType, Topic, []), new(topicType, "input", [])], false)));
        var described = await broker.CallAsync<DescribeConfigsResponse>(new DescribeConfigsRequest([new(topicType, Topic, null)], false));

        Assert.DoesNotContain(described.Results[0].Configs, config => config.Name == "baton.cutover");
        Assert.Equal(Continues, await CommitAsync(move));
    });

    // Kafka counts its producer ids from 0.
    private static async Task<KafkaError> CommitAsync(Move move, Region? region = null, long producerId = 1_007)
    {
        var client = move.ClientOf(region ?? move.Target);
        var request = new EndTxnRequest(Sink, producerId, 0, true);
        var rejection = await Assert.ThrowsAsync<KafkaException>(() => client.InsistAsync(async () =>
            (await client.CallCoordinatorAsync<EndTxnResponse>(KafkaClient.TransactionKey, Sink, request)).Error));
        return rejection.Error;
    }

    private static Task RunAsync(Func<Move, Task> test, ClusterPlan? plan = null) => Move.RunAsync(
        async move =>
        {
            await move.Admin.CreateTopicAsync("input", 1);
            await move.Admin.CreateTopicAsync(Topic, 1);
            var endAsync = await move.BeginAsync(Topic, 0);
            await endAsync(true);
            await move.ExpectAsync("--once");
            await test(move);
        },
        plan);
}
