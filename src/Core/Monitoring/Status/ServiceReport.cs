namespace Baton.Core.Monitoring.Status;

/// <summary><c>GET /status/service</c>: what the cluster cannot serve now. Similar problems share an entry.</summary>
/// <param name="Problems">The problems, those of the storage first.</param>
/// <param name="IsStorageDown">The storage fails for the whole cluster.</param>
public sealed record ServiceReport(IReadOnlyList<ServiceProblem> Problems, bool IsStorageDown = false);
