using Baton.Core.Coordination.Groups;
using Baton.Core.Coordination.Transactions;
using Baton.Core.Metadata;
using Baton.Core.Restore;
using Baton.Core.Runtime.Text;
using Baton.Core.Tests.Coordination.Transactions;
using Baton.Core.Tests.Metadata;

namespace Baton.Core.Tests.Restore;

/// <summary>A restore of <c>log</c> and <c>out</c> with the group <c>app</c>. Every write passes through a snapshot.</summary>
public sealed class RestorePlannerTests
{
    private const string Id = "restore-1";

    private static readonly MetadataState Then = Catalogue.Of(
        new CreateTopic("in", 2, 1),
        new CreateTopic("log", 1, 1),
        new CreateTopic("out", 1, 1),
        Catalogue.Assign("log", 0, "n1", 1, "n1"),
        Catalogue.Assign("out", 0, "n1", 1, "n1"),
        new SetGroupMembership("app", "app", new GroupMembership(0, "consumer", null, null, [])),
        new CommitOffset("app", "in", 0, 11));

    private static readonly MetadataState Now = Then.With(new CommitOffset("app", "in", 0, 21), new CommitOffset("app", "in", 1, 5));

    private static readonly RestoreRequest Request =
        new TopicRestoreRequest("out", Catalogue.At(7), Replace: true) { OtherTopics = ["log"], Groups = ["app"] }.ToRequest();

    private static readonly DateTimeOffset StartedAt = Catalogue.At(10);

    [Fact]
    public void One_write_swaps_the_topics_and_resets_the_group_and_one_opens_them()
    {
        var ready = Ready();
        Assert.IsType<RestoreAction.Swap>(Next(ready));

        var swapped = Write(ready, PlannerOf(ready).Swap([]));
        Assert.Equal(["in", "log", "out"], swapped.Topics.Keys);
        Assert.Equal([11, 0], swapped.Groups["app"].Offsets["in"].Values.Select(offset => offset.Offset));
        Assert.Equal(2, PlannerOf(swapped).Closed().Count);
        Assert.IsType<RestoreAction.Open>(Next(swapped));

        var done = Write(swapped, PlannerOf(swapped).Open([]));
        Assert.Empty(done.Importing());
        Assert.Equal(Id, new RestoreTable(done, "a").FindDone(Request)?.Id);
        Assert.Null(new RestoreTable(done, "a").FindDone(Request with { Groups = [] }));
    }

    [Fact]
    public void An_undo_brings_back_the_replaced_topics_closed_and_the_offsets_before_the_swap()
    {
        var ready = ReadyUndo(Done());

        var swapped = Write(ready, PlannerOf(ready).Swap([]));

        Assert.Equal([Now.Topics["log"].Logs, Now.Topics["out"].Logs], PlannerOf(swapped).Closed().Select(topic => topic.Logs));
        Assert.Equal([21, 5], swapped.Groups["app"].Offsets["in"].Values.Select(offset => offset.Offset));
        Assert.Null(new RestoreTable(Write(swapped, PlannerOf(swapped).Open([])), "a").FindDone(Request));
    }

    [Fact]
    public void It_waits_for_a_group_with_members_but_not_for_ever()
    {
        var ready = Ready();
        var late = new RestorePlanner(ready, ready.Restores[0], "a", StartedAt + RestorePlanner.MaxWait);

        Assert.IsType<RestoreAction.Wait>(PlannerOf(ready).Next(membersOf: _ => 1));
        Assert.Equal(RestoreState.Failed, Assert.IsType<RestoreAction.Abandon>(late.Next(membersOf: _ => 1)).State);
    }

    [Fact]
    public void It_changes_nothing_if_its_input_was_created_again_or_the_primary_has_changed()
    {
        var ready = Ready();
        var recreated = ready.With(new DeleteTopic("in"), new CreateTopic("in", 2, 1));
        var atSuccessor = new RestorePlanner(ready, ready.Restores[0], "b", StartedAt);

        Assert.IsType<RestoreAction.Abandon>(Next(recreated));
        var abandoned = Write(ready, atSuccessor.Abandon(Assert.IsType<RestoreAction.Abandon>(atSuccessor.Next(_ => 0))));

        Assert.Equal(Now.Topics.Values.Select(topic => topic.TopicId), abandoned.Topics.Values.Select(topic => topic.TopicId));
        Assert.Equal(21, abandoned.Groups["app"].OffsetOf("in", 0)!.Offset);
    }

    [Fact]
    public void A_transaction_that_is_open_at_the_swap_cannot_move_the_group_past_its_restored_offset()
    {
        var coordinator = new TestCoordinator { State = Ready() };
        var producer = coordinator.Init();
        TransactionOffset[] pending = [new("app", "in", 0, 30)];
        coordinator.Write(coordinator.Rules.Add(producer, [], ["app"], coordinator.Version));
        coordinator.Write(coordinator.Rules.CommitOffsets(producer, "app", pending, coordinator.Version));

        coordinator.Write(PlannerOf(coordinator.State).Swap([]));
        var error = coordinator.Write(coordinator.Rules.End(producer, commit: true, coordinator.Version));

        Assert.Equal(TransactionError.None, error);
        Assert.Equal(11, coordinator.State.Groups["app"].OffsetOf("in", 0)!.Offset);
    }

    [Fact]
    public void A_copy_gets_the_partitions_that_its_topic_got_meanwhile_before_the_swap()
    {
        var ready = Write(Ready(), [new GrowTopic("out", 3)]);

        var grow = Assert.IsType<RestoreAction.Grow>(Next(ready));
        var grown = Write(ready, grow.Commands);

        Assert.IsType<RestoreAction.Swap>(Next(grown));
        var swapped = Write(grown, PlannerOf(grown).Swap([]));
        Assert.Equal([1, 3], PlannerOf(swapped).Closed().Select(topic => topic.PartitionCount));
    }

    [Fact]
    public void A_copy_with_more_partitions_than_the_topic_that_it_replaces_keeps_them()
    {
        var ready = Ready();
        var copy = PlannerOf(ready).Closed()[0];

        var larger = Write(ready, [new GrowTopic(copy.Name, 3) { ImportId = copy.TopicId }]);

        Assert.IsType<RestoreAction.Swap>(Next(larger));
    }

    [Fact]
    public void Nothing_is_due_during_the_copy_or_after_the_end()
    {
        var ready = Ready();
        var copying = Write(ready, [new PutRestore(ready.Restores[0].In(RestoreState.Copying, StartedAt))]);

        Assert.IsType<RestoreAction.None>(Next(copying));
        Assert.IsType<RestoreAction.None>(Next(Done()));
    }

    [Fact]
    public void A_new_primary_abandons_a_copy_that_its_predecessor_began()
    {
        var ready = Ready();
        var copying = ready.Restores[0].In(RestoreState.Copying, StartedAt);

        var next = new RestorePlanner(ready, copying, "b", StartedAt).Next(membersOf: _ => 0);

        Assert.Equal(RestoreState.Failed, Assert.IsType<RestoreAction.Abandon>(next).State);
    }

    [Fact]
    public void Copies_under_new_names_are_opened_and_no_topic_is_deleted()
    {
        var request = Request with { NewName = "old-*", Replaces = false, Groups = [] };

        var done = SwapAndOpen(Ready(request));

        Assert.Equal(["in", "log", "old-log", "old-out", "out"], done.Topics.Keys);
        Assert.Empty(done.Importing());
        Assert.DoesNotContain(done.Topics.Values, topic => topic.Restored is not null);
    }

    [Fact]
    public void The_deletion_of_one_copy_cancels_it()
    {
        var ready = Ready();
        var copy = PlannerOf(ready).Closed()[0];

        var next = Next(ready.With(new DeleteTopic(copy.Name)));

        Assert.Equal(RestoreState.Cancelled, Assert.IsType<RestoreAction.Abandon>(next).State);
    }

    [Fact]
    public void Without_replace_it_fails_if_a_topic_has_taken_the_name()
    {
        var ready = Ready(Request with { Replaces = false }, Now.With(new DeleteTopic("log"), new DeleteTopic("out")));
        Assert.IsType<RestoreAction.Swap>(Next(ready));

        var next = Next(ready.With(new CreateTopic("out", 1, 1)));

        Assert.Equal(RestoreState.Failed, Assert.IsType<RestoreAction.Abandon>(next).State);
    }

    [Fact]
    public void An_undo_fails_if_another_topic_has_taken_the_name_of_a_result()
    {
        var ready = ReadyUndo(Done());
        Assert.IsType<RestoreAction.Swap>(Next(ready));

        var next = Next(ready.With(new DeleteTopic("out"), new CreateTopic("out", 1, 1)));

        Assert.Equal(RestoreState.Failed, Assert.IsType<RestoreAction.Abandon>(next).State);
    }

    [Fact]
    public void An_undo_that_only_deletes_the_results_has_no_problem()
    {
        var ready = ReadyUndo(Done(Now.With(new DeleteTopic("log"), new DeleteTopic("out"))));

        var undone = SwapAndOpen(ready);

        Assert.Equal(["in"], undone.Topics.Keys);
        Assert.Null(undone.Restores[^1].Problem);
    }

    [Fact]
    public void A_topic_that_is_deleted_before_it_opens_is_named_in_the_result()
    {
        var ready = Ready();
        var swapped = Write(ready, PlannerOf(ready).Swap([]));
        var deleted = swapped.With(new DeleteTopic("out"));

        var done = Write(deleted, PlannerOf(deleted).Open([]));

        Assert.StartsWith("Topic out ", done.Restores[0].Problem, StringComparison.Ordinal);
    }

    [Fact]
    public void An_abandoned_restore_deletes_no_copy_that_has_its_name_already()
    {
        var ready = Ready();
        var swapped = Write(ready, PlannerOf(ready).Swap([]));
        var withOlderRecord = new RestorePlanner(swapped, ready.Restores[0], "a", StartedAt);

        var commands = withOlderRecord.Abandon(new RestoreAction.Abandon(RestoreState.Failed, "The primary has changed."));

        Assert.IsType<PutRestore>(Assert.Single(commands));
    }

    [Fact]
    public void The_result_of_another_restore_does_not_count_as_its_own()
    {
        var done = Done();
        var other = done.Restores[0] with { StartedAt = StartedAt.AddSeconds(1), State = RestoreState.Swapped };

        var commands = new RestorePlanner(done, other, "a", StartedAt).Open([]);

        Assert.NotNull(done.With(commands).Restores[0].Problem);
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void A_restore_without_a_record_is_finished_if_it_has_swapped_and_stores_none(bool hasSwapped)
    {
        var ready = Ready();
        var state = (hasSwapped ? Write(ready, PlannerOf(ready).Swap([])) : ready).With(new ForgetRestore(Id));
        var planner = new RestorePlanner(state, Assert.Single(new RestoreTable(state, "a").Running()), "a", StartedAt);

        var ended = Write(state, planner.Next(_ => 0) is RestoreAction.Abandon end ? planner.Abandon(end) : planner.Open([]));

        Assert.Empty(ended.Restores);
        Assert.Empty(ended.Importing());
        Assert.Equal(hasSwapped, new RestoreTable(ended, "a").HasResultsOf(Request, StartedAt));
        Assert.False(new RestoreTable(ended, "a").HasResultsOf(Request, StartedAt.AddSeconds(1)));
    }

    [Fact]
    public void A_restore_that_an_earlier_release_began_without_whole_transactions_finishes_and_a_repeat_changes_nothing()
    {
        var ready = Ready(Request with { IsWhole = false });
        Assert.Equal(Id, new RestoreTable(ready, "a").FindRunning(Request)?.Id);
        Assert.IsType<RestoreAction.Swap>(Next(ready));

        var swapped = Write(ready, PlannerOf(ready).Swap([]));
        var done = Write(swapped, PlannerOf(swapped).Open([]));

        // A node of that release finds a restore's topics by this flag, and may lead again.
        Assert.False(done.Restores[0].Request.IsWhole);
        Assert.Equal(Id, new RestoreTable(done, "a").FindDone(Request)?.Id);
        Assert.True(new RestoreTable(done.With(new ForgetRestore(Id)), "a").HasResultsOf(Request, StartedAt));
    }

    [Fact]
    public void The_oldest_ended_records_make_room_and_running_ones_stay()
    {
        var ready = Ready();
        var running = ready.Restores[0];
        var ended = Enumerable.Range(1, RestoreTable.MaxRecords - 1)
            .Select(n => running with { Id = $"old-{n}", State = RestoreState.Failed });
        var full = ready.With(ended.Select(restore => new PutRestore(restore)));

        Assert.Equal([new ForgetRestore("old-1")], new RestoreTable(full, "a").RoomFor(running with { Id = "new" }));
    }

    [Theory]
    [InlineData("a", null, "", "a --at TIME")]
    [InlineData("b a", "old-*", "", "a b --at TIME --as 'old-*' --with-groups")]
    [InlineData("a", "old-*", "", "a --at TIME --as old-a --with-groups")]
    [InlineData("-a b", null, "y x", "--at TIME --group x --group y -- -a b")]
    public void A_printed_command_has_the_whole_request(string topics, string? newName, string groups, string expected)
    {
        var request = new TopicRestoreRequest(topics.Split(' ')[0], StartedAt, newName)
        {
            OtherTopics = topics.Split(' '),
            Groups = groups.Split(' ', StringSplitOptions.RemoveEmptyEntries),
        };

        var command = RestoreLines.Of(request.ToRequest());

        Assert.Equal($"baton topics restore {expected}", command.Replace(InWords.ExactTime(StartedAt), "TIME", StringComparison.Ordinal));
    }

    private static MetadataState Ready(RestoreRequest? request = null, MetadataState? now = null)
    {
        now ??= Now;
        var sources = Request.Topics.Select(topic => new PastTopic(Then, Then.Topics[topic])).ToList();
        var plan = RestorePlan.OfTime(now, new RestoreBeginStep(Id, request ?? Request, StartedAt), sources, "a");
        var created = Write(now, plan.Commands("a"));
        var placed = created.Importing().Select(copy => new AssignPartition(copy.Name, 0, copy.ChannelOf(0), ["n1"], "n1", 1));
        return Write(created, [.. placed, new PutRestore(plan.Restore.In(RestoreState.Ready, StartedAt))]);
    }

    private static MetadataState ReadyUndo(MetadataState done)
    {
        var plan = RestorePlan.OfUndo(done, new RestoreBeginStep("restore-2", RestoreRequest.UndoOf(Id), Catalogue.At(99)), "a");
        return Write(done, plan.Commands("a"));
    }

    private static MetadataState Done(MetadataState? now = null) => SwapAndOpen(Ready(Request, now));

    private static MetadataState SwapAndOpen(MetadataState ready)
    {
        var swapped = Write(ready, PlannerOf(ready).Swap([]));
        return Write(swapped, PlannerOf(swapped).Open([]));
    }

    private static RestorePlanner PlannerOf(MetadataState state) => new(state, state.Restores[^1], "a", Catalogue.At(100));

    private static RestoreAction Next(MetadataState state) => PlannerOf(state).Next(membersOf: _ => 0);

    private static MetadataState Write(MetadataState state, IReadOnlyList<MetadataCommand> commands)
    {
        Assert.Null(MetadataRules.CheckAll(state, commands));
        var next = state.With(commands.Select(command => MetadataCodec.Decode(MetadataCodec.Encode(command))));
        var loaded = MetadataSnapshot.TryDecode(MetadataSnapshot.Encode(next), out var problem);
        Assert.Null(problem);
        Assert.Equal(next, loaded);
        return loaded!;
    }
}
