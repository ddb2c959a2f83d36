using Baton.Cluster.Tests.Harness.Runtime;

namespace Baton.Cluster.Tests.Life;

/// <summary>Lives of each shape. <c>BATON_SEED</c> chooses the nightly ones, and <c>BATON_SHRINK=0</c> shrinks none.</summary>
public sealed class LifeTests
{
    /// <summary>A test that runs for too long counts as hung. The program's <c>run</c> tries more.</summary>
    private const int MaxShrinkLives = 4;

    /// <summary>A multiple of eight, so that each night has every shape equally often, with and without procedures.</summary>
    private const int LivesPerNight = 40;

    /// <summary>These two take almost as long as the other eight together, and run only at night.</summary>
    private static readonly int[] LongSeeds = [5, 6];

    public static TheoryData<int> FixedSeeds { get; } = [.. FixedLives.All.Select(life => life.Seed).Except(Sampled.All ? [] : LongSeeds)];

    public static TheoryData<int> NightlyLives { get; } = [.. Enumerable.Range(0, LivesPerNight)];

    [Fact, Tier(Tier.Quick)]
    public Task A_life_keeps_every_promise_until_its_first_audit()
    {
        var life = FixedLives.All[0];
        return AssertKeptAsync(life with { Events = [.. life.Events.TakeWhile(next => next.Kind != EventKind.Settle)] });
    }

    [Fact]
    public void The_fixed_lives_have_every_kind_of_event() =>
        Assert.Empty(Enum.GetValues<EventKind>().Except(FixedLives.All.SelectMany(life => life.Events).Select(next => next.Kind)));

    [Theory, Tier(Tier.Gate)]
    [MemberData(nameof(FixedSeeds))]
    public Task A_fixed_life_keeps_every_promise_and_skips_no_event(int seed) => AssertKeptAsync(FixedLives.All[seed], summary =>
    {
        Assert.Empty(summary.Skipped);

        // Each flush brings a new state, so with one a second a standby may have no records after it.
        Assert.True(summary.StandbyRecords > 0 || FixedLives.All[seed].SetUp.HasFlag(Features.Pages));
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData(6)]
    [InlineData(7)]
    public Task A_pair_with_aged_logs_keeps_every_promise_through_two_promotions_with_its_journals_in_tables(int seed) =>
        AssertKeptAsync(FixedLives.All[seed] with { Settings = [LifePlan.TableJournal] }, summary => Assert.Empty(summary.Skipped));

    [Fact, Tier(Tier.Gate)]
    public Task A_rebalance_while_the_regions_are_apart_is_not_undone_by_a_lossless_promotion()
    {
        // The zombies commit before the cut, and their sessions expire during it.
        var zombies = new LifeEvent(0, EventKind.ZombieMembers, AtSecondary: false, 0, TimeSpan.Zero, Wait: TimeSpan.FromSeconds(6));
        var cut = zombies with { Number = 1, Kind = EventKind.CutRegionsApart, Duration = TimeSpan.FromSeconds(10) };
        var loss = zombies with { Number = 2, Kind = EventKind.LoseRegion, Duration = TimeSpan.FromSeconds(25) };
        return AssertKeptAsync(new LifePlan(0, Shape.Rpo0, [], [zombies, cut, loss]));
    }

    [Theory, Tier(Tier.Nightly)]
    [MemberData(nameof(NightlyLives))]
    public Task Many_lives_keep_every_promise(int number) =>
        AssertKeptAsync(LifePlan.Draw((int)((((Seeds.First + 1L) * LivesPerNight) + number) & int.MaxValue)));

    [Fact, Tier(Tier.Nightly)]
    public async Task A_life_that_loses_messages_fails_and_is_reported_with_the_one_event_that_it_needs()
    {
        // The applications expect their messages to stay. Only the long wait lets this retention take one.
        var brief = new LifeEvent(0, EventKind.Replay, AtSecondary: false, 0, TimeSpan.Zero, Wait: TimeSpan.FromSeconds(1));
        LifeEvent[] events = [brief, brief with { Number = 1, Wait = TimeSpan.FromSeconds(90) }, brief with { Number = 2 }];

        var failed = await FailedLife.OfAsync(new LifePlan(0, Shape.OneRegion, ["Wal:RetainMs=60000"], events));

        Assert.Equal(Promise.NothingLost, failed?.Violation.Promise);
        Assert.Equal([events[1]], (await failed!.ShrinkAsync(maxLives: 8)).Plan.Events);
    }

    [Fact, Tier(Tier.Nightly)]
    public Task Static_members_that_restart_around_a_failover_keep_their_partitions()
    {
        var restart = new LifeEvent(0, EventKind.RestartStaticMembers, AtSecondary: false, 0, TimeSpan.Zero, Wait: TimeSpan.Zero);
        var kill = restart with { Number = 1, Kind = EventKind.KillNode, Duration = TimeSpan.FromSeconds(10) };
        return AssertKeptAsync(new LifePlan(0, Shape.OneRegion, [], [restart, kill, restart with { Number = 2 }]));
    }

    [Fact, Tier(Tier.Nightly)]
    public Task Applications_keep_their_order_while_some_partitions_have_no_leader_and_new_clients_connect()
    {
        var outage = new LifeEvent(0, EventKind.KillNodeAndControlPlane, AtSecondary: false, 1, TimeSpan.FromSeconds(30), TimeSpan.Zero);
        var storm = outage with { Number = 1, Kind = EventKind.ConnectionStorm, Wait = TimeSpan.FromSeconds(40) };
        LifeEvent[] events = [outage, storm, outage with { Number = 2, Choice = 2 }, storm with { Number = 3 }];
        return AssertKeptAsync(new LifePlan(0, Shape.OneRegion, ["Placement:LeaderPolicy=Spread"], events));
    }

    [Theory, Tier(Tier.Nightly)]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public Task An_import_that_reaches_its_cutover_while_the_regions_are_apart_survives_the_loss_of_the_primary(int shape)
    {
        // Each event begins a step of the import, and the third is its cutover.
        var idle = new LifeEvent(0, EventKind.Replay, AtSecondary: false, 0, TimeSpan.Zero, Wait: TimeSpan.FromSeconds(3));
        var cut = idle with { Number = 1, Kind = EventKind.CutRegionsApart, Duration = TimeSpan.FromSeconds(10) };
        var loss = idle with { Number = 3, Kind = EventKind.LoseRegion, Duration = TimeSpan.FromSeconds(35) };
        return AssertKeptAsync(new LifePlan(0, (Shape)shape, [], [idle, cut, idle with { Number = 2 }, loss]));
    }

    [Theory, Tier(Tier.Nightly)]
    [InlineData(1, false)]
    [InlineData(1, true)]
    [InlineData(2, false)]
    [InlineData(2, true)]
    [InlineData(3, false)]
    [InlineData(3, true)]
    public Task Every_procedure_after_a_switchover_keeps_every_promise(int shape, bool atSecondary) =>
        AssertKeptAsync(Procedures((Shape)shape, atSecondary, [EventKind.Switchover, .. LifePlan.Procedures]));

    [Theory, Tier(Tier.Nightly)]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public Task A_take_back_by_a_primary_that_never_heard_of_its_successor_keeps_every_promise(int shape) =>
        AssertKeptAsync(Procedures((Shape)shape, atSecondary: false, EventKind.TakeBackUnheard));

    [Theory, Tier(Tier.Nightly)]
    [InlineData(1)]
    [InlineData(2)]
    [InlineData(3)]
    public Task Damage_retention_and_varied_retries_around_a_promotion_keep_every_promise(int shape)
    {
        var life = FixedLives.All[9];
        var loss = life.Events[^1] with { Kind = EventKind.LoseRegion, Duration = TimeSpan.FromSeconds(25) };
        return AssertKeptAsync(life with { Shape = (Shape)shape, Events = [.. life.Events.SkipLast(1), loss] });
    }

    private static LifePlan Procedures(Shape shape, bool atSecondary, params EventKind[] kinds) => new(
        Seeds.First, shape, [], [.. kinds.Select((kind, n) => new LifeEvent(n, kind, atSecondary, n, TimeSpan.FromSeconds(5), default))]);

    private static async Task AssertKeptAsync(LifePlan plan, Action<LifeSummary>? onPass = null)
    {
        if (await FailedLife.OfAsync(plan, onPass) is { } failed)
        {
            var maxLives = Environment.GetEnvironmentVariable("BATON_SHRINK") == "0" ? 0 : MaxShrinkLives;
            Assert.Fail(await (await failed.ShrinkAsync(maxLives)).ReportAsync());
        }
    }
}
