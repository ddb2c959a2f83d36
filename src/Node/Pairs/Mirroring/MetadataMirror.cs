using Baton.Core.Coordination.Transactions;
using Baton.Core.Http.Routes;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Protection;
using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion;
using Baton.Core.Runtime;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;
using Baton.Core.Runtime.Time;
using Baton.Edge.Jobs;
using Baton.Node.Cluster;
using Baton.Node.Coordination;
using Baton.Node.Metadata.Store;
using Baton.Node.Pairs.Protection;
using Baton.Node.Runtime.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Node.Pairs.Mirroring;

/// <summary>
/// Runs on the metadata leader, and makes the <see cref="MirrorState"/> follow the role. On a secondary it copies the primary's metadata.
/// On any other cluster it begins the epoch. It keeps nothing that the next leader needs: that one begins with the complete metadata.
/// </summary>
internal sealed class MetadataMirror(
    Coordinators coordinators,
    MetadataCopy copy,
    MirrorRole role,
    PeerClusters peers,
    PeerVersions versions,
    SecondaryPresence presence,
    SourceGuard guard,
    MirrorSurveyor surveyor,
    SyncKeeper syncKeeper,
    RoleLeases leases,
    IOptions<MirrorSettings> settings,
    TimeProvider time,
    IdSource ids,
    ILogger<MetadataMirror> log) : IJobSource
{
    private static readonly ExponentialBackoff Backoff = new(FirstMs: 50, MaxMs: 500);

    private const int WaitMs = 1_000;

    /// <summary>Longer than the wait, and short enough to leave a primary's node that has frozen.</summary>
    private static readonly TimeSpan ChangesTimeout = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan SweepEvery = TimeSpan.FromMinutes(1);

    public IEnumerable<Job> Jobs() =>
    [
        coordinators.JobOfTerm(
            "metadata-mirroring", "Fix the cause, or try another metadata leader with `baton move __metadata`.", RunAsync) with
        {
            Interval = SweepEvery,
            Signals = () => [role.Changed],
            Backoff = Backoff,
        },
    ];

    private async Task RunAsync(Coordinator coordinator, JobRun run)
    {
        var changed = role.Changed;
        if (role.Standing is not { Role: { Topics: not null, Basis.IsRedacted: false } mirror } standing)
        {
            return;
        }

        try
        {
            await DropOldAsync(coordinator);
            if (mirror is not PairRole.Secondary)
            {
                await LeadAsync(coordinator, standing);
                run.NextAfter = await syncKeeper.StepAsync(coordinator, mirror, run.Token);
            }
            else
            {
                await FollowAsync(coordinator, standing, changed, run);
            }
        }
        catch (Exception e) when (!run.Token.IsCancellationRequested)
        {
            coordinator.Log.Mirror.Copy.Failed(
                e is PeerException or ApiException ? e.Message : "an unexpected error; the node's log has the details");
            if (e is not PeerException)
            {
                throw;
            }

            // The mirror's status reports a primary that is away.
            run.BackOff(e.Message);
        }
    }

    private async Task LeadAsync(Coordinator coordinator, ReplicateStanding standing)
    {
        // Only in a switchover has the former primary stopped by itself.
        if (standing.Role!.Basis is { Origin: not RoleOrigin.Switchover } basis
            && copy.State.Mirror is { IsCopy: true } former && former.Version < basis.PrimarySince)
        {
            await leases.OutlastAsync(coordinator.Log.Log.OpenedAt);
        }

        var head = await coordinator.Store.ReadQueuedAsync();
        var state = head.Mirror;
        if (standing.Role.StateToLead(state, role.ClusterId, ids.NewGuid()) is { } next && next != state)
        {
            if (next.Epoch > state?.Epoch)
            {
                coordinator.ClassicGroups.Promoting();
            }

            next = next with { Added = standing.Role.Secondaries.Count > 0 ? AddedTopics.Under(next, head) : null };
            var cutAt = coordinator.Log.Mirror.Copy.CompleteAt;
            var commands = EpochChange.Commands(head, next, role.ClusterId, standing.Role.Basis.Origin, cutAt);
            await coordinator.Mirrored.WriteAsync(commands, standing.Version);
            await coordinator.Store.CopyDefinitionsAsync();
            log.LogInformation("This cluster writes the mirrored topics ({Topics}) in epoch {Epoch}", next.Topics, next.Epoch);
            var rewound = GroupPositions.OfPromotion(head).Intersect(commands.OfType<CommitOffset>())
                .Select(c => head.Groups[c.GroupId]);
            if (rewound.Select(g => g.Name ?? g.GroupId).Distinct(StringComparer.Ordinal).ToList() is [_, ..] groups)
            {
                log.LogInformation("Groups whose first commit is lost return to the log's start: {Groups}", InWords.Few(groups));
            }
        }
    }

    /// <summary>Copies until the configuration changes or the leadership ends.</summary>
    private async Task FollowAsync(Coordinator coordinator, ReplicateStanding standing, Task changed, JobRun run)
    {
        coordinator.ClassicGroups.EndAll();
        coordinator.Log.Mirror.Secondaries.Forget();
        var own = await coordinator.Store.ReadQueuedAsync();
        if (role.StateAsSecondary(own) is { } disowned && disowned != own.Mirror)
        {
            await coordinator.Mirrored.WriteAsync([new SetMirrorState(disowned)], standing.Version);
            log.LogInformation("The primary accepts writes that this secondary does not get, in epoch {Epoch}", disowned.HighestEpoch);
        }

        using var following = CancellationTokenSource.CreateLinkedTokenSource(run.Token);
        var copying = CopyAsync(coordinator, standing, run.Progress, following.Token);
        await Task.WhenAny(copying, changed);
        var hasFailed = copying.IsCompleted;
        await following.CancelAsync();

        // A copy that is interrupted has been overtaken by a newer configuration or leader, and the caller goes on with that.
        await copying.ConfigureAwait(hasFailed ? ConfigureAwaitOptions.None : ConfigureAwaitOptions.SuppressThrowing);
    }

    private async Task CopyAsync(Coordinator coordinator, ReplicateStanding standing, Action succeeded, CancellationToken ct)
    {
        var secondary = (PairRole.Secondary)standing.Role!;
        var primary = secondary.Source;
        var route = await peers.RouteAsync(primary, look: true, ct);
        await versions.RequireForMetadataAsync(primary, route, ct);
        var leader = route.NodeAt(route.MetadataLeader)
            ?? throw new PeerException($"the metadata of cluster {primary.ClusterId} has no leader");
        var request = new MirrorMetadataRequest(role.ClusterId, secondary.Topics!, 0, WaitMs)
        {
            ProgramVersion = ProgramVersion.Number,
            WitnessUri = secondary.Witness?.Uri,
            HighestEpoch = copy.State.Mirror?.HighestEpoch ?? 0,
        };
        var retired = copy.State.Retired;
        IReadOnlyList<string> deferred = [];
        IReadOnlyList<AuthorNote> deferredAuthors = [];
        while (true)
        {
            var own = copy.State;
            var incomplete = own.IncompleteTopics();
            var askedAt = time.GetUtcNow();
            var cutAge = askedAt - own.Cut?.CurrentAt(coordinator.Log.Mirror.Copy.CompleteAt);
            request = request with
            {
                // Only the complete metadata has a topic that was retired meanwhile.
                SinceLsn = ReferenceEquals(retired, own.Retired) ? request.SinceLsn : 0,
                HasNoGateway = presence.HasNoGateway,
                Cut = own.Cut,
                CutAgeMs = (long?)cutAge?.TotalMilliseconds,
                IncompleteTopics = incomplete,
                SinceTxnId = incomplete is null ? null : TransactionRecovery.SinceTxnId(own),
            };
            retired = own.Retired;
            var timeout = request.SinceLsn == 0 || request.CutLsn == 0 ? PeerClusters.LongTimeout : ChangesTimeout;
            var news = await peers.CallMetadataLeaderAsync(primary, leader, MirrorRoutes.MirrorMetadata.Sending(request), timeout, ct);
            await guard.CheckAsync(coordinator.Log.Mirror.Copy, secondary, news.State, ct);
            news = news with
            {
                DeletedTopics = [.. deferred, .. news.DeletedTopics],
                Authors = [.. deferredAuthors.Union(news.Authors ?? [])],
            };
            deferred = news.IsEmpty ? [] : await ApplyAsync(coordinator, news, standing, (askedAt, retired.Count), ct);
            deferredAuthors = [.. deferred.Join(news.Authors, AuthorNote.OfTopic, n => n.Resource, (_, n) => n, StringComparer.Ordinal)];

            // The cut that the primary is preparing may be older than a restored topic. A complete sync begins another.
            var startsOver = !news.IsComplete && news.Topics.Any(t => t.RestoredFrom is not null && IsNew(t.Name, own));
            var cutLsn = news.IsComplete || copy.State.Cut is null ? 0 : news.Cut?.Changes.Lsn ?? request.CutLsn;
            request = request with { SinceLsn = startsOver ? 0 : news.Lsn, CutLsn = cutLsn };
            NoteProgress(coordinator.Log.Mirror.Copy, primary.ClusterId, startsOver ? news with { Cut = null } : news, askedAt);
            succeeded();
            await DropOldAsync(coordinator);
        }
    }

    private void NoteProgress(CopyProgress progress, string primary, PortableMetadata news, DateTimeOffset askedAt)
    {
        var at = askedAt.AddMilliseconds(news.Cut?.TakenAfterMs ?? 0);
        if (news.Cut is not null && copy.State.Cut is not null)
        {
            progress.NoteCut(primary, news.Cut.Changes.Lsn);
        }

        if (news.Cut?.IncompleteTopics is not null && copy.State.Cut is not null)
        {
            progress.HeardPartialCut(primary, at);
            return;
        }

        var isWaiting = news.Cut is null || copy.State.Cut?.Scope is not null;
        progress.Heard(primary, at, behind: isWaiting ? 1 : 0);
    }

    private bool IsNew(string topic, MetadataState before) => copy.State.Topics.GetValueOrDefault(topic)?.TopicId > before.LastLsn;

    // A primary that has handed over has every record of its own last state, and its successor has begun with that state.
    private static MirrorCut? CutOf(MetadataState own, PairRole.Secondary secondary, long lastTimeTick) =>
        secondary.Basis.Origin is RoleOrigin.Switchover && own.Mirror is { IsCopy: false, Sync: not null } && own.IsRecovered()
            ? new MirrorCut(TimeTicks.ToInstant(lastTimeTick), IsSynchronous: false, secondary.Peers.Count == 1)
            : own.Cut;

    /// <returns><see cref="MetadataSync.Deferred"/>.</returns>
    private async Task<IReadOnlyList<string>> ApplyAsync(
        Coordinator coordinator,
        PortableMetadata news,
        ReplicateStanding standing,
        (DateTimeOffset At, int Retired) asked,
        CancellationToken ct)
    {
        var secondary = (PairRole.Secondary)standing.Role!;
        var (own, primary, version) = (await coordinator.Store.ReadQueuedAsync(), secondary.Source.ClusterId, standing.Version);
        if (own.Retired.Count != asked.Retired)
        {
            news = news with { Cut = null };
        }

        if (own.Mirror?.Version > version)
        {
            throw MirrorAccess.Changing.ToException();
        }

        if (own.Mirror is not { IsCopy: true })
        {
            await coordinator.Finisher.FinishUnmirroredAsync(own, ct);
        }

        var sync = new MetadataSync(own, news, role.ClusterId)
        {
            AskedAt = asked.At,
            IsOnlySecondary = secondary.Peers.Count == 1,
            CutToKeep = CutOf(own, secondary, coordinator.Log.Log.Machine.LastTimeTick),
        };
        var commands = sync.Commands(primary, version, await EmptyAsync([.. sync.Namesakes], version, ct));
        await coordinator.Mirrored.CopyAsync(own, commands, version, primary, news.Authors ?? [], ct);
        foreach (var retired in commands.OfType<RetireTopic>())
        {
            log.LogWarning(
                "Retired topic {Topic}, which differs from cluster {Primary}. `baton salvage` lists it", retired.Name, primary);
        }

        return sync.Deferred;
    }

    // Their leaders are asked, not the storage: a leader that has not heard the configuration yet could still append.
    private async Task<HashSet<string>> EmptyAsync(List<TopicState> topics, long version, CancellationToken ct)
    {
        var partitions = topics.Count == 0 ? [] : (await surveyor.OfClusterAsync(version, withPartitions: true, ct)).Partitions ?? [];
        var empty = partitions.Where(p => p.NextOffset == 0).ToLookup(p => p.Topic, StringComparer.Ordinal);
        return [with(StringComparer.Ordinal), .. topics.Where(t => empty[t.KafkaName].Count() == t.PartitionCount).Select(t => t.Name)];
    }

    private async Task DropOldAsync(Coordinator coordinator)
    {
        var oldest = time.GetUtcNow() - TimeSpan.FromMilliseconds(settings.Value.RetainRetiredMs);
        var expired = copy.State.Retired.Values.Where(t => t.RetiredAt < oldest);
        foreach (var batch in MetadataBatches.Of(expired.Select(t => new DropRetiredTopic(t.TopicId))))
        {
            await coordinator.Store.WriteAsync(MetadataWrite.Of(batch) with { Level = WriteLevel.Durable }, CancellationToken.None);
        }
    }
}
