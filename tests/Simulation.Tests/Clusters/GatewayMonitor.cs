using Baton.Core.Failover;
using Baton.Core.Failover.Detection;
using Baton.Simulation.Tests.Runtime;

namespace Baton.Simulation.Tests.Clusters;

/// <summary>A gateway's failure detection in one region, in the order of its NodeMonitor and of a node's ProbeEndpoint.</summary>
internal sealed class GatewayMonitor(World world, Region region, Actor gateway)
{
    private readonly FailureDetector _detector = new(gateway.ToString());

    /// <summary>The node of each request in flight.</summary>
    private readonly List<string> _awaited = [];
    private bool _isTicking;

    public void Begin(SimNode node)
    {
        _awaited.Add(node.Id);
        if (!_isTicking)
        {
            _isTicking = true;
            world.Scheduler.Start(TickAsync());
        }
    }

    public void End(SimNode node, long incarnation, bool hasResponded)
    {
        _awaited.Remove(node.Id);
        if (hasResponded)
        {
            _detector.Pings.Heard(node.Id);
        }
        else if (node.Actor.Refuses)
        {
            Report("refused", _detector.ConnectionFailed(node.Id, incarnation, "refused"));
        }
    }

    private static int Ticks(TimeSpan time) => (int)Math.Ceiling(time.TotalMilliseconds / Actor.MsPerTick);

    private void Report(string kind, FailureReport report)
    {
        world.Note(kind)?.Add($"{gateway} reports {report.NodeId}");
        region.ControlPlane.Report(gateway, new FailureEvidence(report.NodeId, FailureEvidenceKind.Suspicion, report.Request.Incarnation));
    }

    private async Task TickAsync()
    {
        while (_isTicking = _awaited.Count > 0 || _detector.Pings.IsBusy)
        {
            var began = gateway.Uptime;
            await gateway.Sleep(Ticks(PingWitness.Interval));
            var nodes = region.State.Nodes;
            foreach (var failed in nodes.Where(n => !n.Value.IsLive))
            {
                _detector.Pings.Forget(failed.Key);
            }

            var (pings, probes) = _detector.Pings.Tick(gateway.Uptime, gateway.Uptime - began, _awaited.FindAll(id => nodes[id].IsLive));
            foreach (var call in pings.Select(WatchAsync).Concat(probes.Select(ProbeAsync)))
            {
                world.Scheduler.Start(call);
            }
        }
    }

    private async Task WatchAsync(string nodeId)
    {
        var hasResponded = await PingAsync(gateway, nodeId, PingWitness.MaxTimeout);
        _detector.Pings.PingEnded(nodeId, gateway.Uptime, hasResponded);
    }

    private async Task<bool> PingAsync(Actor from, string nodeId, TimeSpan timeout) =>
        await world.Network.CallAsync(from, region.Nodes[nodeId].Actor, () => Task.FromResult<string?>(nodeId), Ticks(timeout)) is not null;

    private async Task ProbeAsync(Probe probe)
    {
        var (nodes, result) = (region.State.Nodes, ProbeResult.Unknown);
        var timeout = PingWitness.WitnessTimeout(probe.Timeout, Ticks(PingWitness.MinTimeout) * Actor.MsPerTick, 0)!.Value;
        if (nodes.Where(n => n.Key != probe.NodeId && n.Value.IsLive).ToList() is [_, ..] others)
        {
            var witness = region.Nodes[world.Scheduler.Pick(others).Key].Actor;
            var found = await world.Network.CallAsync(gateway, witness, () => JudgeAsync(witness), Ticks(timeout) + Network.CallTimeout);
            result = found?.Result ?? ProbeResult.Unknown;
        }

        if (_detector.Probed(probe, nodes[probe.NodeId].Incarnation, witness: null, result, gateway.Uptime) is { } report)
        {
            Report("silent", report);
        }

        async Task<Verdict?> JudgeAsync(Actor witness)
        {
            var began = witness.Uptime;
            var isReachable = await PingAsync(witness, probe.NodeId, timeout);
            return new Verdict(isReachable ? ProbeResult.Reachable : PingWitness.TimedOut(timeout, witness.Uptime - began));
        }
    }

    private sealed record Verdict(ProbeResult Result);
}
