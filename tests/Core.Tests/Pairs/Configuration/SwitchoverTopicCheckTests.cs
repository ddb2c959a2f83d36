using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Status;

namespace Baton.Core.Tests.Pairs.Configuration;

public sealed class SwitchoverTopicCheckTests
{
    private static readonly MirrorLink Link = new("b", IsConnected: true, IsEqual: false, LagMs: 20, PartitionsBehind: 1);
    private static readonly MirrorStatus Status = new(TopicFilter.All, 0, TakesWrites: true, 1, PartitionCount: 3, 0, [Link], []);

    [Fact]
    public void A_pair_that_mirrors_every_topic_has_no_warning() =>
        Assert.Equal("3 partitions, 20 ms behind", PlannedSwitchover.CheckTopics(Status, "b").Detail);

    [Theory]
    [InlineData("orders*", null, "Not mirrored: payments, and any new topic outside the patterns (orders*).")]
    [InlineData("*", "pay*", "Not mirrored: payments, and any new topic outside the patterns (all except pay*).")]
    public void A_passed_check_names_what_is_not_mirrored(string include, string? exclude, string warning)
    {
        var status = Status with { Topics = new([include], exclude is null ? [] : [exclude]), Excluded = ["payments"] };

        var check = PlannedSwitchover.CheckTopics(status, "b");

        Assert.True(check.Passed);
        Assert.Contains(warning, check.Detail, StringComparison.Ordinal);
        Assert.DoesNotContain("every topic", check.What, StringComparison.Ordinal);
    }
}
