using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Kafka;
using Baton.Core.Cluster;
using Baton.Kafka.Messages;
using Baton.Storage.Wal.JournalFormats;
using Baton.Storage.Wal.Store;
using Baton.Storage.Wal.Takeover;

namespace Baton.Cluster.Tests.Metadata;

/// <summary>Topics and offsets that only the journal has, when its node is killed.</summary>
[Tier(Tier.Gate)]
public sealed class JournalledMetadataTests
{
    private const int Commits = 100;

    private static readonly ClusterPlan Plan = new() { Gateways = 1 };

    [Fact, Tier(Tier.Nightly)]
    public Task They_outlast_the_death_of_all_nodes() => RunAsync((s, _) =>
    {
        foreach (var node in s.Cluster.A.Nodes)
        {
            node.Kill(downtime: TimeSpan.FromSeconds(2));
        }

        return Task.CompletedTask;
    });

    [Fact]
    public Task A_checkpoint_stands_in_for_an_early_commit_that_is_damaged() => RunAsync((s, leader) =>
    {
        s.Cluster.DamageMessage(JournalOf(leader), "note 3.");
        leader.KillForNow();
        return Task.CompletedTask;
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_repair_takes_them_from_a_nodes_memory_if_the_last_commit_is_damaged_or_the_journal_is_deleted(bool isDeleted) =>
        RunAsync(async (s, leader) =>
        {
            var (journal, survivor) = (JournalOf(leader), s.Cluster.A.Nodes.First(node => node != leader));
            await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(1));
            leader.KillForNow();
            if (isDeleted)
            {
                await survivor.Service<WalStore>().Wal.Storage.Segments.DeleteAsync(JournalFormat.Segment(1).BlobName(journal), default);
            }
            else
            {
                s.Cluster.DamageMessage(journal, $"note {Commits}.");
            }

            await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
            var repair = await s.Cluster.Operator.RunAsync("repair --yes -c a");
            Assert.True(repair.Succeeded, repair.Output);
            Assert.Contains($"{MetadataChannel.Name} is damaged", repair.Output, StringComparison.Ordinal);
        });

    private static string JournalOf(Server leader) => JournalFormat.NameOf(leader.Service<NodeJournal>().Current!.Id);

    private static Task RunAsync(Func<KafkaScenario, Server, Task> faultAsync) => KafkaScenario.RunAsync(Plan, async s =>
    {
        await s.CreateTopicAsync("t");
        var client = new KafkaClient(s.Cluster, "application", new ClientOptions());
        var partition = Partition.Of(await client.TopicAsync("t")).First();
        await s.Client.WriteAsync(RecordCalls.Plain());
        await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(2));
        for (var offset = 1; offset <= Commits; offset++)
        {
            await CommitAsync(client, offset);
        }

        await faultAsync(s, await s.Http.LeaderAsync(MetadataChannel.Name));

        Assert.Equal(Commits, (await new GroupMember(client, "g", "t").FetchOffsetsAsync([partition]))[0]);
        await CommitAsync(client, Commits + 1);
        Assert.Single((await Consumer.ReadAllAsync(client, partition)).Messages);
    });

    private static Task CommitAsync(KafkaClient client, int offset)
    {
        var commit = new OffsetCommitRequest("g", -1, "", null, -1, [new("t", [new(0, offset, -1, $"note {offset}.")])]);
        return client.InsistAsync(async () =>
            KafkaException.FirstOf((await client.CallCoordinatorAsync<OffsetCommitResponse>(KafkaClient.GroupKey, "g", commit)).Topics));
    }
}
