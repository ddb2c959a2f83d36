using Baton.DevHost.Clusters;

namespace Baton.DevHost.Tests.EndToEnd;

public sealed partial class FailoverTests
{
    private const string ControlPlane = "baton-control-plane";
    private const string Gateway = "baton-gateway";
    private const string Node = "baton-node";

    /// <summary>
    /// Whoever has exported its part: the report, the decision with its steps, the opening of every channel at its new leader, and the
    /// gateway's switch hang together. Others may have reported the node too; their traces end where nothing was left to decide.
    /// </summary>
    private async Task IsOneTraceAsync(string killed)
    {
        string[] missing = ["anything"];
        try
        {
            await ClusterClient.UntilAsync(
                "the failover is one trace",
                async () =>
                {
                    var topology = await fixture.Client.TopologyAsync(CancellationToken.None);
                    missing = Missing([.. fixture.Collector.Spans], killed, topology.Channels.ToDictionary(c => c.Name, c => c.Leader));
                    return missing.Length == 0;
                },
                FailoverCluster.Patience,
                CancellationToken.None);
        }
        catch (Exception e) when (missing.Length > 0)
        {
            var seen = fixture.Collector.Spans.Select(
                s => $"{s.TraceId[..6]} {s.ParentId} > {s.SpanId} {s.Name} of {s.Service} {s.Instance}");
            Assert.Fail($"{e.Message} Missing: {string.Join(", ", missing)}. Seen:\n{string.Join('\n', seen)}");
        }
    }

    private static string[] Missing(SentSpan[] spans, string killed, Dictionary<string, string?> leaders)
    {
        var failover = spans.FirstOrDefault(s => s.Name == "Failover" && s.Tags["baton.node"] == killed && Has(s, ControlPlane, "Write"));
        if (failover is null)
        {
            return ["Failover"];
        }

        var open = Below(failover, ControlPlane, "Open").FirstOrDefault();
        var openings = new[] { failover, open }.OfType<SentSpan>().SelectMany(s => Below(s, Node, "Opening")).ToArray();
        (string Name, bool IsThere)[] parts =
        [
            ("Report", spans.Any(s => s is { Name: "Report", ParentId: "", Service: Gateway or Node } && s.SpanId == failover.ParentId)),
            ("Read", Has(failover, ControlPlane, "Read")),
            ("Open", open is not null),
            ("Opening", openings.Length > 0 && openings.All(o => leaders.GetValueOrDefault(o.Tags["baton.channel"]) == o.Instance)),
            ("Fence", openings.All(o => Has(o, Node, "Fence"))),
            ("Replay", openings.All(o => Has(o, Node, "Replay"))),
            ("FirstAppend", openings.Any(o => Has(o, Node, "FirstAppend"))),
            ("Switch", Has(failover, Gateway, "Switch")),
        ];
        return [.. parts.Where(p => !p.IsThere).Select(p => p.Name)];

        bool Has(SentSpan parent, string service, string name) => Below(parent, service, name).Any();

        IEnumerable<SentSpan> Below(SentSpan parent, string service, string name) =>
            spans.Where(s => s.Name == name && s.Service == service && s.TraceId == parent.TraceId && s.ParentId == parent.SpanId);
    }
}
