using System.Collections.Concurrent;
using Baton.DevHost.Chaos.Network;
using Baton.DevHost.Clusters;
using Baton.DevHost.Processes;

namespace Baton.DevHost.Chaos.Rounds;

/// <summary>Carries out the silences of a plan. Only nodes that it black-holes get relays, in both clusters, since roles swap.</summary>
internal sealed class SilentNodes(RoundPlan plan, Action<string> say) : IAsyncDisposable
{
    private readonly ConcurrentDictionary<(string ClusterId, int Node), BlackHole> _holes = new();

    /// <summary>The options of a cluster with the relays that the plan needs.</summary>
    public LocalClusterOptions Around(LocalClusterOptions options) =>
        new[] { plan.SilenceOfPrimary, plan.SilenceOfSecondary, plan.SilenceAtPromotion }.OfType<Silence>()
            .Where(s => AsSupported(s).Kind != SilenceKind.Freeze).Select(s => s.Node).Distinct()
            .Aggregate(options, (relayed, node) => (_holes[(options.ClusterId, node)] = new BlackHole(node)).Around(relayed));

    /// <summary>Silences a running node, and completes when it runs again. Null does nothing.</summary>
    public async Task SilenceAsync(LocalCluster cluster, Silence? silence, CancellationToken cancellationToken)
    {
        if (silence is null)
        {
            return;
        }

        silence = AsSupported(silence);
        say($"{cluster.NodeId(silence.Node)} {silence.Describe()}");
        if (silence.Kind == SilenceKind.Freeze)
        {
            await cluster.FreezeNodeAsync(silence.Node, CancellationToken.None);
            await Task.Delay(silence.Duration, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            await cluster.ThawNodeAsync(silence.Node, CancellationToken.None);
        }
        else
        {
            var hole = _holes[(cluster.ClusterId, silence.Node)];
            hole.Drop(storageToo: silence.Kind == SilenceKind.BlackHole);
            await Task.Delay(silence.Duration, cancellationToken).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            hole.Restore();
        }
    }

    /// <inheritdoc/>
    public async ValueTask DisposeAsync() => await Task.WhenAll(_holes.Values.Select(h => h.DisposeAsync().AsTask()));

    // Windows cannot freeze a process. To the other nodes, one that is cut off from everything looks the same.
    private static Silence AsSupported(Silence silence) =>
        silence.Kind == SilenceKind.Freeze && !FrozenProcesses.IsSupported ? silence with { Kind = SilenceKind.BlackHole } : silence;
}
