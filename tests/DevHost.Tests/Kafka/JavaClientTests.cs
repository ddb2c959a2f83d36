using Baton.DevHost.Clusters;
using Confluent.Kafka.Admin;

namespace Baton.DevHost.Tests.Kafka;

/// <summary>Three nodes.</summary>
public sealed class JavaCluster : KafkaCluster
{
    protected override LocalClusterOptions Options(LocalClusterOptions options) => base.Options(options) with { Nodes = 3 };
}

/// <summary>Java's producer, consumer and admin client. The expected results are in <c>JavaChecks.java</c>.</summary>
[Collection(nameof(RunsAlone))]
public sealed class JavaClientTests(JavaCluster fixture) : IClassFixture<JavaCluster>
{
    private string Servers => $"{fixture.Cluster.Kafka}";

    [Fact, Tier(Tier.Gate), Needs(Tool.Java)]
    public Task Records_in_every_compression_are_read_back_found_by_time_and_deleted() => CheckAsync("records");

    [Fact, Tier(Tier.Gate), Needs(Tool.Java)]
    public Task A_producer_gets_the_append_time_and_the_errors_of_the_topic_s_policy_and_goes_on() => CheckAsync("policies");

    [Fact, Tier(Tier.Gate), Needs(Tool.Java)]
    public Task A_group_reads_commits_and_is_described_reset_and_deleted() => CheckAsync("groups");

    [Fact, Tier(Tier.Gate), Needs(Tool.Java)]
    public Task Transactions_commit_abort_and_are_described_listed_and_fenced() => CheckAsync("transactions");

    [Fact, Tier(Tier.Gate), Needs(Tool.Java)]
    public Task A_transaction_that_times_out_is_aborted() => CheckAsync("transactionTimeout");

    [Fact, Tier(Tier.Gate), Needs(Tool.Java)]
    public Task Topics_are_created_described_altered_and_deleted() => CheckAsync("topics");

    [Fact, Tier(Tier.Gate), Needs(Tool.Java)]
    public Task Tools_get_topic_ids_replicas_log_sizes_and_typed_configs() => CheckAsync("tools");

    [Fact, Tier(Tier.Gate), Needs(Tool.Java)]
    public Task Streams_and_connect_can_create_verify_and_purge_their_internal_topics() => CheckAsync("internalTopics");

    [Fact, Tier(Tier.Gate), Needs(Tool.Java)]
    public Task A_compacted_topic_is_restored_to_the_last_value_of_each_key() => CheckAsync("compaction");

    [Fact, Tier(Tier.Gate), Needs(Tool.Java)]
    public async Task Killed_leaders_cost_no_error_no_rebalance_and_no_record_lost_twice_or_out_of_order()
    {
        const string Topic = "killed";
        using var admin = new Clients(Servers).Admin();
        await admin.CreateTopicsAsync([new TopicSpecification { Name = Topic, NumPartitions = 3 }]);
        await using var load = new KafkaLoad(Topic);
        var reader = load.NewReader("java");
        load.Add(new RunningClient(load, reader, JavaClient.Program, JavaClient.Arguments("JavaLoad.java", Servers, Topic, reader.Group)));
        load.Add(new ProgramWriter(load, "java", JavaClient.Program, JavaClient.Arguments("JavaLoad.java", Servers, Topic)));
        await load.MoreAsync();
        var joins = reader.Joins;

        await fixture.KillLeaderAsync(partition: 0, load);
        await fixture.KillLeaderAsync(partition: null, load);

        await load.FinishAsync();
        Assert.Empty(reader.Disorder);
        Assert.Equal(joins, reader.Joins);
    }

    private async Task CheckAsync(string scenario)
    {
        var wrong = await ClientProgram.RunAsync(JavaClient.Program, "", JavaClient.Arguments("JavaChecks.java", Servers, scenario));
        Assert.True(wrong.Length == 0, wrong);
    }
}
