using System.Collections.Concurrent;
using Baton.Core.Cluster;
using Baton.Core.Http.Routes;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Roles;
using Baton.Core.Runtime;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;
using Baton.Node.Cluster;

namespace Baton.Node.Pairs.Mirroring;

/// <summary>
/// Applies <see cref="Releases.Accepts"/> to the other cluster of a pair. A secondary names its version in each request, and a primary in
/// its route. Mirroring pauses in both directions until the upgrade. Meanwhile writes under RPO 0 or a lag limit wait, and a primary with a
/// witness goes on alone. A promotion works from the last cut, and only a silent primary causes an automatic one.
/// </summary>
internal sealed class PeerVersions(PeerClusters peers, MirrorRole role)
{
    private readonly ConcurrentDictionary<string, string?> _problems = new(StringComparer.Ordinal);

    /// <summary>Why the metadata is not mirrored with that cluster; null if its last known version is accepted.</summary>
    public string? ProblemOf(string clusterId) => _problems.GetValueOrDefault(clusterId);

    /// <summary>Null if this cluster may mirror with one that names <paramref name="version"/>; otherwise why not.</summary>
    public string? Check(string clusterId, string? version)
    {
        if (Releases.Accepts(version))
        {
            return null;
        }

        var runs = version is null ? "names no version, as 0.9.0 and older do" : $"runs {Names.Shown(version)}";
        return $"Cluster {clusterId} {runs}. Cluster {role.ClusterId} runs {ProgramVersion.Number}, which mirrors only with the previous "
            + $"release or a later one. Upgrade cluster {clusterId}.";
    }

    /// <summary>Returns if this primary may serve the request.</summary>
    /// <exception cref="ApiException">Unavailable, so the secondary retries.</exception>
    public void Admit(MirrorMetadataRequest request)
    {
        var problem = Check(request.ClusterId, request.ProgramVersion);
        if (role.Mirror?.Peer(request.ClusterId) is not null)
        {
            _problems[request.ClusterId] = problem;
        }

        ThrowIfRefused(problem);
    }

    /// <inheritdoc cref="Admit(MirrorMetadataRequest)"/>
    public void Admit(MirrorFetchRequest request) => ThrowIfRefused(Check(request.ClusterId, request.ProgramVersion));

    /// <summary>Returns if this secondary may fetch the metadata from the leader in <paramref name="route"/>.</summary>
    /// <exception cref="PeerException">It may not, or that is not known yet.</exception>
    public async Task RequireForMetadataAsync(MirrorPeer primary, MirrorRoute route, CancellationToken ct)
    {
        // A node of the previous release may have sent the route while an older one leads the metadata.
        var problem = route.ProgramVersion == ProgramVersion.Number ? null : await CheckLeaderAsync(primary, route, ct);
        _problems[primary.ClusterId] = problem;
        if (problem is not null)
        {
            throw new PeerException(problem);
        }
    }

    /// <summary>Null if this secondary may fetch records from the nodes in <paramref name="route"/>; otherwise why not.</summary>
    /// <exception cref="PeerException">That is not known yet.</exception>
    public async Task<string?> CheckForRecordsAsync(MirrorPeer primary, MirrorRoute route, CancellationToken ct) =>
        Releases.Accepts(route.ProgramVersion) ? null : await CheckLeaderAsync(primary, route, ct);

    private static void ThrowIfRefused(string? problem)
    {
        if (problem is not null)
        {
            throw new ApiException(ApiErrorCode.Unavailable, problem);
        }
    }

    // A node that has not joined names no version either. Taking it for an old one would keep the witness from replacing its cluster.
    private async Task<string?> CheckLeaderAsync(MirrorPeer primary, MirrorRoute route, CancellationToken ct)
    {
        var leader = route.NodeAt(route.MetadataLeader)
            ?? throw new PeerException($"the metadata of cluster {primary.ClusterId} has no leader");
        var version = (await CallAsync(MirrorRoutes.MirrorRoute)).ProgramVersion;
        if (version is null && await CallAsync(MirrorRoutes.MirrorRole) is { Topics: null } or { IsAttaching: true })
        {
            throw new PeerException($"the metadata leader of cluster {primary.ClusterId} is starting, or mirrors no topics");
        }

        // It may have joined between the two calls.
        return Check(primary.ClusterId, version ?? (await CallAsync(MirrorRoutes.MirrorRoute)).ProgramVersion);

        Task<T> CallAsync<T>(HttpRoute<T> call) => peers.CallAsync(primary, leader, call, PeerClusters.ShortTimeout, ct);
    }
}
