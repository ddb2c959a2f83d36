extern alias cli;

using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Monitoring.Status;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Status;
using Baton.Core.Promotion;
using Baton.Core.Runtime;
using cli::Baton.Cli.Monitoring.Status;
using StatusProblem = cli::Baton.Cli.Monitoring.Status.Problem;

namespace Baton.Cli.Tests.Monitoring;

/// <summary>The problems that <c>status</c> finds in a cluster's views, and how it prints both.</summary>
public sealed class StatusTextTests
{
    private static readonly DateTimeOffset Now = new(2030, 1, 2, 3, 4, 5, TimeSpan.Zero);
    private static readonly NodeView Node = new("n1", new Uri("http://n1"), 1, Failed: false, null, 1, Now);
    private static readonly MirrorStatus Healthy = new(TopicFilter.All, 0, true, 1, 1, 0, [new("b", true, false, 40, 1)], []);

    [Fact]
    public void Each_problem_is_named_and_no_name_steers_the_terminal()
    {
        NodeView[] nodes = [Node with { NodeId = "n1[red]", Failed = true }, Node with { NodeId = "n2\e[2J" }];
        ChannelView[] channels =
        [
            new("orders", null, 3, [], ChannelAvailability.Offline),
            new("clicks", "n2", 3, [new("n1[red]", ReplicaMode.Sync, ReplicaProgress.Disconnected, 1)], ChannelAvailability.Online),
        ];

        var rows = Print(Alone() with { Topology = Alone().Topology with { Nodes = nodes, Channels = channels } });

        var text = string.Join('\n', rows);
        Assert.Matches(@"(?m)^! 1 channel .*without a leader.*: orders\..*Start", text);
        Assert.Matches(@"(?m)^! 1 node .*down.*: n1\[red\]\..*`baton drain`", text);
        Assert.Matches(@"(?m)^! 1 channel .*out-of-sync.*: clicks\..*`baton recovery`", text);
        Assert.Contains(rows, r => r.StartsWith("n2\\u001B[2J", StringComparison.Ordinal));
        Assert.DoesNotContain(string.Concat(rows), char.IsControl);
    }

    [Fact]
    public void Storage_that_throttles_is_named_instead_of_the_nodes()
    {
        var rows = Print(Alone() with
        {
            Topology = Alone().Topology with { Nodes = [Node with { Failed = true }] },
            Service = new([new(ServiceProblem.Storage, "Blob", "It throttles.", "Wait.")], IsStorageDown: true),
        });

        Assert.Equal("! It throttles. Wait.", rows[^2]);
        Assert.Matches(@"^! 1 node .*storage.*: n1\.", rows[^1]);
    }

    [Fact]
    public void Mixed_versions_are_shown_and_are_no_problem()
    {
        NodeView[] nodes = [Node, Node with { NodeId = "n2", ProgramVersion = "7.1.0" }, Node with { NodeId = "n3" }];

        var rows = Print(Alone() with
        {
            Topology = new("a", 1, ClusterRole.Standalone, nodes, []) { ProgramVersion = "7.2.0" },
            Gateway = new(new Uri("http://gateway"), Responded: true, "7.0.0-[x]"),
        });

        Assert.Equal(
            [
                "Versions: control plane 7.2.0; nodes 7.1.0 (1), unknown (2); gateway 7.0.0-[x]",
                "Nodes on version unknown: n1, n3",
                "Nodes on version 7.1.0: n2",
                "All is well.",
            ],
            rows[^4..]);
    }

    [Fact]
    public void Versions_are_ordered_by_their_numbers()
    {
        NodeView[] nodes = [Node, Node with { ProgramVersion = "0.10.0" }, Node with { ProgramVersion = "0.9.0" }];

        var line = StatusCommand.Versions(new("a", 1, ClusterRole.Standalone, nodes, []), ofGateway: null);

        Assert.EndsWith("nodes 0.9.0 (1), 0.10.0 (1), unknown (1)", line, StringComparison.Ordinal);
    }

    [Fact]
    public void A_primary_shows_topics_lag_and_rpo_and_each_partition_its_own_lag()
    {
        var partition = new PartitionMirror("orders", 0, 5, null, 0, 0)
        {
            Channel = "orders-0-g2",
            Secondaries = [new("b", false, 7, null)],
        };
        var mirror = Healthy with { MaxLagMs = 0, ExcludedCount = 1, Partitions = [partition] };

        var rows = Print(Cluster("a", Attached(TopicFilter.All), ["a-ch0"], ["orders-0-g2", "tmp-0"]) with { Mirror = mirror });

        Assert.Equal("All is well.", rows[^1]);
        Assert.Contains("to b 1 1 1 40 ms 0", rows);
        Assert.Contains("orders-0-g2 n1 1 1 of 1 b 7 ms", rows);
        Assert.Contains("tmp-0 n1 1 1 of 1 not mirrored", rows);
    }

    [Theory]
    [InlineData("a", true, 40L, "40 ms old.")]
    [InlineData("a", true, null, "none.")]
    [InlineData("a", false, null, "unknown.")]
    [InlineData("b", false, 9_000L, "9 s old.")]
    [InlineData("b", false, null, "none.")]
    public void Either_cluster_shows_the_age_of_the_cut(string cluster, bool isConnected, long? ageMs, string shown)
    {
        var mirror = cluster == "a"
            ? Healthy with { Links = [new("b", isConnected, false, 0, 0) { CutAgeMs = ageMs }] }
            : Healthy with { Cut = new(ageMs is null ? PromotionMode.KeepAll : PromotionMode.Cut, null, ageMs) };

        var rows = Print(Mirroring(cluster, mirror));

        Assert.Contains(rows, r => r.StartsWith($"Consistent cut on b: {shown}", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData("a")]
    [InlineData("b")]
    public void Every_problem_of_the_mirror_is_shown_as_text_on_either_cluster(string cluster) =>
        Assert.Equal(["! One.", @"! [red]Two\u000A."], Problems(Mirroring(cluster, Healthy with { Problems = ["One.", "[red]Two\n."] })));

    [Fact]
    public void A_stuck_channel_that_the_mirror_names_is_not_named_again()
    {
        var progress = new CdcProgress("b", CdcPhase.Refused, 0, 0, "it refuses");
        var task = new CdcTaskView("a-ch0", "b", "b-ch0", "http://b", null, 1, 1, 1, CdcTaskState.Running, Now, Progress: progress);
        var mirror = Healthy with { Links = [new("b", false, false, null, 1)], Problems = ["a-ch0: it refuses."] };

        Assert.Equal(["! a-ch0: it refuses."], Problems(Mirroring("a", mirror) with { Replication = [task] }));
    }

    [Theory]
    [InlineData("a")]
    [InlineData("b")]
    public void Without_topics_in_the_configuration_each_topic_and_each_unlisted_channel_is_a_problem(string cluster) => Assert.Collection(
        Problems(Cluster(cluster, Attached(null, "orders-0"), [$"{cluster}-ch0", "extra"], ["orders-0", "late-0"])),
        channel => Assert.Matches(@"Not replicated.*: extra\..*`baton attach b --cluster a`", channel),
        topics => Assert.Matches(@"other offsets: orders-0\..*Not replicated.*: late-0\..*`baton attach b --cluster a`", topics));

    [Fact]
    public void A_promoted_cluster_is_healthy_with_channels_and_topics_that_nothing_lists() =>
        Assert.Equal("All is well.", Print(Cluster("b", new([Attached(null).Find("b")]), ["b-ch0", "extra"], ["orders-0"]))[^1]);

    private static ReplicateConfiguration Attached(TopicFilter? topics, params string[] partitions) => new(
        [new("a", "http://a", ["a-ch0", .. partitions]), new("b", "http://b", ["b-ch0", .. partitions])],
        new ReplicateTopology([new("a", "b")]))
    {
        Topics = topics,
    };

    private static ClusterSight Alone() => Cluster("a", null, [], []);

    private static ClusterSight Mirroring(string id, MirrorStatus mirror) =>
        Cluster(id, Attached(TopicFilter.All), [$"{id}-ch0"], []) with { Mirror = mirror };

    private static ClusterSight Cluster(string id, ReplicateConfiguration? configuration, string[] channels, string[] partitions)
    {
        var role = ReplicateRoles.RoleOf(configuration, id);
        var views = channels.Concat(partitions).Select(
            name => new ChannelView(name, "n1", 1, [], ChannelAvailability.Online, partitions.Contains(name) ? 7 : null));
        var topology = new TopologyView(id, 1, role, [Node], [.. views]) { ProgramVersion = ProgramVersion.Number };
        return new(Now, new(id, role, configuration, 1, false, null), topology, [], null, [], [])
        {
            Service = new ServiceReport([]),
        };
    }

    private static IEnumerable<string> Problems(ClusterSight sight) => Print(sight).Where(row => row.StartsWith('!'));

    private static string[] Print(ClusterSight sight)
    {
        using var terminal = new Terminal();
        StatusCommand.Print(terminal.Output.Console, sight with { Problems = StatusProblem.In(sight) }, int.MaxValue, id => id);
        return terminal.Rows;
    }
}
