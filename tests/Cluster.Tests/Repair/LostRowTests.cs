using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Node.Log.Channels;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.Store;
using static Baton.Cluster.Tests.Repair.DamageScene;
using static Baton.Cluster.Tests.Repair.StorageDamage;

namespace Baton.Cluster.Tests.Repair;

/// <summary>What the sweep leaves out: rows that are lost under running nodes, and two losses at once.</summary>
public sealed class LostRowTests
{
    private const string Directory = "__journals/directory";

    [Theory, Tier(Tier.Nightly)]
    [ExtraData(Directory, true)]
    [ExtraData(Directory, false)]
    [InlineData("orders-0/manifest", true)]
    [ExtraData("late-0/manifest", false)]
    [ExtraData("__metadata/manifest", true)]
    [InlineData("__metadata/manifest", false)]
    public Task A_row_that_is_lost_under_running_nodes_costs_no_record(string row, bool isDeleted) =>
        RunAsync(hasTableJournal: false, async (cluster, scene) =>
        {
            new StorageDamage(Manifests, row, isDeleted ? Harm.Delete : Harm.Zero).ApplyTo(cluster.A.Storage.Account);
            await cluster.ExpectAsync("repair --dry-run", 1, $"row {row}");

            var repair = await new RepairAudit(cluster, scene).RunAsync();

            Assert.DoesNotContain(repair.Channels, channel => channel.LosesRecords());
        });

    [Fact]
    public Task A_partition_that_cannot_open_without_the_directory_asks_for_a_repair() =>
        RunAsync(hasTableJournal: false, async (cluster, _) =>
        {
            new StorageDamage(Manifests, Directory, Harm.Delete).ApplyTo(cluster.A.Storage.Account);

            await cluster.A.Client.TryAsync(new Core.Metadata.CreateTopic("new", 1, 1));

            await cluster.ExpectEventuallyAsync("status", 1, "Run `baton repair");
            await cluster.ExpectAsync("repair");
            await cluster.A.Client.AppendAsync("new-0", "first");
        });

    [Theory, Tier(Tier.Nightly)]
    [InlineData(Directory)]
    [InlineData("orders-0/manifest")]
    [InlineData("late-0/manifest")]
    public async Task A_missing_row_is_reported_and_neither_a_leader_nor_a_dry_run_replaces_it(string row)
    {
        var scene = await CrashAsync(hasTableJournal: false);
        var missing = new StorageDamage(Manifests, row, Harm.Delete);
        await scene.RestartAsync([missing], wipesDisks: true, async cluster =>
        {
            await cluster.ExpectAsync("status", 1, "baton repair");
            await cluster.ExpectAsync("repair --dry-run", 1, $"row {row}: it is missing");

            Assert.DoesNotContain(missing, All(cluster.A.Storage.Account));
            await cluster.ExpectAsync("repair", 0, "loses no record");
        });
    }

    [Fact, Tier(Tier.Nightly)]
    public async Task The_directory_and_all_manifests_are_rebuilt_together()
    {
        var scene = await CrashAsync(hasTableJournal: true);
        var rows = All(scene.Image.Account)
            .Where(d => d is { Store: Manifests, Harm: Harm.Delete } && !d.Name.EndsWith("/removals", StringComparison.Ordinal));

        await scene.RestartAsync(rows, wipesDisks: true, async cluster =>
            Assert.DoesNotContain((await new RepairAudit(cluster, scene).RunAsync()).Channels, channel => channel.LosesRecords()));
    }

    [Fact]
    public async Task A_page_that_is_lost_with_one_of_its_segments_is_repaired_once_the_manifest_is_deleted()
    {
        var scene = await CrashAsync(hasTableJournal: false);
        var blobs = DeletionsOf(scene, Segments, Paged);
        var lost = blobs.FindAll(
            d => d.Name.EndsWith(".page", StringComparison.Ordinal) || d.Name.EndsWith("09.seg", StringComparison.Ordinal));

        await scene.RestartAsync(lost, wipesDisks: true, async cluster =>
        {
            await cluster.ExpectAsync("repair --yes", 1, "delete row 'paged-0/manifest'");
            new StorageDamage(Manifests, $"{ChannelOf(Paged)}/manifest", Harm.Delete).ApplyTo(cluster.A.Storage.Account);

            var repair = Assert.Single((await new RepairAudit(cluster, scene).RunAsync()).Channels);

            Assert.Equal("loses offsets 8 to 9", Assert.Single(repair.Effects(inOffsets: true)));
        });
    }

    [Fact, Tier(Tier.Nightly)]
    public async Task A_lost_directory_is_not_rebuilt_from_a_damaged_journal()
    {
        var scene = await CrashAsync(hasTableJournal: false);
        var journal = All(scene.Image.Account)
            .Last(d => d is { Store: Segments, Harm: Harm.Zero } && d.Name.StartsWith("__journals", StringComparison.Ordinal));

        await scene.RestartAsync(
            [journal, new StorageDamage(Manifests, Directory, Harm.Delete)],
            wipesDisks: true,
            cluster => cluster.ExpectAsync("repair --yes", 1, "`baton wal dump --json`"));
    }

    [Fact, Tier(Tier.Nightly)]
    public async Task The_state_in_the_journal_stands_in_for_a_snapshot_and_its_copy()
    {
        var scene = await CrashAsync(hasTableJournal: false);
        var lost = DeletionsOf(scene, Snapshots, Paged);

        await scene.RestartAsync(lost, wipesDisks: true, async cluster =>
            Assert.False(Assert.Single((await new RepairAudit(cluster, scene).RunAsync()).Channels).LosesRecords()));
    }

    [Fact]
    public Task A_partition_without_any_state_stops_only_its_topic_which_can_be_deleted_and_created_again() => KafkaScenario.RunAsync(
        LogDamage.Settings,
        async s =>
        {
            await s.CreateTopicAsync("lost", 1, "retention.ms=1000", "segment.ms=1000");
            await s.CreateTopicAsync("whole");
            await s.Http.AppendAsync("whole-0", "kept");
            await s.Http.AppendAsync("lost-0", "expires");
            var store = s.Node.Service<WalStore>();
            await s.Cluster.EventuallyAsync("it is trimmed", async () => (await store.ReadManifestAsync("lost-0", default))!.FirstLsn > 1);
            var channels = s.Node.Service<ChannelTable>();
            await channels.CloseAsync("lost-0", channels.Led("lost-0").Term);
            await s.Cluster.EventuallyAsync(
                "no journal has its state", async () => (await store.ReadJournalledTermsAsync(default))("lost-0") == 0);
            s.Node.Kill(TimeSpan.FromSeconds(1));
            var account = s.Cluster.A.Storage.Account;
            All(account).FindAll(d => d is { Store: Snapshots, Harm: Harm.Delete, Name: not LogContainer.Marker })
                .ForEach(d => d.ApplyTo(account));
            await s.Cluster.ExpectEventuallyAsync("status", 1, "baton repair");

            await s.Cluster.ExpectAsync("repair --yes", 1, "`baton wal dump --json`");
            await s.Cluster.ExpectAsync("topics delete lost --yes");
            await s.Cluster.ExpectAsync("topics create lost");

            await s.Cluster.ExpectAsync("topics produce lost again");
            await s.Cluster.ExpectEventuallyAsync("status");
            Assert.Equal("kept", await s.Http.TextsAsync("whole-0"));
        });

    private static List<StorageDamage> DeletionsOf(DamageScene scene, string store, string topic) => All(scene.Image.Account)
        .FindAll(d => d.Store == store && d.Harm == Harm.Delete && d.Name.StartsWith(ChannelOf(topic), StringComparison.Ordinal));
}
