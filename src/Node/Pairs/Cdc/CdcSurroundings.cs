using Baton.Core.Runtime;
using Baton.Node.Cluster;
using Baton.Node.Runtime.Metrics;
using Microsoft.Extensions.Options;

namespace Baton.Node.Pairs.Cdc;

/// <summary>What the senders of all channels of a node share.</summary>
/// <param name="Http">Connections to other clusters.</param>
/// <param name="ControlPlane">Takes what they learn.</param>
/// <param name="Early">Asks for a heartbeat, which tells the control plane how they stand.</param>
/// <param name="Role">Knows whether a target has replaced this cluster.</param>
/// <param name="Options">Their settings.</param>
/// <param name="Metrics">The numbers.</param>
/// <param name="Time">The clock.</param>
/// <param name="Random">The jitter of retries.</param>
/// <param name="Log">The log of all of them.</param>
internal sealed record CdcSurroundings(
    TargetHttp Http,
    ControlPlaneClient ControlPlane,
    EarlyBeat Early,
    MirrorRole Role,
    IOptions<CdcSettings> Options,
    NodeMetrics Metrics,
    TimeProvider Time,
    Random Random,
    ILogger<CdcRunner> Log)
{
    /// <summary>Their settings.</summary>
    public CdcSettings Settings => Options.Value;

    /// <summary>The pauses between tries of one thing.</summary>
    public ExponentialBackoff Backoff => new(Settings.RetryDelayMs, Settings.RetryMaxDelayMs);
}
