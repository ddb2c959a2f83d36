namespace Baton.Core.Monitoring.Status;

/// <summary><c>POST /api/probes</c> and <c>GET /api/probes/{id}</c>: which of the control plane's triggers have run for a probe.</summary>
/// <param name="Id">The probe's number, from 1.</param>
/// <param name="Parts">The two queues and Durable.</param>
public sealed record TriggerProbeView(long Id, IReadOnlyList<TriggerProbePart> Parts);

/// <summary>One trigger of a probe.</summary>
/// <param name="Name">urgent-failover, routine-reconcile or durable.</param>
/// <param name="Passed">Whether its function has handled this probe or a later one.</param>
/// <param name="Advice">What to check if it does not pass.</param>
public sealed record TriggerProbePart(string Name, bool Passed, string? Advice = null);
