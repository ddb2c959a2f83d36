using System.Text;
using Baton.Core.Cluster.Hooks;
using Baton.Core.Monitoring.Hooks;
using Baton.Core.Pairs.Configuration;
using static Baton.Core.Tests.Pairs.Configuration.Configurations;

namespace Baton.Core.Tests.Monitoring.Hooks;

public sealed class PlannedPromotionTests
{
    private static readonly ReplicateConfiguration Leads = Of([C1("ch1"), C2("ch1")], ("c1", "c2"));
    private static readonly ReplicateConfiguration Follows = Of([C1("ch1"), C2("ch1")], ("c2", "c1"));

    [Fact]
    public void A_primary_that_is_to_follow_its_secondary_promotes_that()
    {
        Assert.Equal("c2", PlannedPromotion.PromotedBy(Leads, Follows, "c1"));
        Assert.Null(PlannedPromotion.PromotedBy(Of([C1("ch1")]), Follows, "c1"));
        Assert.Null(PlannedPromotion.PromotedBy(null, Follows, "c1"));
        Assert.Null(PlannedPromotion.PromotedBy(Leads, Follows, "c2"));
        Assert.Null(PlannedPromotion.PromotedBy(Leads, Of([C1("ch1")]), "c1"));
    }

    [Theory]
    [InlineData("""{"allow": true}""", true, null)]
    [InlineData("""{"allow": false, "reason": "a sale is on", "more": 1}""", false, "a sale is on")]
    [InlineData("""{"reason": "ok"}""", null, null)]
    [InlineData("""{"allow": null}""", null, null)]
    [InlineData("""{"allow": "yes"}""", null, null)]
    [InlineData("""{"allow": true""", null, null)]
    [InlineData("ok", null, null)]
    [InlineData("null", null, null)]
    [InlineData("", null, null)]
    public void Only_true_or_false_is_an_answer(string body, bool? allow, string? reason)
    {
        var answer = VetoAnswer.Read(Encoding.UTF8.GetBytes(body));

        Assert.Equal((allow, reason), (answer?.Allow, answer?.Reason));
    }

    [Fact]
    public void A_long_reason_is_cut() => Assert.Equal(
        301, VetoAnswer.Read(Encoding.UTF8.GetBytes($$"""{"allow": false, "reason": "{{new string('x', 3_000)}}"}"""))!.Reason!.Length);
}
