using Baton.Gateway.Pairs;
using static Baton.Gateway.Pairs.ClusterRole;
using static Baton.Gateway.Pairs.PrimaryState;

namespace Baton.Gateway.Tests.Pairs;

/// <summary>The decisions of <see cref="PairRouting"/>: a line for each situation, and a column for each kind of request.</summary>
public sealed class PairRoutingTests
{
    private static readonly Dictionary<string, Verdict> Words = new(StringComparer.Ordinal)
    {
        ["serve"] = Verdict.Serve,
        ["copy"] = Verdict.ServeCopy,
        ["no-end"] = Verdict.ServeWithoutEnd,
        ["nothing"] = Verdict.ServeNothing,
        ["nodes"] = Verdict.LeaveToNodes,
        ["relay"] = Verdict.Relay,
        ["redirect"] = Verdict.Redirect,
        ["refer"] = Verdict.Refer,
        ["refuse"] = Verdict.Refuse,
        ["at-name"] = Verdict.ServeAtName,
        ["alone"] = Verdict.ServeCopyAlone,
        ["keep"] = Verdict.Keep,
    };

    [Fact]
    public void Fetches_go_to_the_cluster_that_the_table_names() => Check("""
                                                Fetch     FetchAtEnd  FetchBeyondEnd  FetchBeforeStart  ReadReplica
        primary                                 serve     serve       serve           serve             serve
        primary, secondary's rack               serve     serve       serve           serve             refer
        primary, unknown                        no-end    no-end      redirect        no-end            nodes
        primary, unknown, this rack             copy      copy        redirect        copy              nodes
        secondary                               no-end    redirect    redirect        redirect          copy
        secondary, this rack                    copy      copy        redirect        redirect          refer
        secondary, this rack, lagging           redirect  redirect    redirect        redirect          refer
        secondary, this rack, cut stalled       redirect  redirect    redirect        redirect          refer
        secondary, unreachable                  no-end    redirect    redirect        no-end            copy
        secondary, unreachable, this rack       copy      copy        redirect        no-end            copy
        secondary, unreachable, cut stalled     no-end    redirect    redirect        no-end            copy
        secondary, unreachable, partial         redirect  redirect    redirect        redirect          copy
        secondary, unreachable, trial           redirect  redirect    redirect        redirect          copy
        secondary, unlisted                     copy      copy        copy            copy              copy
        secondary, unknown                      redirect  redirect    redirect        redirect          nodes
        superseded                              redirect  redirect    redirect        redirect          copy
        read-only                               redirect  redirect    redirect        redirect          copy
        read-only, unlisted, own copy           copy      copy        copy            copy              copy
        """);

    [Fact]
    public void Offsets_and_brokers_come_from_the_cluster_that_the_table_names() => Check("""
                                                ListFixedOffset  ListEndOffset  Leader    Controller
        primary                                 serve            serve          serve     serve
        secondary                               redirect         redirect       redirect  redirect
        secondary, follower                     copy             copy           redirect  redirect
        secondary, follower, lagging            redirect         redirect       redirect  redirect
        secondary, unreachable                  copy             redirect       copy      copy
        secondary, unreachable, has written     copy             redirect       redirect  redirect
        secondary, unreachable, refused an end  copy             redirect       redirect  redirect
        secondary, unreachable, trial           redirect         redirect       redirect  copy
        secondary, unreachable, partial         redirect         redirect       redirect  copy
        secondary, unlisted                     copy             copy           copy      copy
        secondary, unknown                      nodes            nodes          nodes     nodes
        superseded                              redirect         redirect       redirect  redirect
        read-only                               redirect         redirect       redirect  copy
        read-only, has written                  redirect         redirect       redirect  redirect
        """);

    [Fact]
    public void Topics_are_described_and_changed_by_the_cluster_that_the_table_names() => Check("""
                                                Topics  UnknownTopic  UnavailableTopic  NextMetadata  Produce   TopicAdmin
        primary                                 serve   serve         serve             serve         serve     serve
        primary, unknown                        refuse  nodes         nodes             nodes         nodes     nodes
        secondary                               relay   copy          copy              copy          nodes     nodes
        secondary, lagging                      relay   refuse        refuse            copy          redirect  nodes
        secondary, no metadata leader           copy    refuse        refuse            copy          redirect  nodes
        secondary, unreachable                  copy    copy          refuse            copy          nodes     nodes
        secondary, unlisted                     copy    copy          copy              copy          nodes     nodes
        superseded                              relay   refuse        refuse            copy          redirect  redirect
        read-only                               relay   redirect      redirect          refuse        redirect  redirect
        """);

    [Fact]
    public void Groups_and_users_are_served_by_the_cluster_that_the_table_names() => Check("""
                                                Group     DescribeGroups  DescribeTransactions  ListGroups  UserRead  UserListGroups
        primary                                 serve     serve           serve                 serve       serve     serve
        secondary                               nodes     redirect        redirect              nothing     serve     serve
        secondary, unreachable                  nodes     redirect        redirect              nothing     serve     serve
        secondary, unlisted                     nodes     nodes           copy                  copy        serve     serve
        superseded                              nodes     redirect        redirect              nothing     redirect  nothing
        superseded, unlisted                    nodes     nodes           copy                  copy        redirect  refuse
        read-only                               redirect  redirect        redirect              nothing     serve     serve
        read-only, unlisted, own copy           copy      copy            copy                  copy        serve     serve
        primary, own copy                       copy      copy            serve                 serve       serve     serve
        """);

    [Fact]
    public void The_name_belongs_to_the_cluster_that_the_table_names() => Check("""
                                                      Name      Probe   Brokers  OpenConnection  ListGroups
        at name, primary                              serve     serve   at-name  keep            serve
        at name, primary, failing                     serve     refuse  at-name  keep            serve
        at name, primary, unknown                     nodes     refuse  refuse   keep            nodes
        at name, primary, left                        refuse    refuse  refuse   refuse          serve
        at name, secondary                            redirect  refuse  copy     keep            redirect
        at name, secondary, redirected                redirect  refuse  copy     refuse          redirect
        at name, secondary, unlisted                  refuse    refuse  refuse   refuse          copy
        at name, superseded, left                     redirect  refuse  copy     keep            redirect
        """);

    [Fact]
    public void Brokers_and_connections_are_kept_as_the_table_says() => Check("""
                                                Brokers  Listener  OpenConnection  Writer    TopicLookup
        primary                                 serve    keep      keep            serve     serve
        primary, isolated                       serve    keep      keep            serve     serve
        primary, isolated, peer down            serve    refuse    keep            serve     serve
        primary, misses peer, peer down         serve    keep      keep            serve     serve
        primary, misses peer, peer up           serve    keep      refuse          serve     serve
        primary, lists at peer, peer up         serve    keep      keep            serve     serve
        primary, lists at peer, peer down       serve    keep      refuse          serve     serve
        secondary                               copy     keep      keep            redirect  nodes
        secondary, no metadata leader           copy     keep      keep            redirect  copy
        secondary, unlisted                     copy     keep      keep            nodes     nodes
        secondary, unknown                      refuse   keep      keep            nodes     nodes
        read-only, own copy                     alone    keep      keep            redirect  nodes
        superseded, own copy                    copy     keep      keep            redirect  nodes
        """);

    private static void Check(string table)
    {
        const StringSplitOptions trimmed = StringSplitOptions.TrimEntries | StringSplitOptions.RemoveEmptyEntries;
        var lines = Array.ConvertAll(table.Split('\n'), line => line.Split("  ", trimmed));
        var asks = Array.ConvertAll(lines[0], Enum.Parse<Ask>);
        Every.Item(lines.Skip(1), cells =>
        {
            var situation = cells[0].Split(", ").Aggregate(default(Situation), With);
            Assert.Equal(cells[1..].Select(word => Words[word]), asks.Select(ask => PairRouting.Decide(ask, situation)));
        });
    }

    private static Situation With(Situation s, string fact) => fact switch
    {
        "primary" => s with { Role = Primary },
        "secondary" => s with { Role = Secondary },
        "superseded" => s with { Role = Superseded },
        "read-only" => s with { Role = ReadOnlyCopy },
        "unreachable" => s with { Primary = Unreachable },
        "unlisted" => s with { Primary = Unlisted },
        "unknown" => s with { Primary = Unknown },
        "cut stalled" => s with { Copy = CopyState.CutStalled },
        "partial" => s with { Copy = CopyState.Partial },
        "lagging" => s with { Copy = CopyState.Lagging },
        "no metadata leader" => s with { Copy = CopyState.NoMetadataLeader },
        "this rack" => s with { Choice = ReaderChoice.ThisRack },
        "secondary's rack" => s with { Choice = ReaderChoice.SecondaryRack },
        "follower" => s with { Choice = ReaderChoice.Follower },
        "own copy" => s with { Choice = ReaderChoice.OwnCopy },
        "has written" => s with { HasWritten = true },
        "refused an end" => s with { WasRefusedEnd = true },
        "trial" => s with { IsDueForTrial = true },
        "at name" => s with { IsAtName = true },
        "left" => s with { HasLeftPair = true },
        "failing" => s with { Service = ServiceState.Failing },
        "isolated" => s with { Service = ServiceState.Isolated },
        "peer down" => s with { Peers = PeerState.Down },
        "peer up" => s with { Peers = PeerState.Up },
        "redirected" => s with { WasRedirected = true },
        "misses peer" => s with { MissesPeer = true },
        "lists at peer" => s with { ListsAtPeer = true },
        _ => throw new ArgumentOutOfRangeException(nameof(fact), fact, null),
    };
}
