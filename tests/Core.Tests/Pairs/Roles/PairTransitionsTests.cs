using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion;
using Baton.Core.Promotion.Witness;
using Baton.Core.Runtime.Errors;
using static Baton.Core.Pairs.Roles.PairEvent;
using static Baton.Core.Tests.Promotion.Witness.WitnessPair;

namespace Baton.Core.Tests.Pairs.Roles;

/// <summary>The table of <c>docs/design/pair.md</c>, for cluster c1 in a pair with a witness.</summary>
public sealed class PairTransitionsTests
{
    private static readonly ReplicateConfiguration Turned = PlannedSwitchover.Turned(Witnessed, "c2");

    private static readonly Dictionary<string, PairEvent> Events = new(StringComparer.Ordinal)
    {
        ["attached"] = Of(Turned, "c1"),
        ["made source"] = Of(Witnessed, "c1"),
        ["detached"] = new Detached(null, BroadcastId: 1, IsDropped: false),
        ["dropped"] = new Detached(null, BroadcastId: 1, IsDropped: true),
        ["forced"] = new Forced(null, BroadcastId: 1, Mode: null, WonBy: null, SkippedWitness: true),
        ["superseded"] = new Superseded(new Supersession("c2", 1, default), Epoch: 9),
        ["paused"] = new WritesPaused("c2", "switchover"),
        ["resumed"] = new WritesResumed("switchover"),
        ["joining"] = new PhaseEntered(WitnessPhase.Joining),
        ["diverged"] = new PhaseEntered(WitnessPhase.Diverged),
        ["released"] = new WitnessReleased("update", KeepsWitness: true),
        ["withdrawn"] = new RpoWithdrawn(),
        ["taken"] = new WitnessTaken(),
    };

    [Theory]
    [InlineData("attached", "Secondary", "")]
    [InlineData("made source", "Primary", "superseded, paused, joining, diverged, released, withdrawn")]
    [InlineData("made source, paused", "HandingOver", "superseded, paused, resumed, diverged, released, withdrawn")]
    [InlineData("made source, detached", "Standalone", "")]
    [InlineData("attached, dropped", "ReadOnlyCopy", "")]
    [InlineData("attached, dropped, detached", "Standalone", "")]
    [InlineData("attached, forced", "Promoted", "superseded, taken")]
    [InlineData("made source, diverged", "Replaced", "superseded, paused")]
    public void Besides_configurations_a_role_accepts_only_its_own_events(string history, string role, string legal)
    {
        var row = After(history);

        var accepted = Events.Where(e => e.Value is not Configured && Accepts(row, e.Value)).Select(e => e.Key);

        Assert.Equal((role, legal), (row.Role!.GetType().Name, string.Join(", ", accepted)));
        Every.Item(Events.Values.OfType<Configured>(), configured => Assert.True(Accepts(row, configured)));
    }

    [Theory]
    [InlineData("made source, paused, attached", "Secondary Switchover", false)]
    [InlineData("made source, paused, superseded, attached", "Secondary Attach", false)]
    [InlineData("attached, made source", "Primary Switchover", true)]
    [InlineData("attached, dropped, detached, attached", "Secondary Detach", false)]
    [InlineData("attached, forced, made source", "Primary Promotion", false)]
    [InlineData("made source, superseded, forced", "Promoted Promotion", true)]
    [InlineData("made source, superseded, detached", "Promoted Promotion", true)]
    [InlineData("made source, superseded, made source", "Replaced Attach", false)]
    public void The_last_event_gives_the_role_its_origin(string history, string expected, bool beginsToLead)
    {
        var row = After(history);

        Assert.Equal(expected, $"{row.Role!.GetType().Name} {row.Role.Basis.Origin.GetType().Name}");
        Assert.Equal(beginsToLead, row.Role.Basis.PrimarySince == row.Version);
    }

    [Fact]
    public void A_supersession_keeps_the_version_and_an_update_that_was_accepted_before_does_not_end_it()
    {
        var (primary, replaced) = (After("made source"), After("made source, superseded"));

        Assert.Equal(primary.Version, replaced.Version);
        Assert.Equal(replaced.Superseded, replaced.After(Of(Unwitnessed, "c1")).Superseded);
        Assert.IsType<PairRole.Replaced>(After("made source, diverged").After(Of(Unwitnessed, "c1")).Role);
    }

    [Theory]
    [InlineData("made source, superseded")]
    [InlineData("made source, diverged")]
    public void Writes_in_flight_at_a_replaced_primary_keep_waiting_although_such_an_update_ends_RPO_0(string history)
    {
        var role = After(history).After(Of(Unwitnessed with { MaxLagMs = null }, "c1")).Role!;

        Assert.Equal((0, Address), (role.MaxLagMs, role.Witness?.Uri));
    }

    [Fact]
    public void A_secondary_that_a_replaced_primary_makes_the_source_is_promoted()
    {
        var row = After("attached").After(Of(Witnessed, "c1", broadcastId: 3, isFailback: true));

        Assert.Equal(new RoleOrigin.Promotion("c2", 3, PromotionMode.Cut), row.Role!.Basis.Origin);
    }

    [Theory]
    [InlineData("attached, forced", "c2", 0, 0, 1)]
    [InlineData("made source, diverged, forced", null, 0, 0, 9)]
    [InlineData("made source, diverged, forced", null, 0, 8, 17)]
    [InlineData("made source, superseded, forced", null, 0, 0, 17)]
    [InlineData("made source, diverged, attached, forced", null, 1, 1, 9)]
    public void An_epoch_is_above_every_one_that_the_other_cluster_has_or_may_have_begun(
        string history, string? source, long epoch, long highest, long expected)
    {
        var state = new MirrorState(Guid.Empty, "c2", ["c2", "c1"], TopicFilter.All)
        {
            Source = source,
            Epoch = epoch,
            HighestEpoch = highest,
        };

        Assert.Equal(expected, After(history).Role!.StateToLead(state, "c1", Guid.Empty)!.Epoch);
    }

    private static ReplicateStanding After(string history) =>
        history.Split(", ").Aggregate(new ReplicateStanding(0, Replicates: false), (row, name) => row.After(Events[name]));

    private static bool Accepts(ReplicateStanding row, PairEvent happened) =>
        Record.Exception(() => row.After(happened)) is not { } e || Assert.IsType<ApiException>(e).Error.Code != ApiErrorCode.Conflict;
}
