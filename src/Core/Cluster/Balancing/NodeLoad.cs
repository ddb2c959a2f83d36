namespace Baton.Core.Cluster.Balancing;

/// <summary>How much a node writes, by its last heartbeat. Absent as it joins or leaves.</summary>
/// <param name="BytesPerSecond">What it has written to its journal, averaged over about a minute.</param>
/// <param name="Cores">The processors that it may use.</param>
/// <param name="WritesPerSecond">Blocks written to its journal, averaged over a few seconds.</param>
public sealed record NodeLoad(long BytesPerSecond, int Cores, double WritesPerSecond = 0);
