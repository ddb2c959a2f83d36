using Baton.Core.Log.Retention;
using Baton.Core.Metadata;
using Baton.Core.Monitoring.Audit;
using Baton.Core.Restore;
using Baton.Core.Runtime.Errors;
using Baton.Node.Cluster;
using Baton.Node.Metadata.Store;
using Baton.Node.Runtime.Settings;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Store;
using Microsoft.Extensions.Options;

namespace Baton.Node.Metadata.Topics;

/// <summary>
/// Erases <see cref="TopicRemnants"/>, on the metadata leader of each cluster.
/// <code>
/// step                                    a crash behind it leaves
/// 1 an unfinished copy is deleted         a deleted topic
/// 2 the logs are condemned                a topic that is restorable until the control plane's hourly sweep erases its logs
/// 3 the metadata forgets the topic        condemned logs, which that sweep or the next erasure of any topic finds
/// 4 the condemned logs are discarded      as that sweep does
/// </code>
/// A restore and step 3 are both metadata writes, so one of them wins. A restore that wins takes the marks of step 2 away.
/// </summary>
internal sealed class RemnantEraser(
    MetadataStore store,
    CommandWriter commands,
    DeletedChannels deletedChannels,
    WalStore logs,
    ICluster cluster,
    AuditTrail audit,
    IOptions<ClusterSettings> settings)
{
    /// <summary>The last flush of a partition that has just closed can win the manifest's conditional write.</summary>
    private const int DiscardAttempts = 3;

    /// <summary>Serves <c>baton topics erase</c>.</summary>
    /// <exception cref="ApiException">NotLeader; Unavailable: retry.</exception>
    public async Task<RemnantReport> ServeAsync(EraseRemnantsRequest request, Author author, CancellationToken ct)
    {
        try
        {
            var state = await store.ReadConfirmedAsync(Confirmation.Leader, ct);
            var chosen = Describe(state, request).FindAll(r => r.KeptFor is null && request.TopicIds?.Contains(r.TopicId) == true);
            var names = (IsMeant(state, request) ? TopicRemnants.LogNames(request.Topic) : [])
                .Concat(chosen.Select(r => KafkaNames.TopicOf(r.Name)))
                .ToHashSet(StringComparer.Ordinal);
            IReadOnlyList<string> condemned = [];
            if (request.TopicIds is not null)
            {
                await DeleteCopiesAsync(chosen.Where(r => r.DeletedAt is null), ct);
                await deletedChannels.RemovePredecessorsAsync(store.Term, names, ct);
                await logs.CondemnAsync(await OrphansAsync(names, ct), WantedAsync, ct);
                condemned = await EraseAsync(chosen, author, ct);
            }

            var leftLogs = (await OrphansAsync(names, ct)).Union(condemned, StringComparer.Ordinal).Count();
            state = store.Cached;
            var left = Describe(state, request);
            var wasDeleted = state.Deleted.ContainsKey(KafkaNames.TopicOf(request.Topic));
            return new RemnantReport(chosen.FindAll(r => !left.Exists(l => l.TopicId == r.TopicId)), left, leftLogs, wasDeleted);
        }
        catch (Exception e) when (e is WalFaultedException or ControlPlaneException)
        {
            throw new ApiException(ApiErrorCode.Unavailable, $"The remnants of topic {request.Topic} are not erased yet: {e.Message}")
            {
                RetryAfterSeconds = 1,
            };
        }
    }

    /// <summary>Step 1. A secondary leaves a mirrored copy to its primary.</summary>
    private async Task DeleteCopiesAsync(IEnumerable<TopicRemnant> copies, CancellationToken ct)
    {
        foreach (var copy in copies)
        {
            var deletion = new DeleteTopic(KafkaNames.TopicOf(copy.Name), copy.TopicId);
            if (store.CheckRole() is null || !store.IsMirrored([deletion]))
            {
                await commands.WriteAsync([deletion], producer: null, author: null, ct);
            }
        }
    }

    /// <summary>Steps 2 to 4, for those remnants whose channels have left the cluster. Returns the condemned logs that stay.</summary>
    public async Task<IReadOnlyList<string>> EraseAsync(IEnumerable<TopicRemnant> remnants, Author author, CancellationToken ct)
    {
        var (state, open) = (store.Cached, await WantedAsync(ct));
        foreach (var remnant in remnants)
        {
            if (state.Restorable.Find(remnant.TopicId) is not { } topic || topic.Channels().Any(open.Contains))
            {
                continue;
            }

            await logs.CondemnAsync([.. topic.Channels()], WantedAsync, ct);
            var isForgotten = false;
            var forget = MetadataWrite.Decided(head =>
            {
                isForgotten = head.Restorable.Find(topic.TopicId) is not null && TopicRemnants.KeptFor(head, topic) is null;
                return isForgotten ? [new ForgetDeletedTopic(topic.TopicId)] : [];
            });
            await store.WriteAsync(forget with { Level = WriteLevel.Durable }, ct);
            if (isForgotten)
            {
                audit.Record([new MetadataChange("Erased", "topic", remnant.Describe())], author);

                // A restore that has lost may have taken the marks away.
                await logs.CondemnAsync([.. topic.Channels()], WantedAsync, ct);
            }
            else if (store.Cached.Restorable.Find(topic.TopicId) is not null)
            {
                await logs.ReclaimAsync(topic.Channels(), ct);
            }
        }

        IReadOnlyList<string> left = [.. TopicRemnants.Orphans(store.Cached, await logs.ListAsync(ct))];
        for (var attempt = 0; attempt < DiscardAttempts && left.Count > 0; attempt++)
        {
            left = await logs.DiscardCondemnedAsync(left, WantedAsync, ct);
        }

        return left;
    }

    private static bool IsMeant(MetadataState state, EraseRemnantsRequest request) =>
        !request.OnlyMirrored || state.Mirror?.Topics.Matches(request.Topic) == true;

    private List<TopicRemnant> Describe(MetadataState state, EraseRemnantsRequest request)
    {
        var deleted = TopicRemnants.Deleted(state, request.Topic)
            .Select(t => new TopicRemnant(t.KafkaName(), t.TopicId, t.DeletedAt, TopicRemnants.KeptFor(state, t) ?? IfUnrelated(t.Origin)));
        var copies = TopicRemnants.Copies(state).Where(c => c.Run.Topic == request.Topic).Select(c => c.Topic)
            .Select(t => new TopicRemnant(t.KafkaName, t.TopicId, null, IfUnrelated(t.OriginIn(settings.Value.Id))));
        return [.. deleted, .. copies];

        string? IfUnrelated(TopicOrigin origin) => IsMeant(state, request) || origin.ClusterId != settings.Value.Id
            ? null
            : "this cluster's own use, since the pair does not mirror that name";
    }

    /// <summary>The stored logs with these topic names that no topic can get back.</summary>
    private async Task<List<string>> OrphansAsync(HashSet<string> names, CancellationToken ct)
    {
        var named = (await logs.ListAsync(ct)).Where(c => PartitionChannels.OwnerOf(c) is var (name, _, _) && names.Contains(name));
        var standalone = (await cluster.StateAsync(ct)).Channels.Where(c => c.Value.TopicId is null).Select(c => c.Key);
        return [.. TopicRemnants.Orphans(store.Cached, named.Except(standalone, StringComparer.Ordinal))];
    }

    private async Task<IReadOnlySet<string>> WantedAsync(CancellationToken ct)
    {
        // First, because the metadata has a restored topic before the cluster has its channels.
        var wanted = store.Cached.Unassigned.SelectMany(t => t.Unassigned.Select(t.ChannelOf)).ToHashSet(StringComparer.Ordinal);
        wanted.UnionWith((await cluster.StateAsync(ct)).Channels.Keys);
        return wanted;
    }
}
