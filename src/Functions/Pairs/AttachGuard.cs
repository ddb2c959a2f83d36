using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Roles;
using Baton.Core.Runtime.Errors;
using Baton.Functions.Cluster;
using Baton.Functions.Runtime;

namespace Baton.Functions.Pairs;

/// <summary>
/// Checks an update that attaches or detaches a mirror, on whichever of the two clusters gets it. The metadata leader makes the calls,
/// since only nodes need to reach the other cluster. A source that cannot reach its new secondary goes on: that one checks for itself.
/// </summary>
internal sealed class AttachGuard(
    ReplicateConfigurationStore configurations,
    ClusterStateStore states,
    NodeClient nodes,
    ClusterOptions cluster,
    ConditionalWrite conditional)
{
    /// <summary>Null if the update, which is valid and not forced, may start.</summary>
    public async Task<ApiError?> CheckAsync(UpdateReplicateConfigurationRequest update, StoredConfiguration stored, CancellationToken ct)
    {
        var wanted = update.Configuration!;
        if (update.ReadOnly && CheckReadOnly(update, stored) is { } unsupported)
        {
            return unsupported;
        }

        if (wanted.Topics is not { } topics)
        {
            return null;
        }

        return ReplicateAdmission.CheckConfiguration(wanted, cluster.Id, stored.Superseded)
            ?? stored.Admission(cluster.Id).ToCompare(update with { Discard = false }) switch
            {
                ({ } source, _) when update.Discard => CheckReleases(await ReadAsync(PeerOf(source), findsMessages: false, ct)),
                ({ } source, _) => await CheckSourceAsync(PeerOf(source), topics, ct),
                (_, { Count: > 0 } added) when update.Discard =>
                    CheckReleases(await Task.WhenAll(added.Select(id => ReadAsync(PeerOf(id), findsMessages: false, ct)))),
                (_, { Count: > 0 } added) => await CheckTargetsAsync([.. added.Select(PeerOf)], topics, ct),
                _ => null,
            };

        MirrorPeer PeerOf(string id) => new(id, wanted.Find(id)!.Uri!, wanted.Find(id)!.Token, null);
    }

    /// <summary>Stores the operator's consent for this cluster's nodes: see <see cref="RoleBasis.DiscardVersion"/>.</summary>
    public Task<StoredConfiguration> AllowDiscardAsync(CancellationToken cancellationToken) => conditional.RunAsync(
        "the replicate configuration",
        async ct =>
        {
            // A repeated request keeps the version, and so joins the operation of the first.
            var stored = await configurations.ReadAsync(ct);
            return stored.Role is null or (not PairRole.Secondary and { Basis.DiscardVersion: > 0 })
                ? stored
                : await configurations.ApplyAsync(stored, new PairEvent.DiscardAllowed(), ct);
        },
        cancellationToken);

    private async Task<ApiError?> CheckSourceAsync(MirrorPeer source, TopicFilter topics, CancellationToken ct)
    {
        var both = await Task.WhenAll(ReadAsync(null, findsMessages: true, ct), ReadAsync(source, findsMessages: false, ct));
        return CheckReleases(both) ?? AttachRules.Check(both[0].WithRole(await configurations.ReadStandingAsync(ct)), both[1], topics);
    }

    private async Task<ApiError?> CheckTargetsAsync(List<MirrorPeer> added, TopicFilter topics, CancellationToken ct)
    {
        var targets = await Task.WhenAll(added.Select(t => ReadAsync(t, findsMessages: true, ct)));
        var own = (await ReadAsync(null, findsMessages: false, ct)).WithRole(await configurations.ReadStandingAsync(ct));

        // The update ends a supersession.
        return CheckReleases(targets) ?? targets.Where(t => own.Problem is null || t.Role is not PairRole.Secondary)
            .Select(t => AttachRules.Check(t, own with { SupersededBy = null }, topics))
            .FirstOrDefault(e => e is not null);
    }

    private static ApiError? CheckReleases(params ClusterHistory[] histories) =>
        Array.Find(histories, h => h.IsOutdated) is { Problem: { } refusal } ? ApiError.Conflict(refusal) : null;

    private ApiError? CheckReadOnly(UpdateReplicateConfigurationRequest update, StoredConfiguration stored)
    {
        if (stored.Superseded is { By: var successor })
        {
            return ApiError.Conflict($"Cluster {successor} was promoted in place of this one, which cannot make it read-only.");
        }

        return ReplicateRoles.TargetsOf(stored.Meta.Configuration, cluster.Id).Any(id => update.Configuration!.Find(id) is null)
            ? null
            : ApiError.InvalidArgument("'readOnly' applies to secondaries, and this update detaches none.");
    }

    private async Task<ClusterHistory> ReadAsync(MirrorPeer? peer, bool findsMessages, CancellationToken ct)
    {
        var unread = new ClusterHistory(peer?.ClusterId ?? cluster.Id) { Problem = $"the metadata of cluster {cluster.Id} has no leader" };
        try
        {
            return MetadataChannel.LeaderIn((await states.ReadAsync(ct)).State) is { } leader
                ? await nodes.ClusterHistoryAsync(leader.Endpoint, new ClusterHistoryRequest(peer, findsMessages), ct)
                : unread;
        }
        catch (NodeCallException e)
        {
            return unread with { Problem = $"the call to the metadata leader of cluster {cluster.Id} failed ({e.Failure})" };
        }
    }
}
