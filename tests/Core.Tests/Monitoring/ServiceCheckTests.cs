using Baton.Core.Cluster;
using Baton.Core.Cluster.Balancing;
using Baton.Core.Http.Messages;
using Baton.Core.Monitoring.Status;

namespace Baton.Core.Tests.Monitoring;

/// <summary>Node n1 leads 1,000 partitions at term 2.</summary>
public sealed class ServiceCheckTests
{
    private static readonly string[] Channels = [.. Enumerable.Range(0, 1_000).Select(p => $"t-{p}")];
    private static readonly string[] Nodes = ["n1", "n2", "n3"];
    private static readonly ServiceProblem Throttled = new(ServiceProblem.Storage, "Blob", "It throttles.", "Lower the load.");

    [Fact]
    public void A_cluster_that_serves_has_no_problem() => Assert.Equivalent(new ServiceReport([]), Check().Report(), strict: true);

    [Fact]
    public void Partitions_with_one_fix_share_an_entry_which_replaces_the_one_without_a_cause()
    {
        var damaged = Channels.Select(c => new ServiceProblem(ServiceProblem.Channel, c, $"{c} is damaged.", $"Repair {c}."));

        var problem = Assert.Single(Check(openTerm: 1, [.. damaged]).Report().Problems);

        Assert.Equal("t-0 is damaged. Likewise: t-1, t-10, t-100, t-101, t-102 and 994 more.", problem.Cause);
    }

    [Fact]
    public void Many_different_problems_are_bounded_and_hide_no_other_kind()
    {
        var group = new ServiceProblem(ServiceProblem.Group, "g", "g cannot form.", "Split it.");
        var damaged = Channels.Select((c, i) => new ServiceProblem(ServiceProblem.Channel, c, "Damaged.", $"Restore blob {i}."));

        var problems = Check(openTerm: 2, [.. damaged, group]).Report().Problems;

        Assert.Equal((ServiceCheck.MaxLines + 2, group), (problems.Count, problems[^1]));
        Assert.EndsWith("and 990 more.", problems[^2].Cause, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(1, false, false)]
    [InlineData(2, false, true)]
    [InlineData(0, true, true)]
    [InlineData(3, true, true)]
    public void The_storage_is_down_if_the_probe_or_most_nodes_say_so(int witnesses, bool probeFails, bool isDown)
    {
        NodeProblems[] nodes = [.. Nodes.Select((id, i) => new NodeProblems(id, i < witnesses ? [Throttled] : []))];

        var report = (Check(openTerm: 1) with { Nodes = nodes, Storage = probeFails ? Throttled : null }).Report();

        Assert.Equal(isDown, report.IsStorageDown);
        Assert.Equal(isDown ? "storage" : "storage pending", string.Join(' ', report.Problems.Select(p => p.Kind)));
    }

    [Theory]
    [InlineData(1, ServiceProblem.Pending)]
    [InlineData(60, ServiceProblem.Node)]
    public void A_node_that_does_not_respond_is_pending_until_its_failover_is_overdue(int silentSeconds, string kind)
    {
        var check = Check() with { At = DateTimeOffset.UnixEpoch.AddSeconds(silentSeconds), Nodes = [new("n1", null, "refused")] };

        Assert.Equal(kind, Assert.Single(check.Report().Problems).Kind);
    }

    [Fact]
    public void A_failing_job_is_listed_unless_the_storage_is_down()
    {
        var job = new ServiceProblem(ServiceProblem.Job, "n1", "Job snapshot is failing.", "Check it.");

        Assert.Equal([job], Check(problems: job).Report().Problems);
        Assert.Equal([Throttled], (Check(problems: job) with { Storage = Throttled }).Report().Problems);
    }

    private static ServiceCheck Check(long openTerm = 2, params ServiceProblem[] problems)
    {
        var state = new ClusterState(
            "a",
            1,
            Nodes.ToDictionary(n => n, _ => new NodeState(new Uri("http://127.0.0.1:1"), 1), StringComparer.Ordinal),
            Channels.ToDictionary(c => c, _ => new ChannelState("n1", 2, 1, [], 0), StringComparer.Ordinal));
        var heartbeats = new Dictionary<string, NodeBeat>(StringComparer.Ordinal)
        {
            ["n1"] = new(DateTimeOffset.UnixEpoch, [.. Channels.Select(c => new HeartbeatChannel(c, openTerm, Assignments.Leader, 0, 0))]),
        };
        return new ServiceCheck(DateTimeOffset.UnixEpoch, state, heartbeats, [new("n1", problems)], null);
    }
}
