using System.Text.Json;
using Baton.Core.Coordination.Transactions;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Protection;
using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Json;
using Baton.Core.Tests.Coordination.Transactions;
using Baton.Core.Tests.Metadata;
using static Baton.Core.Tests.Coordination.Transactions.TestCoordinator;

namespace Baton.Core.Tests.Pairs.Protection;

public sealed class AddedTopicsTests
{
    private static readonly TopicFilter Narrow = new(["*"], ["local", "added*"]);
    private static readonly TopicFilter Wide = new(["*"], ["local"]);

    private readonly TestCoordinator _a = new();

    public AddedTopicsTests()
    {
        _a.SetSync(SyncPhase.On);
        SetPatterns(Narrow);
        _a.Write(new CreateTopic("added", 1));
        _a.Write(new CreateTopic("added2", 1));
    }

    private AddedTopics? Added => _a.State.Mirror!.Added;

    [Fact]
    public void New_patterns_add_only_the_topics_that_were_left_out()
    {
        SetPatterns(new(["*"], ["local", "added2"]));
        Assert.Equal(new(["added"], []), Added);

        SetAdded(Added!.CaughtUp(["added"]));
        SetPatterns(Wide);
        Assert.Equal(new(["added2"], ["added"]), Added);

        SetAdded(Added!.Joined());
        SetPatterns(new(["*"], ["local", "other"]));
        Assert.Equal(new(["added2"], []), Added);

        SetPatterns(Narrow);
        Assert.Null(Added);
    }

    [Fact]
    public void A_topic_that_is_left_out_again_stops_joining()
    {
        SetPatterns(Wide);
        SetAdded(Added!.CaughtUp(["added"]));

        SetPatterns(Narrow);

        Assert.Null(Added);
    }

    [Fact]
    public void A_new_epoch_ends_the_copy_of_the_earlier_one()
    {
        SetPatterns(Wide);
        var mirror = _a.State.Mirror!;

        Assert.Null(AddedTopics.Under(mirror with { Epoch = mirror.Epoch + 1 }, _a.State));
    }

    [Fact]
    public void Deleted_topics_leave_both_lists()
    {
        var added = new AddedTopics(["added", "gone"], ["added2", "gone2"]);

        Assert.Equal(new(["added"], ["added2"]), added.WithoutDeleted(_a.State));
    }

    [Fact]
    public void No_more_topics_are_listed_than_fit_into_a_record()
    {
        SetAdded(new([.. Enumerable.Range(0, AddedTopics.MaxTopics).Select(n => $"t{n}")], []));

        SetPatterns(Wide);

        Assert.Equal(AddedTopics.MaxTopics, Added!.Copying.Count);
    }

    [Fact]
    public void A_stored_state_has_the_same_topics()
    {
        SetPatterns(Wide);

        var json = JsonSerializer.Serialize(_a.State.Mirror, BatonJson.Options);
        var stored = JsonSerializer.Deserialize<MirrorState>(json, BatonJson.Options)!;

        Assert.Equal(_a.State.Mirror, stored);
        Assert.True(stored.IsCopying(_a.State.Topics["added"]));
    }

    [Fact]
    public void A_partial_cut_names_exactly_the_added_topics_however_many_they_are()
    {
        var b = _a.Secondary();
        for (var i = 0; i < TopicFilter.MaxPatterns; i++)
        {
            _a.Write(new CreateTopic($"added-{i}", 1));
        }

        SetPatterns(Wide);
        b = WithPartialCut(WithPartialCut(b));
        SetAdded(Added!.CaughtUp(["added"])!.Joined());
        _a.Write(new CreateTopic("new", 1));
        b = WithPartialCut(b);

        Assert.Equal(Added!.Copying, b.IncompleteTopics());
        Assert.Equal(PromotionMode.Lossless, b.BestMode());
    }

    [Fact]
    public void A_partial_cut_beside_a_state_without_added_topics_leaves_them_incomplete()
    {
        var b = _a.Secondary();
        SetPatterns(Wide);
        b = WithPartialCut(WithPartialCut(b));

        b = b.With(new SetMirrorState(b.Mirror! with { Added = null }));

        Assert.Equal(["added", "added2"], b.IncompleteTopics());
        Assert.Equal(PromotionMode.Cut, b.BestMode());
    }

    [Fact]
    public void A_stored_partial_cut_that_left_commits_out_is_not_lossless_and_its_open_commits_are_aborted()
    {
        _a.Write(new SetMirrorState(_a.State.Mirror! with { Topics = Wide }));
        _a.Begin(_a.Init(), 1, [Out0]);
        var b = _a.Secondary();
        var scope = new CutScope(new(["*"], ["local", "added"]), b.LastLsn);

        b = b.With(new SetCut(Staged: 0, b.Retired.Count, b.Cut! with { IsSynchronous = false, Scope = scope }));

        Assert.Equal(["added"], b.IncompleteTopics());
        Assert.Equal(PromotionMode.Cut, b.BestMode());
        b = Promoted(b);
        b = b.With(new TransactionRecovery(b, new Dictionary<PartitionKey, PartitionTransactions>()).Commands(_a.Now));
        Assert.Equal(1, b.Transactions.Recovery.Aborted);
    }

    private void SetPatterns(TopicFilter topics)
    {
        var next = _a.State.Mirror! with { Topics = topics };
        _a.Write(new SetMirrorState(next with { Added = AddedTopics.Under(next, _a.State) }));
    }

    private void SetAdded(AddedTopics? added) => _a.Write(new SetMirrorState(_a.State.Mirror! with { Added = added }));

    private MetadataState WithPartialCut(MetadataState b)
    {
        var all = PortableMetadata.Between(null, _a.State, "a");
        var news = all with { Cut = new(all, 0) { IncompleteTopics = Added!.Copying } };
        return b.With(new MetadataSync(b, news, "b") { CutToKeep = b.Cut }.Commands("a", 1, new HashSet<string>()));
    }
}
