namespace Baton.Functions.Recovery;

/// <summary>What a pass may spend on one node. A pass lasts about as long as its slowest node.</summary>
/// <param name="ProbeTimeout">For each of up to three probes. If it is too short, distant or busy nodes are skipped.</param>
/// <param name="CallTimeout">For the request to open channels. The node responds before it opens them.</param>
/// <param name="NodeTimeout">For all calls to one node together.</param>
internal sealed record ReconcileOptions(TimeSpan ProbeTimeout, TimeSpan CallTimeout, TimeSpan NodeTimeout)
{
    public static ReconcileOptions Default { get; } = new(TimeSpan.FromMilliseconds(500), TimeSpan.FromSeconds(1), TimeSpan.FromSeconds(5));

    public static ReconcileOptions From(IConfiguration configuration) => new(
        configuration.Milliseconds(
            "Reconcile:ProbeTimeoutMs", byDefault: (int)Default.ProbeTimeout.TotalMilliseconds, min: 10, max: 10_000),
        configuration.Milliseconds("Reconcile:CallTimeoutMs", byDefault: (int)Default.CallTimeout.TotalMilliseconds, min: 10, max: 30_000),
        configuration.Milliseconds(
            "Reconcile:NodeTimeoutMs", byDefault: (int)Default.NodeTimeout.TotalMilliseconds, min: 100, max: 60_000));
}
