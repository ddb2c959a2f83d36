using Baton.Core.Promotion;
using Baton.DevHost.Mirror;
using Baton.DevHost.Tests.Mirror;

namespace Baton.DevHost.Tests.ReleasedData;

/// <summary>The pair that 8e89aab5 left loses its primary, on a copy of the data of its own.</summary>
[Collection(nameof(RunsAlone)), Tier(Tier.Gate)]
public sealed class ReleasedFailedOverPairPromotionTests(ReleasedFailedOverPair pair) : IClassFixture<ReleasedFailedOverPair>
{
    [Fact]
    public async Task The_secondary_promotes_itself_with_every_record_producer_and_member()
    {
        await pair.B.KillEverythingAsync();
        await Mirroring.AloneAsync(pair.A, default);

        Assert.Equal(PromotionMode.Lossless, (await pair.A.MirrorAsync()).Cut?.Mode);
        await pair.AssertRecordsAsync(pair.A);
        await pair.AssertProducersContinueAsync(pair.A);
        Assert.Equivalent(pair.Member.Owned, (await pair.Member.HeartbeatAsync(pair.A)).Owned, strict: true);
    }
}
