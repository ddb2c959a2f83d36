using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Cluster;
using Baton.Node.Log.Channels;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Takeover;

namespace Baton.Cluster.Tests.Log.Aged;

/// <summary>What a failover reads does not grow with history.</summary>
public sealed class AgedTakeoverTests
{
    private const int Partitions = 100;
    private const int BytesPerSecond = 100_000;
    private const int BlocksForCheckpoint = 30;

    /// <summary>By then a new leader has written all states to its journal.</summary>
    private static readonly TimeSpan FirstStates = TimeSpan.FromSeconds(15);

    private static readonly ClusterPlan Plan = new() { Nodes = 2, Gateways = 1, Settings = ["Replicas:RetainBytes=262144"] };

    [Fact, Tier(Tier.Nightly)]
    public async Task A_takeover_of_100_old_partitions_reads_at_most_1_MiB_with_the_calls_of_young_ones()
    {
        var young = await TakeOverAsync(new LogHistory(Messages: 275, TimeSpan.FromMinutes(3)));
        foreach (var age in new[] { LogHistory.Week, LogHistory.ThreeYears })
        {
            var old = await TakeOverAsync(HistoryOf(age, BytesPerSecond));

            // The checkpoint is read twice, because a node that starts opens the metadata before the partitions.
            Assert.InRange(old.Sum(call => call.Bytes), 100_000, 1024 * 1024);
            Assert.Equal(young.Count, old.Count);
            Assert.DoesNotContain(old, call => call.Has("/snapshots/"));
        }
    }

    [Theory, Tier(Tier.Nightly)]
    [InlineData(1)]
    [ExtraData(BytesPerSecond)]
    public Task After_three_years_5000_such_states_fit_the_standby(int bytesPerSecond) => TestCluster.RunAsync(Plan, async cluster =>
    {
        var topic = await AgedTopic.CreateAsync(cluster, HistoryOf(LogHistory.ThreeYears, bytesPerSecond), replicas: 2);
        var standby = cluster.A.OtherThan(topic.Leader).Service<NodeJournal>().Standby;
        await cluster.AdvanceAsync(FirstStates);

        await topic.WriteAsync(BlocksForCheckpoint);
        await cluster.UntilAsync("the standby has the partition", () => standby.Logs.Count > 0);

        // A checkpoint's outlines may grow as large as its states.
        Assert.InRange(standby.Logs.Single().State.Body.Length, 1_000, new WalOptions().MaxScannedBytes / 5_000 / 2);
    });

    [Fact]
    public Task Status_says_that_states_are_too_large_for_the_standby_until_they_are_paged() => TestCluster.RunAsync(
        Plan with { Settings = [.. Plan.Settings, "Wal:MaxUnflushedBytes=1048576", "Wal:FlushAfterMs=20000"] },
        async cluster =>
        {
            AgedTopic.HoldPaging(cluster);

            // The standby keeps 256 KiB, and a week makes a state of 240 KB.
            var history = HistoryOf(2 * LogHistory.Week, BytesPerSecond) with { Layout = ManifestLayout.Flat };
            var topic = await AgedTopic.CreateAsync(cluster, history, replicas: 2);
            await WriteUntilAsync(status => status.Output.Contains("no standby", StringComparison.Ordinal));

            AgedTopic.ResumePaging(cluster);

            await WriteUntilAsync(status => status.Succeeded);

            Task WriteUntilAsync(Func<CommandResult, bool> holds) => cluster.EventuallyAsync("status changes", async () =>
            {
                await topic.WriteAsync(BlocksForCheckpoint);
                return holds(await cluster.Operator.RunAsync("status"));
            });
        });

    private static LogHistory HistoryOf(TimeSpan age, int bytesPerSecond) =>
        LogHistory.OfSize((long)age.TotalSeconds * bytesPerSecond, age);

    /// <summary>The reads of partitions' logs until all are open again. The only node restarts, so no standby saves it a read.</summary>
    private static async Task<List<StorageCall>> TakeOverAsync(LogHistory history)
    {
        List<StorageCall> calls = [];
        await TestCluster.RunAsync(KafkaScenario.Smallest, async cluster =>
        {
            var topic = await AgedTopic.CreateAsync(cluster, history, Partitions);
            var node = topic.Leader;
            await cluster.AdvanceAsync(FirstStates);
            await topic.WriteAsync();

            // A takeover also reads recent batches and their outlines, at any age. Few of them leave the manifests and states to count.
            for (var block = 0; block < BlocksForCheckpoint; block++)
            {
                await cluster.A.Client.AppendAsync(AgedTopic.Channel, "recent");
            }

            calls = await StorageCall.DuringAsync(cluster, RestartAsync, IsOpening);

            Task RestartAsync()
            {
                node.Kill(TimeSpan.FromSeconds(3));
                return cluster.UntilAsync("all partitions are open", () => !IsOpening());
            }

            bool IsOpening() => !node.IsStarted || !node.Service<ChannelTable>().Partitions().Skip(Partitions - 1).Any();
        });
        return calls.FindAll(call => call.Method == "GET" && !call.Has(MetadataChannel.Name)
            && (call.Has("/WalManifests") || call.Has("/wal/") || call.Has("/snapshots/")));
    }
}
