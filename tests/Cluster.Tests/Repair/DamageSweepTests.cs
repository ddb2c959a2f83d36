using Baton.Cluster.Tests.Harness.Clusters;

namespace Baton.Cluster.Tests.Repair;

/// <summary>
/// Damage to each blob and row of the logs in turn, in a cluster of which every process has died.
/// <para>
/// Each case starts from a copy of the scene's storage, with or without the nodes' disks, in which one blob or row is deleted, cut short or
/// partly zeroed. <c>baton repair --yes</c> must succeed, and lose only what it names. The nightly run tries about 900 cases, and the gate
/// one for each kind of blob or row. A pair is damaged at either cluster, and must lose nothing. The gate tries only its journals and its
/// metadata's segments.
/// </para>
/// </summary>
public sealed class DamageSweepTests(ITestOutputHelper output)
{
    private static readonly bool[] WipedAndKept = [true, false];

    [Theory]
    [ExtraData(false, Harm.Delete)]
    [ExtraData(false, Harm.CutEnd)]
    [ExtraData(false, Harm.Zero)]
    [ExtraData(true, Harm.Delete)]
    [ExtraData(true, Harm.CutEnd)]
    [InlineData(true, Harm.Zero)]
    public async Task After_a_repair_the_cluster_serves_and_has_lost_only_what_was_named(bool hasTableJournal, Harm harm)
    {
        var scene = await DamageScene.CrashAsync(hasTableJournal);
        var all = StorageDamage.All(scene.Image.Account).FindAll(damage => damage.Harm == harm);
        AssertHasEveryKind(all, hasTableJournal);
        await SweepAsync(scene, all, atSecondary: false);
    }

    [Theory]
    [ExtraData(Mirroring.RpoZero, false, Harm.Delete)]
    [ExtraData(Mirroring.Asynchronous, false, Harm.Zero)]
    [InlineData(Mirroring.RpoZero, true, Harm.CutEnd)]
    [ExtraData(Mirroring.Asynchronous, false, Harm.Delete)]
    [ExtraData(Mirroring.RpoZero, false, Harm.Zero)]
    [ExtraData(Mirroring.RpoZero, false, Harm.CutEnd)]
    [ExtraData(Mirroring.Asynchronous, true, Harm.Delete)]
    [ExtraData(Mirroring.Asynchronous, true, Harm.Zero)]
    public async Task After_a_repair_a_pair_is_equal_and_has_lost_nothing(Mirroring mirroring, bool atSecondary, Harm harm)
    {
        var scene = await DamageScene.CrashAsync(hasTableJournal: false, mirroring);
        var all = StorageDamage.All((atSecondary ? scene.SecondaryImage! : scene.Image).Account).FindAll(damage => damage.Harm == harm);
        var sample = all.FindAll(d => d.Store == StorageDamage.Segments && d.Name.StartsWith("__", StringComparison.Ordinal));
        Assert.NotEmpty(sample);
        await SweepAsync(scene, Sampled.All ? all : sample, atSecondary);
    }

    [Theory]
    [InlineData(5)]
    [ExtraData(9)]
    public async Task A_topic_can_be_restored_to_a_time_at_which_its_log_now_has_a_gap(int segmentLsn)
    {
        var scene = await DamageScene.CrashAsync(hasTableJournal: true);
        var name = $"{DamageScene.ChannelOf(DamageScene.Orders)}/0000000001-{segmentLsn:D20}.seg";
        var damage = StorageDamage.All(scene.Image.Account).Single(d => d.Harm == Harm.Zero && d.Name == name);

        await scene.RestartAsync([damage], wipesDisks: true, cluster => new RepairAudit(cluster, scene).RunAsync());
    }

    private async Task SweepAsync(DamageScene scene, List<StorageDamage> all, bool atSecondary)
    {
        var cases = all.SelectMany(_ => WipedAndKept, (damage, wipesDisks) => (Damage: damage, WipesDisks: wipesDisks)).ToArray();
        new Random(Seeds.First + (int)all[0].Harm).Shuffle(cases);
        List<string> failures = [];
        foreach (var (damage, wipesDisks) in Sampled.All ? cases : cases.DistinctBy(c => c.Damage.Kind, StringComparer.Ordinal))
        {
            var name = $"{damage}, {(wipesDisks ? "wiped" : "kept")} disks";
            try
            {
                await scene.RestartAsync([damage], wipesDisks, cluster => AuditAsync(cluster, name), atSecondary);
            }
            catch (Xunit.Sdk.XunitException failure)
            {
                // Only the first comes with its log.
                failures.Add($"{name}: {(failures.Count == 0 ? failure : failure.InnerException!).Message}");
            }
        }

        Assert.True(failures.Count == 0, $"With BATON_SEED={Seeds.First}:\n{string.Join('\n', failures)}");

        async Task AuditAsync(TestCluster cluster, string name)
        {
            var repair = await new RepairAudit(cluster, scene, atSecondary).RunAsync();
            var effects = repair.Channels.Select(r => $"{r.Channel}: {string.Join("; ", r.Effects(inOffsets: false))}");
            output.WriteLine($"{name}: {string.Join(" | ", effects)}");
        }
    }

    private static void AssertHasEveryKind(List<StorageDamage> damages, bool hasTableJournal)
    {
        string[] kinds =
        [
            ".seg", ".cmp", ".page", ".snap", ".copy", "/manifest", "/removals", "/directory", "/checkpoint-", "snapshots/__metadata/",
            hasTableJournal ? $"{StorageDamage.Journals}/" : $"{StorageDamage.Segments}/__journals/",
        ];
        Every.Item(kinds, kind => Assert.Contains(damages, damage => damage.Kind.Contains(kind, StringComparison.Ordinal)));
    }
}
