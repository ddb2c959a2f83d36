using Baton.Core.Log.Journals;

namespace Baton.Core.Tests.Log.Journals;

public sealed class JournalPlannerTests
{
    private static readonly JournalBudget Budget =
        new(MemoryBytes: 1_600, MaxSpilledBytes: 64_000, BlockBytes: 100, TimeSpan.FromMinutes(10));
    private static readonly WriterView Young = new() { Bytes = 10, MemoryBytes = 10, Age = TimeSpan.FromMinutes(1) };

    private static readonly Dictionary<string, WriterView> Channels = new(StringComparer.Ordinal)
    {
        ["young"] = Young,
        ["old"] = Young with { Age = Budget.FlushAfter },
        ["overdue"] = Young with { Age = Budget.FlushAfter + JournalBudget.MaxYield },
        ["full"] = Young with { Bytes = 100 },
        ["flushing"] = Young with { Bytes = 100, Flush = WorkState.Running },
        ["failed"] = Young with { Bytes = 100, Flush = WorkState.BackingOff },
        ["closed"] = Young with { State = WriterState.Closed },
        ["released"] = new() { State = WriterState.Released },
        ["new"] = new() { OffersState = true },
        ["inherited"] = Young with { EarlierTerms = 1 },
        ["unloaded"] = Young with { EarlierTerms = 1, Backlog = BacklogState.Inherited },
        ["unloaded and full"] = Young with { EarlierTerms = 1, Backlog = BacklogState.Inherited, Bytes = 100 },
        ["dropped"] = Young with { Backlog = BacklogState.Dropped, LoadedBytes = 1 },
        ["all dropped"] = Young with { Backlog = BacklogState.Dropped },
        ["lost"] = Young with { EarlierTerms = 1, Backlog = BacklogState.Lost },
        ["four terms"] = Young with { EarlierTerms = 4 },
        ["eight terms"] = Young with { EarlierTerms = 8 },
        ["far back"] = Young with { SpanBytes = 3_200 },
        ["too far back"] = Young with { SpanBytes = 4_800 },
    };

    [Theory]
    [InlineData("young", "", "", "")]
    [InlineData("old", "flush", "", "")]
    [InlineData("overdue", "flush", "flush", "")]
    [InlineData("full", "blocks", "blocks", "blocks")]
    [InlineData("flushing", "", "", "")]
    [InlineData("failed", "", "", "")]
    [InlineData("closed", "flush", "", "")]
    [InlineData("released", "", "", "")]
    [InlineData("new", "state", "", "")]
    [InlineData("inherited", "flush", "", "")]
    [InlineData("unloaded", "load", "", "")]
    [InlineData("unloaded and full", "load", "load", "load")]
    [InlineData("dropped", "flush", "flush", "flush")]
    [InlineData("all dropped", "load", "load", "load")]
    [InlineData("lost", "flush", "", "")]
    [InlineData("four terms", "flush", "flush", "")]
    [InlineData("eight terms", "flush", "flush", "flush")]
    [InlineData("far back", "flush", "flush", "")]
    [InlineData("too far back", "flush", "flush", "flush")]
    public void Work_yields_to_clients_and_to_the_meter_by_its_urgency(string channel, string idle, string whileClientsWait, string inDebt)
    {
        var journal = new JournalView([Channels[channel]]) { Calls = 1 };

        Assert.Equal(idle, Plan(journal));
        Assert.Equal(whileClientsWait, Plan(journal with { ClientsWait = true }));
        Assert.Equal(inDebt, Plan(journal with { Calls = 0 }));
    }

    [Theory]
    [InlineData(799, true, "")]
    [InlineData(800, true, "spill")]
    [InlineData(800, false, "flush")]
    [InlineData(1_200, true, "spill flush")]
    [InlineData(1_400, true, "spill drop flush")]
    public void Memory_is_freed_by_the_cheapest_means_first(long usedBytes, bool hasDisk, string expected) =>
        Assert.Equal(expected, Plan(new JournalView([Young]) { MemoryBytes = usedBytes, HasDiskRoom = hasDisk, ClientsWait = true }));

    [Fact]
    public void A_shortage_flushes_the_largest_channels_and_no_more_than_it_must()
    {
        WriterView[] channels = [.. Enumerable.Range(0, 41).Select(bytes => Young with { Bytes = bytes, MemoryBytes = bytes })];

        var plan = JournalPlanner.Plan(new JournalView(channels) { MemoryBytes = 820 }, Budget);

        Assert.Equal([40, 39, 38, 37], plan.Flushes.Select(flush => flush.Channel));
    }

    [Theory]
    [InlineData(799, 0, true)]
    [InlineData(800, 0, false)]
    [InlineData(1_599, 5, true)]
    [InlineData(1_600, 60, false)]
    public void A_load_waits_while_memory_is_freed_but_for_long_only_if_that_is_full(long usedBytes, int waitedSeconds, bool loads)
    {
        var journal = new JournalView([Young]) { MemoryBytes = usedBytes, IsLoadAwaited = true };

        var plan = JournalPlanner.Plan(journal with { SinceLoad = TimeSpan.FromSeconds(waitedSeconds) }, Budget);

        Assert.Equal(loads, plan.Load == Urgency.Required);
    }

    [Fact]
    public void A_writer_that_waits_for_memory_always_has_work_planned_that_frees_some()
    {
        var random = new Random(1);
        for (var round = 0; round < 2_000; round++)
        {
            var channels = Enumerable.Range(0, random.Next(1, 40)).Select(_ => Any()).ToList();
            var journal = new JournalView(channels) { MemoryBytes = channels.Sum(c => c.MemoryBytes), HasDiskRoom = round % 2 == 0 };

            var work = Plan(journal with { ClientsWait = true });

            Assert.True(work is not ("" or "drop") || channels.TrueForAll(c => Budget.Admits(journal.MemoryBytes, c.Bytes)), $"{round}");
        }

        WriterView Any()
        {
            var bytes = random.Next(random.Next(1, 500));
            var backlog = (BacklogState)random.Next(4);
            return new() { Bytes = bytes, MemoryBytes = random.Next(bytes + 1), Backlog = backlog, LoadedBytes = random.Next(2) * bytes };
        }
    }

    [Theory]
    [InlineData(10)]
    [InlineData(11_000)]
    public void Metered_flushes_go_by_deadline_and_are_as_many_for_any_number_of_channels(int count)
    {
        WriterView[] channels = [.. Enumerable.Range(0, count).Select(n => Channels["inherited"] with { InState = new TimeSpan(n) })];

        var plan = JournalPlanner.Plan(new JournalView(channels) { Calls = new CallMeter().After(TimeSpan.FromDays(1)).Balance }, Budget);

        Assert.Equal([1, 2, 3, 4], plan.Flushes.Select(flush => count - flush.Channel));
    }

    [Theory]
    [InlineData("young", 4, 0, 0, JournalMaintenance.None)]
    [InlineData("young", 5, 0, 0, JournalMaintenance.Trim)]
    [InlineData("inherited", 59, 0, 0, JournalMaintenance.None)]
    [InlineData("inherited", 60, 0, 0, JournalMaintenance.Trim)]
    [InlineData("young", 0, 2_000, 0, JournalMaintenance.Checkpoint)]
    [InlineData("young", 0, 0, 10, JournalMaintenance.CheckpointInNewSegment)]
    public void Checkpoints_and_trims_fall_due(string channel, int idleSeconds, int blocks, int segmentMinutes, JournalMaintenance expected)
    {
        var journal = new JournalView([Channels[channel]])
        {
            SinceMaintenance = TimeSpan.FromSeconds(idleSeconds),
            Debt = new CheckpointDebt(blocks, blocks, 0),
            SegmentAge = TimeSpan.FromMinutes(segmentMinutes),
        };

        Assert.Equal(expected, JournalPlanner.Plan(journal, Budget).Maintenance);
        Assert.Equal(JournalMaintenance.None, JournalPlanner.Plan(journal with { Maintenance = WorkState.BackingOff }, Budget).Maintenance);
    }

    [Theory]
    [InlineData(59, "flush")]
    [InlineData(61, "")]
    public void A_batch_is_due_if_it_is_older_than_the_failure_of_the_table(int secondsSinceFailure, string expected)
    {
        var journal = new JournalView([Young]) { Calls = 1, SinceTableFailed = TimeSpan.FromSeconds(secondsSinceFailure) };

        Assert.Equal(expected, Plan(journal));
    }

    [Fact]
    public void A_checkpoint_in_a_failed_table_is_replaced_at_once()
    {
        var journal = new JournalView([Young]) { HasCheckpointInFailedTable = true };

        Assert.Equal(JournalMaintenance.Checkpoint, JournalPlanner.Plan(journal, Budget).Maintenance);
    }

    [Theory]
    [InlineData(3, 64)]
    [InlineData(6, 128)]
    [InlineData(24, 256)]
    public void Full_checkpoints_are_further_apart_the_more_journals_share_the_directory(int journals, long mebibytes)
    {
        Assert.Equal((JournalMaintenance.None, JournalMaintenance.Checkpoint), (After(mebibytes - 1), After(mebibytes)));

        JournalMaintenance After(long written) => JournalPlanner.Plan(
            new([Channels["young"]]) { Journals = journals, Debt = new CheckpointDebt(1, written << 20, 0) }, Budget).Maintenance;
    }

    [Fact]
    public void A_spill_needs_disk_room_a_channel_without_a_tail_and_no_other_spill()
    {
        var journal = new JournalView([Young]) { MemoryBytes = 800, HasDiskRoom = true };

        Assert.Equal("spill", Plan(journal));
        Assert.Equal("", Plan(journal with { Spill = WorkState.Running }));
        Assert.Equal("", Plan(journal with { Channels = [Young with { HasTail = true }] }));
    }

    [Fact]
    public void Nothing_is_dropped_that_lies_too_far_back_to_load_again()
    {
        var journal = new JournalView([Young with { SpanBytes = Budget.MaxDroppedSpanBytes }]) { MemoryBytes = Budget.DropFromBytes };

        Assert.Equal("flush", Plan(journal));
    }

    [Fact]
    public void A_released_channel_is_not_flushed_for_its_age()
    {
        var journal = new JournalView([Channels["overdue"] with { State = WriterState.Released }]) { Calls = 1 };

        Assert.Equal("", Plan(journal));
    }

    [Fact]
    public void A_channel_whose_tail_has_grown_to_its_limit_is_flushed_whole()
    {
        var journal = new JournalView([Young with { HasTail = true, Bytes = JournalBudget.TailBytes }]);

        Assert.Equal("flush", Plan(journal));
    }

    [Theory]
    [InlineData(49, "load")]
    [InlineData(50, "load flush")]
    public void Inherited_batches_are_flushed_from_half_a_block_on(long loadedBytes, string expected)
    {
        var journal = new JournalView([Channels["unloaded"] with { LoadedBytes = loadedBytes }]) { Calls = JournalBudget.LoadCalls + 1 };

        Assert.Equal(expected, Plan(journal));
    }

    [Theory]
    [InlineData(WorkState.Running, false, "")]
    [InlineData(WorkState.Running, true, "")]
    [InlineData(WorkState.BackingOff, false, "")]
    [InlineData(WorkState.BackingOff, true, "load")]
    public void One_load_runs_at_a_time_and_only_a_waiting_reader_ends_its_backoff(WorkState load, bool isAwaited, string expected)
    {
        var journal = new JournalView([Channels["all dropped"]]) { Load = load, IsLoadAwaited = isAwaited };

        Assert.Equal(expected, Plan(journal));
    }

    [Fact]
    public void A_first_state_yields_to_clients_only_for_a_while()
    {
        var journal = new JournalView([Channels["new"] with { InState = JournalBudget.MaxYield }]) { Calls = 1, ClientsWait = true };

        Assert.Equal("state", Plan(journal));
    }

    [Theory]
    [InlineData(1_000, JournalBudget.TailBytes - 1, JournalMaintenance.Tail)]
    [InlineData(999, JournalBudget.TailBytes - 1, JournalMaintenance.None)]
    [InlineData(1_000, JournalBudget.TailBytes, JournalMaintenance.None)]
    public void A_tail_is_written_at_most_once_a_second_and_only_if_it_is_small(int idleMs, long bytes, JournalMaintenance expected)
    {
        var channel = Young with { LacksTail = true, Bytes = bytes };
        var journal = new JournalView([channel]) { SinceMaintenance = TimeSpan.FromMilliseconds(idleMs) };

        Assert.Equal(expected, JournalPlanner.Plan(journal, Budget).Maintenance);
    }

    [Fact]
    public void A_missed_segment_and_a_directory_that_can_shrink_are_dealt_with_at_once()
    {
        var journal = new JournalView([Young]);
        var manyTerms = Young with { ListedTerms = 9, IsFenced = true };

        Assert.Equal(JournalMaintenance.Rescue, JournalPlanner.Plan(journal with { HasMissedSegment = true }, Budget).Maintenance);
        Assert.Equal(JournalMaintenance.Trim, JournalPlanner.Plan(journal with { HasUnusedTenures = true }, Budget).Maintenance);
        Assert.Equal(JournalMaintenance.Trim, JournalPlanner.Plan(journal with { Channels = [manyTerms] }, Budget).Maintenance);
    }

    private static string Plan(JournalView journal)
    {
        var plan = JournalPlanner.Plan(journal, Budget);
        string?[] work =
        [
            plan.Spills ? "spill" : null,
            plan.Drops ? "drop" : null,
            plan.States.Count > 0 ? "state" : null,
            plan.Load != Urgency.None ? "load" : null,
            .. plan.Flushes.Select(flush => flush.KeepBytes == 0 ? "flush" : "blocks"),
        ];
        return string.Join(' ', work.OfType<string>());
    }
}
