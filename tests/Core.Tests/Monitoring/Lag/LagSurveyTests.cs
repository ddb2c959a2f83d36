using Baton.Core.Metadata;
using Baton.Core.Monitoring.Lag;

namespace Baton.Core.Tests.Monitoring.Lag;

public sealed class LagSurveyTests
{
    [Theory]
    [InlineData(1, LagSurvey.MaxRows)]
    [InlineData(1_000, LagSurvey.MaxPositions / 1_000)]
    public void The_group_with_the_oldest_commit_is_left_out_and_can_be_asked_for(int partitions, int fitting)
    {
        var state = Enumerable.Range(0, fitting + 1)
            .SelectMany(g => new MetadataCommand[] { new CreateConsumerGroup($"g{g}"), new CommitOffset($"g{g}", "t", 0, 1) })
            .Prepend(new CreateTopic("t", partitions))
            .Aggregate(MetadataState.Empty, (s, c) => s.Apply(s.LastLsn + 1, DateTimeOffset.UnixEpoch.AddSeconds(s.LastLsn), c));

        var report = new LagSurvey(state).Report([]);

        Assert.Equal((fitting, 1), (report.Topics.Count, report.OmittedGroups));
        Assert.DoesNotContain(report.Topics, t => t.Group == "g0");
        Assert.Equal(partitions, Assert.Single(new LagSurvey(state, state.Groups["g0"]).Report([]).Topics).Partitions!.Count);
    }

    [Theory]
    [InlineData(-2, 1)]
    [InlineData(-1, 0)]
    public void A_group_that_was_reset_to_the_earliest_offset_has_lag(long offset, int rows)
    {
        var commit = OffsetState.Committed(new CommittedOffset(offset, null, -1)).StoreIn("g", "t", 0);
        var state = new MetadataCommand[] { new CreateTopic("t"), new CreateConsumerGroup("g"), commit }
            .Aggregate(MetadataState.Empty, (s, c) => s.Apply(s.LastLsn + 1, DateTimeOffset.UnixEpoch, c));

        Assert.Equal(rows, new LagSurvey(state).Report([]).Topics.Count);
    }
}
