using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Errors;
using static Baton.Core.Tests.Promotion.Witness.WitnessPair;

namespace Baton.Core.Tests.Pairs.Configuration;

/// <summary>Force updates at c1, the primary of c2.</summary>
public sealed class UpdateAdmissionTests
{
    private static readonly UpdateReplicateConfigurationRequest Promotion = new(new([Unwitnessed.Find("c1")]), ForceUpdate: true);

    [Fact]
    public void A_primary_refuses_a_force_update_in_the_released_words_and_names_the_take_back()
    {
        var error = Assert.IsType<ForceUpdateDecision.Refused>(Decide(Unwitnessed, takesBack: false, isEnabled: true)).Error;

        var problem = Problem.From(error);
        Assert.Equal(400, problem.Status);
        Assert.Equal("force_update can only be used on secondary clusters, current cluster is primary", problem.Detail);
        Assert.Matches("c2 was promoted.*`baton promote --take-back`.*\"takeBack\": true", problem.Fix);
    }

    [Fact]
    public void A_take_back_overrides_neither_the_setting_nor_the_witness()
    {
        Assert.IsType<ForceUpdateDecision.Proceed>(Decide(Unwitnessed, takesBack: true, isEnabled: true));
        Assert.IsType<ForceUpdateDecision.Refused>(Decide(Unwitnessed, takesBack: true, isEnabled: false));
        Assert.IsType<ForceUpdateDecision.Refused>(Decide(Witnessed, takesBack: true, isEnabled: true));
    }

    [Fact]
    public void A_take_back_needs_a_force_update_a_pair_and_an_epoch_in_range()
    {
        Assert.Null(At(Unwitnessed).CheckFlags(Promotion with { AboveEpoch = UpdateAdmission.MaxAboveEpoch }));
        Assert.NotNull(At(Unwitnessed).CheckFlags(Promotion with { AboveEpoch = -1 }));
        Assert.NotNull(At(Unwitnessed).CheckFlags(Promotion with { TakeBack = true, ForceUpdate = false }));
        Assert.NotNull(At(Promotion.Configuration!).CheckFlags(Promotion with { TakeBack = true }));
    }

    private static ForceUpdateDecision? Decide(ReplicateConfiguration current, bool takesBack, bool isEnabled) =>
        At(current).Promotion(Promotion.Configuration, takesBack, ignoresWitness: false, isEnabled, reading: null);

    private static UpdateAdmission At(ReplicateConfiguration configuration) =>
        new("c1", new(configuration, 1, false, null), new ReplicateStanding(0, false).After(PairEvent.Of(configuration, "c1")));
}
