namespace Baton.Core.Failover.Detection;

/// <summary><c>GET /probe</c>: what a node found when it pinged another.</summary>
/// <param name="Result">The result.</param>
public sealed record ProbeResponse(ProbeResult Result);
