using Baton.Core.Promotion;
using Baton.DevHost.Chaos;
using Baton.DevHost.Clusters;
using Baton.DevHost.Tests.Mirror;
using Baton.ReleasedData;
using static Baton.ReleasedData.RestoringPair;

namespace Baton.DevHost.Tests.ReleasedData;

/// <summary>The pair that 54813cd6 left loses its primary, on a copy of the data of its own.</summary>
[Collection(nameof(RunsAlone)), Tier(Tier.Gate)]
public sealed class ReleasedRestoringPairPromotionTests(ReleasedRestoringPair pair) : IClassFixture<ReleasedRestoringPair>
{
    [Fact]
    public async Task The_suspended_RPO_returns_and_the_promoted_secondary_restores_from_its_own_kept_blobs()
    {
        await UntilSucceededAsync(pair.A, pair.RunningRestore);
        var suspended = (await pair.A.Client.ReplicateConfigurationAsync(default)).Suspended! with { IsRestoring = true };
        using var body = ClusterClient.Json(suspended);
        _ = (await pair.A.Client.ControlPlaneAsync<object>(HttpMethod.Put, "api/mirror/suspended", body, pair.A.Secrets.AdminKey, default))
            .Value;
        await MirrorClient.UntilAsync("RPO 0 holds again", async () => (await pair.B.MirrorAsync()).Cut?.Mode == PromotionMode.Lossless);

        await pair.A.KillEverythingAsync();
        await TwoClusters.AppliedAsync(pair.B, TwoClusters.ForceUpdate(pair.B), default);

        Assert.Equal(pair.RecordedAt(BeforeFact, Ledger), await KafkaPair.ReadAsync(pair.B, Ledger));
        foreach (var partition in Settled)
        {
            Assert.Equal(pair.Recorded(pair.A, partition).Skip(partition == Clicks ? 1 : 0), await KafkaPair.ReadAsync(pair.B, partition));
        }

        await Task.WhenAll(WithRemovals.Select(partition => pair.AssertRestoresAsync(pair.B, BeforeFact, partition)));
    }
}
