namespace Baton.Edge.Telemetry;

/// <summary>Makes one exporter send its metrics now, and blocks for up to ten seconds. Each exporter registers one.</summary>
public delegate void FlushMetrics();
