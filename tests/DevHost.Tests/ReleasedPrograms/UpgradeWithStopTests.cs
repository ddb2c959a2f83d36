using Baton.DevHost.Chaos;
using Baton.DevHost.Clusters;
using Baton.DevHost.Mirror;
using Baton.DevHost.Tests.Mirror;

namespace Baton.DevHost.Tests.ReleasedPrograms;

[Collection(nameof(RunsAlone)), Tier(Tier.Nightly)]
public sealed class UpgradeWithStopTestsFrom040() : UpgradeWithStopTests("799176bb", "names no version", isSecondaryFirst: true);

[Collection(nameof(RunsAlone)), Tier(Tier.Nightly)]
public sealed class UpgradeWithStopTestsFrom0100() : UpgradeWithStopTests("06424340", "runs 0.10.0", isSecondaryFirst: true);

[Collection(nameof(RunsAlone)), Tier(Tier.Nightly)]
public sealed class UpgradeWithStopTestsFrom0100PrimaryFirst() : UpgradeWithStopTests("06424340", "runs 0.10.0", isSecondaryFirst: false);

/// <summary>A running pair of an old release is upgraded with a stop, one cluster after the other. Clients write in between.</summary>
/// <param name="release">The released commit.</param>
/// <param name="refusal">What today's programs say about a cluster of that release.</param>
/// <param name="isSecondaryFirst">The order of the two clusters.</param>
public abstract class UpgradeWithStopTests(string release, string refusal, bool isSecondaryFirst) : MirroredPair
{
    private Dictionary<string, string> _released = [];

    protected override bool NeedsLogin => false;

    [Fact]
    public async Task Mirroring_pauses_says_why_and_loses_nothing()
    {
        var topic = await NumberedTopic.CreateAsync(Primary);
        await Mirroring.EqualAsync(Primary, default);
        _released.Clear();

        var first = isSecondaryFirst ? Secondary : Primary;
        var second = isSecondaryFirst ? Primary : Secondary;
        await UpgradeAsync(first);
        await topic.WriteAsync(Primary);
        await UntilReportsAsync(first, $"Cluster {second.ClusterId} {refusal}");

        await UpgradeAsync(second);
        await topic.WriteAsync(Primary);
        topic.AssertWhole(Primary);

        await Mirroring.ConnectedAsync(Primary, default);
        await SwitchOverAsync();
        await topic.WriteAsync(Primary);
        topic.AssertWhole(Primary);
    }

    public override async ValueTask InitializeAsync()
    {
        _released = await ReleasedProgram.PutAllTogetherAsync(Folder, release);
        await base.InitializeAsync();
    }

    protected override LocalClusterOptions Options(LocalClusterOptions options) =>
        options with { Nodes = 2, ProgramOf = built => _released.GetValueOrDefault(built, built) };

    private static Task UntilReportsAsync(LocalCluster cluster, string problem) => ClusterClient.UntilAsync(
        $"cluster {cluster.ClusterId} reports: {problem}",
        async () => string.Join(' ', (await cluster.MirrorAsync()).Problems) is var all && all.Contains(problem, StringComparison.Ordinal)
            ? null
            : all,
        TwoClusters.Patience,
        default);

    // The second node stays listed with its old version.
    private static async Task UpgradeAsync(LocalCluster cluster)
    {
        await cluster.KillEverythingAsync();
        await Task.WhenAll(cluster.StartGatewayAsync(default), TwoClusters.StartAgainAsync(cluster, nodes: 1, default));
    }
}
