using System.Collections.Concurrent;
using Baton.Core.Api;
using Baton.Core.Cluster;
using Baton.Core.HttpApi;
using Baton.Core.Mirror;
using Baton.Node.Cluster;

namespace Baton.Node.Mirror;

/// <summary>
/// Keeps this cluster from mirroring with one that runs servers of 0.9.0 or older, whose routes and requests name no version. A node of
/// 0.10.0 names its own, but may serve beside those servers, so each live node of its cluster is asked.
/// <para>
/// The pause applies in both directions, and ends by itself after the upgrade. Meanwhile writes under RPO 0 or a lag limit wait, and a
/// primary with a witness goes on alone. A promotion works from the last cut, and only a silent primary causes an automatic one. A
/// secondary that its primary cannot reach is judged by its requests alone, each of which speaks only for its node.
/// </para>
/// </summary>
internal sealed class PeerReleases(PeerClusters peers, MirrorRole role, TimeProvider time)
{
    /// <summary>0.10.0 added this path, for POST only. So a GET changes nothing, and gets 405 from it, and 404 from older nodes.</summary>
    private static readonly HttpRoute<object> ProbeOfVersion10 = RestoreStepRoutes.RestoresList.AsProbe();

    /// <summary>An older survey is repeated, while mirroring goes on by its result.</summary>
    private static readonly TimeSpan RefreshAfter = TimeSpan.FromSeconds(5);

    /// <summary>Longer than a stream lasts, so that only the first of them waits for a survey.</summary>
    private static readonly TimeSpan ValidFor = TimeSpan.FromSeconds(90);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, Task<Survey>> _running = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, Survey> _surveys = new(StringComparer.Ordinal);
    private readonly ConcurrentDictionary<string, bool> _isPaused = new(StringComparer.Ordinal);

    /// <summary>Why the last check has paused the mirroring with that cluster; null if it has not.</summary>
    public string? ProblemOf(string clusterId) => _isPaused.GetValueOrDefault(clusterId) ? Refusal(clusterId) : null;

    /// <summary>Null if this cluster may mirror with <paramref name="peer"/>; otherwise why not.</summary>
    /// <param name="peer">The other cluster.</param>
    /// <param name="route">Its route, if one was just read. Otherwise a survey reads it.</param>
    /// <param name="ct">Gives up.</param>
    public async Task<string?> CheckAsync(MirrorPeer peer, MirrorRoute? route, CancellationToken ct)
    {
        // A node that has not joined yet names no version in its route.
        var isOlder = !Releases.ExcludesOldNodes(route?.ProgramVersion) && await IsOlderAsync(peer, route, ct);
        _isPaused[peer.ClusterId] = isOlder;
        return isOlder ? Refusal(peer.ClusterId) : null;
    }

    /// <summary>Returns if this primary may serve the request.</summary>
    /// <exception cref="ApiException">Unavailable, so the secondary retries.</exception>
    public async Task AdmitAsync(MirrorMetadataRequest request, CancellationToken ct)
    {
        if (role.Mirror?.Peer(request.ClusterId) is not { } secondary)
        {
            return;
        }

        var isOlder = await IsOlderSecondaryAsync(secondary, request.ProgramVersion, ct);
        _isPaused[secondary.ClusterId] = isOlder;
        ThrowIf(isOlder, secondary);
    }

    /// <inheritdoc cref="AdmitAsync(MirrorMetadataRequest, CancellationToken)"/>
    public async Task AdmitAsync(MirrorFetchRequest request, CancellationToken ct)
    {
        if (role.Mirror?.Peer(request.ClusterId) is { } secondary)
        {
            ThrowIf(await IsOlderSecondaryAsync(secondary, request.ProgramVersion, ct), secondary);
        }
    }

    private async Task<bool> IsOlderSecondaryAsync(MirrorPeer secondary, string? version, CancellationToken ct) =>
        version is null || (!Releases.ExcludesOldNodes(version) && await IsOlderAsync(secondary, route: null, ct));

    private void ThrowIf(bool isOlder, MirrorPeer secondary)
    {
        if (isOlder)
        {
            throw new ApiException(ApiErrorCode.Unavailable, Refusal(secondary.ClusterId));
        }
    }

    private string Refusal(string clusterId) =>
        $"Cluster {clusterId} has nodes of 0.9.0 or older, and cluster {role.ClusterId} runs {ProgramVersion.Number}, which mirrors only "
        + $"with 0.10.0 or later. Upgrade cluster {clusterId}.";

    private async Task<bool> IsOlderAsync(MirrorPeer peer, MirrorRoute? route, CancellationToken ct)
    {
        if (!_surveys.TryGetValue(peer.ClusterId, out var last) || time.GetElapsedTime(last.At) >= ValidFor
            || route?.Nodes.Except(last.Nodes).Any() == true)
        {
            return (await JoinSurveyAsync(peer, route).WaitAsync(ct)).IsOlder;
        }

        if (time.GetElapsedTime(last.At) >= RefreshAfter)
        {
            // It has no failure to report: a node that cannot be asked is part of its result.
            _ = JoinSurveyAsync(peer, route);
        }

        return last.IsOlder;
    }

    // Shared by all who wait for it, so no caller's token ends it. Each of its calls has a timeout.
    private Task<Survey> JoinSurveyAsync(MirrorPeer peer, MirrorRoute? route)
    {
        lock (_gate)
        {
            if (_running.GetValueOrDefault(peer.ClusterId) is not { IsCompleted: false })
            {
                _running[peer.ClusterId] = SurveyAsync(peer, route);
            }

            return _running[peer.ClusterId];
        }
    }

    // A link may work in one direction only. So a cluster that cannot be asked keeps its last result, and is at first served.
    private async Task<Survey> SurveyAsync(MirrorPeer peer, MirrorRoute? route)
    {
        var nodes = route?.Nodes ?? await ListNodesAsync(peer);
        var results = (await Task.WhenAll(nodes.Select(node => IsOlderNodeAsync(peer, node)))).OfType<bool>().ToList();
        var isOlder = results.Count > 0 ? results.Contains(true) : _surveys.GetValueOrDefault(peer.ClusterId)?.IsOlder == true;
        var survey = new Survey(isOlder, nodes, time.GetTimestamp());
        _surveys[peer.ClusterId] = survey;
        return survey;
    }

    private async Task<IReadOnlyList<Uri>> ListNodesAsync(MirrorPeer peer)
    {
        try
        {
            return (await peers.RouteAsync(peer, look: false, CancellationToken.None)).Nodes;
        }
        catch (PeerException)
        {
            return [];
        }
    }

    /// <returns>Null if the node does not say.</returns>
    private async Task<bool?> IsOlderNodeAsync(MirrorPeer peer, Uri node)
    {
        try
        {
            await peers.CallAsync(peer, node, ProbeOfVersion10, PeerClusters.ShortTimeout, CancellationToken.None);
            return null;
        }
        catch (PeerException e)
        {
            return e.IsNotFound || e.IsWrongMethod ? e.IsNotFound : null;
        }
    }

    private sealed record Survey(bool IsOlder, IReadOnlyList<Uri> Nodes, long At);
}
