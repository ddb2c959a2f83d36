namespace Baton.Core.Status;

/// <summary><c>GET /status/service</c>: what the cluster cannot serve now. Similar problems share an entry.</summary>
/// <param name="Problems">The problems, those of the storage first.</param>
/// <param name="IsStorageDown">The storage fails for the whole cluster, which explains failed nodes and missing leaders.</param>
/// <param name="NotChecked">What could not be checked, as a sentence. Nodes leave it out.</param>
public sealed record ServiceReport(IReadOnlyList<ServiceProblem> Problems, bool IsStorageDown = false, string? NotChecked = null);
