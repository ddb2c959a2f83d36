using Baton.Core.Metadata;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion;

namespace Baton.Core.Tests.Pairs.Roles;

public sealed class RivalTests
{
    [Theory]
    [InlineData(true, 0)]
    [InlineData(false, 1)]
    public void A_rebuilt_former_primary_is_a_rival_only_if_it_takes_writes(bool awaitsAttach, int rivals)
    {
        var standing = new ReplicateStanding(0, Replicates: false) { AwaitsAttach = awaitsAttach };
        var rebuilt = new RoleSnapshot("b", HasJoined: true, standing, Check: null, MetadataState.Empty, Cluster: null);
        var view = rebuilt.View(RoleSituations.Uptime, isPaced: false);
        var promoted = RoleSituations.Named("promoted");

        var asked = promoted with { Check = new PromotionCheck(promoted.Standing!.Version, [view]) };

        Assert.Equal(rivals, asked.Rivals(told: null).Count);
        Assert.Equal(!awaitsAttach, view.Splits("b", epoch: 1));
    }
}
