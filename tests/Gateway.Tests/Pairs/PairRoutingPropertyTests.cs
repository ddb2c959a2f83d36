using Baton.Gateway.Pairs;
using static Baton.Gateway.Pairs.ClusterRole;
using static Baton.Gateway.Pairs.PrimaryState;
using static Baton.Gateway.Pairs.Verdict;

namespace Baton.Gateway.Tests.Pairs;

/// <summary>The rules of <see cref="PairRouting"/>, checked for every kind of request in every situation.</summary>
public sealed class PairRoutingPropertyTests
{
    private static readonly Ask[] Fetches = [Ask.Fetch, Ask.FetchAtEnd, Ask.FetchBeyondEnd, Ask.FetchBeforeStart];

    private static readonly Situation[] Situations =
    [
        .. from role in Enum.GetValues<ClusterRole>()
           from primary in Enum.GetValues<PrimaryState>()
           where role is not Primary || primary is Reachable or Unknown
           from copy in Enum.GetValues<CopyState>()
           from choice in Enum.GetValues<ReaderChoice>()
           from bits in Enumerable.Range(0, 8)
           select new Situation(role, primary)
           {
               Copy = copy,
               Choice = choice,
               HasWritten = (bits & 1) != 0,
               WasRefusedEnd = (bits & 2) != 0,
               IsDueForTrial = (bits & 4) != 0,
           },
    ];

    private static readonly Situation[] AtName =
    [
        .. from s in Situations.DistinctBy(s => (s.Role, s.Primary, s.Choice))
           from hasLeft in (bool[])[false, true]
           from service in Enum.GetValues<ServiceState>()
           select s with { IsAtName = true, HasLeftPair = hasLeft, Service = service },
    ];

    [Fact]
    public void A_cluster_that_serves_passes_the_probe_exactly_if_it_serves_the_name() => Holds(
        AtName.Where(s => s.Service is ServiceState.Serving),
        [Ask.Probe],
        (s, verdict) => verdict is Serve == PairRouting.Decide(Ask.Name, s) is Serve);

    [Fact]
    public void The_name_admits_a_writer_only_at_the_primary_of_the_pair() => Holds(
        AtName.Where(s => s is { Role: Primary }),
        [Ask.Name, Ask.Brokers],
        (s, verdict) => verdict is Refuse || !s.HasLeftPair);

    [Fact]
    public void No_client_of_the_name_gets_an_empty_list() =>
        Holds(AtName, Enum.GetValues<Ask>(), (_, verdict) => verdict is not ServeNothing);

    [Fact]
    public void Only_a_cluster_that_knows_it_is_the_primary_responds_as_the_primary() => Holds(
        Enum.GetValues<Ask>().Except([Ask.UserRead, Ask.UserListGroups]), (s, verdict) => verdict is not Serve || IsPrimary(s));

    // A cluster without the primary's address has nowhere to send a reader. The manual lists that as an exception.
    [Fact]
    public void No_fetch_shows_an_end_that_may_lack_an_acknowledged_write_unless_the_reader_has_asked_for_the_copy() => Holds(
        Fetches,
        (s, verdict) => verdict is ServeWithoutEnd or Redirect
            || IsPrimary(s) || s.Choice is ReaderChoice.ThisRack || s.Primary is Unlisted);

    [Fact]
    public void No_end_offset_may_lack_an_acknowledged_write_unless_the_reader_has_asked_for_the_copy() => Holds(
        [Ask.ListEndOffset],
        (s, verdict) => verdict is LeaveToNodes or Redirect
            || IsPrimary(s) || s.Choice is ReaderChoice.Follower || s.Primary is Unlisted);

    [Fact]
    public void No_reader_is_reset_at_a_position_that_the_primary_may_have() => Holds(
        [Ask.FetchBeyondEnd], (s, verdict) => verdict is Redirect || IsPrimary(s) || s.Primary is Unlisted);

    [Fact]
    public void A_fetch_at_the_end_of_a_copy_gets_an_error_instead_of_an_empty_success() => Holds(
        [Ask.FetchAtEnd], (s, verdict) => verdict is not ServeWithoutEnd || s.Role is Primary);

    [Fact]
    public void An_empty_list_comes_only_from_a_broker_that_lists_the_primary_beside_itself() => Holds(
        Enum.GetValues<Ask>(), (s, verdict) => verdict is not ServeNothing || ListsPrimary(s));

    [Fact]
    public void No_group_or_transaction_is_described_from_a_copy_while_the_primary_is_listed() => Holds(
        [Ask.DescribeGroups, Ask.DescribeTransactions, Ask.ListGroups],
        (s, verdict) => verdict is Redirect or ServeNothing || !ListsPrimary(s) || s.Choice is ReaderChoice.OwnCopy);

    [Fact]
    public void The_group_of_a_reader_of_the_copy_reaches_no_coordinator() =>
        Holds([Ask.Group], (s, verdict) => verdict is ServeCopy || s.Choice is not ReaderChoice.OwnCopy);

    [Fact]
    public void No_write_is_served_from_a_copy() => Holds(
        [Ask.Produce, Ask.TopicAdmin], (s, verdict) => verdict is LeaveToNodes or Redirect || IsPrimary(s));

    [Fact]
    public void A_superseded_cluster_that_lists_the_primary_gives_no_record_and_no_offset() => Holds(
        [.. Fetches, Ask.ListFixedOffset, Ask.ListEndOffset, Ask.Leader],
        (s, verdict) => verdict is Redirect || s.Role is not Superseded || !ListsPrimary(s));

    [Fact]
    public void A_reader_that_is_redirected_finds_the_primary_in_its_next_metadata() => Holds(
        [.. Fetches, Ask.ListFixedOffset, Ask.ListEndOffset],
        (s, verdict) => verdict is not Redirect || !ListsPrimary(s)
            || PairRouting.Decide(Ask.Leader, s with { WasRefusedEnd = true }) is Redirect);

    [Fact]
    public void A_reader_gets_records_wherever_metadata_names_the_leader() => Holds(
        [Ask.Fetch, Ask.ListFixedOffset],
        (s, verdict) => verdict is not Redirect || PairRouting.Decide(Ask.Leader, s) is not (Serve or ServeCopy));

    [Fact]
    public void A_healthy_secondary_leads_for_a_new_reader_while_the_primary_is_unreachable() => Holds(
        [Ask.Leader],
        (s, verdict) => verdict is ServeCopy || s is not
        {
            Role: Secondary, Primary: Unreachable, Copy: CopyState.Current, HasWritten: false, WasRefusedEnd: false, IsDueForTrial: false,
        });

    private static bool IsPrimary(Situation s) => s is { Role: Primary, Primary: Reachable };

    private static bool ListsPrimary(Situation s) => s is { Role: not Primary, Primary: Reachable or Unreachable };

    private static void Holds(IEnumerable<Ask> asks, Func<Situation, Verdict, bool> rule) => Holds(Situations, asks, rule);

    private static void Holds(IEnumerable<Situation> all, IEnumerable<Ask> asks, Func<Situation, Verdict, bool> rule) => Assert.Empty(
        (from ask in asks
         from situation in all
         let verdict = PairRouting.Decide(ask, situation)
         where !rule(situation, verdict)
         select $"{ask} gets {verdict} in {situation}").Take(3));
}
