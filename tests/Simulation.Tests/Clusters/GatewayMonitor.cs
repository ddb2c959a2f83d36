using Baton.Core.Cluster;
using Baton.Core.Detection;
using Baton.Simulation.Tests.Runtime;

namespace Baton.Simulation.Tests.Clusters;

/// <summary>A gateway's failure detection in one region, in the order of its NodeMonitor and of a node's ProbeEndpoint.</summary>
internal sealed class GatewayMonitor(World world, Region region, Actor gateway)
{
    private readonly FailureDetector _detector = new();

    /// <summary>The node of each request in flight.</summary>
    private readonly List<string> _awaited = [];
    private bool _isTicking;

    public void Begin(Node node)
    {
        _awaited.Add(node.Id);
        if (!_isTicking)
        {
            _isTicking = true;
            world.Scheduler.Start(TickAsync());
        }
    }

    public void End(Node node, long incarnation, bool hasResponded)
    {
        _awaited.Remove(node.Id);
        if (hasResponded)
        {
            _detector.Heard(node.Id);
        }
        else if (node.Actor.Refuses)
        {
            Report("refused", node.Id, incarnation);
        }
    }

    private static int Ticks(TimeSpan time) => (int)Math.Ceiling(time.TotalMilliseconds / Actor.MsPerTick);

    private void Report(string kind, string nodeId, long incarnation)
    {
        world.Note(kind)?.Add($"{gateway} reports {nodeId}");
        region.ControlPlane.Report(gateway, new FailureEvidence(nodeId, FailureEvidenceKind.Suspicion, incarnation));
    }

    private async Task TickAsync()
    {
        while (_isTicking = _awaited.Count > 0 || _detector.IsBusy)
        {
            var began = gateway.Uptime;
            await gateway.Sleep(Ticks(FailureDetector.Interval));
            var nodes = region.State.Nodes;
            foreach (var failed in nodes.Where(n => !n.Value.IsLive))
            {
                _detector.Forget(failed.Key);
            }

            var (pings, probes) = _detector.Tick(gateway.Uptime, gateway.Uptime - began, _awaited.FindAll(id => nodes[id].IsLive));
            foreach (var call in pings.Select(WatchAsync).Concat(probes.Select(ProbeAsync)))
            {
                world.Scheduler.Start(call);
            }
        }
    }

    private async Task WatchAsync(string nodeId)
    {
        var hasResponded = await PingAsync(gateway, nodeId, FailureDetector.MaxTimeout);
        _detector.PingEnded(nodeId, gateway.Uptime, hasResponded);
    }

    private async Task<bool> PingAsync(Actor from, string nodeId, TimeSpan timeout) =>
        await world.Network.CallAsync(from, region.Nodes[nodeId].Actor, () => Task.FromResult<string?>(nodeId), Ticks(timeout)) is not null;

    private async Task ProbeAsync(Probe probe)
    {
        var (nodes, result) = (region.State.Nodes, ProbeResult.Unknown);
        var timeout = FailureDetector.WitnessTimeout(probe.Timeout, Ticks(FailureDetector.MinTimeout) * Actor.MsPerTick, 0)!.Value;
        if (nodes.Where(n => n.Key != probe.NodeId && n.Value.IsLive).ToList() is [_, ..] others)
        {
            var witness = region.Nodes[world.Scheduler.Pick(others).Key].Actor;
            var found = await world.Network.CallAsync(gateway, witness, () => JudgeAsync(witness), Ticks(timeout) + Network.CallTimeout);
            result = found?.Result ?? ProbeResult.Unknown;
        }

        if (_detector.Confirms(probe, result, gateway.Uptime) is not null)
        {
            Report("silent", probe.NodeId, nodes[probe.NodeId].Incarnation);
        }

        async Task<Verdict?> JudgeAsync(Actor witness)
        {
            var began = witness.Uptime;
            var isReachable = await PingAsync(witness, probe.NodeId, timeout);
            return new Verdict(isReachable ? ProbeResult.Reachable : FailureDetector.TimedOut(timeout, witness.Uptime - began));
        }
    }

    private sealed record Verdict(ProbeResult Result);
}
