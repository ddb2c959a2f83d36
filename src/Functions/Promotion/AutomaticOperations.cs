using Baton.Core.Cluster.Operations;
using Baton.Core.Monitoring.Hooks;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion;
using Baton.Core.Promotion.Witness;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;
using Baton.Functions.Cluster;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Pairs;
using Baton.Functions.Runtime;
using Configuration = Baton.Core.Pairs.Configuration.ReplicateConfiguration;

namespace Baton.Functions.Promotion;

/// <summary>
/// Starts the operations that an operator would start without a witness. Their ids follow from the configuration and its version, so a
/// repeated report, or the operator's own request, joins the same operation.
/// </summary>
internal sealed class AutomaticOperations(
    OperationStore operations,
    OperationStarter starter,
    ClusterStateStore states,
    CdcTaskStore tasks,
    TimelineStore timeline,
    MirrorNodes mirror,
    PromotionVeto veto,
    ForceUpdateOptions forceUpdate,
    ClusterOptions cluster,
    TimeProvider time,
    ILogger<AutomaticOperations> logger)
{
    /// <summary>The note of a promotion that holds the pair's configuration, reversed. A forced configuration forgets the pair.</summary>
    public const string PairNote = "pair";

    /// <summary>Why a secondary with this setting never promotes itself.</summary>
    public const string Disabled = "ForceUpdate:Enabled is false on the secondary";

    private const string By = "witness";

    /// <summary>Starts the forced promotion, unless a setting or the veto hook forbids it.</summary>
    public async Task PromoteAsync(DurableTaskClient client, WitnessSnapshot snapshot, PeerReport? report, CancellationToken ct)
    {
        var (meta, primary) = (snapshot.Stored.Meta, ((PairRole.Secondary)snapshot.Stored.Role!).Source.ClusterId);
        var wanted = new Configuration([meta.Configuration!.Find(cluster.Id)]);
        var id = PromotionOperationId.For(wanted, meta);
        if (await operations.ReadHeadAsync(id, ct) is { Running: true })
        {
            return;
        }

        // After a claim the primary can no longer go on, so nothing may stop the promotion.
        var refusal = snapshot.Record.IsClaimedBy(cluster.Id, primary) ? null
            : forceUpdate.Enabled ? await veto.AskAsync(new AutomaticPromotion(cluster.Id, primary, report!.Loss!), ct)
            : Disabled;
        if (refusal is not null)
        {
            await RefuseAsync(report!, refusal, ct);
            return;
        }

        CommandAuthor.Continue(new OrderNote(By, report?.Loss ?? "an earlier attempt has won the witness"));
        logger.LogWarning("Starting the automatic promotion {OperationId}: {Reason}", id, CommandAuthor.Current!.Reason);
        await WantedConfiguration.KeepAsync(operations, id, wanted, ct);
        var input = new PromotionInput(id, time.GetUtcNow(), CommandAuthor.Current);
        await starter.RequestAsync(client, id, ForcedPromotionOrchestration.Name, input, OperationStarter.UnlessSucceeded, ct);
    }

    /// <summary>Records why a lost primary is not replaced. One outage and one reason make one entry.</summary>
    public Task RefuseAsync(PeerReport report, string reason, CancellationToken ct)
    {
        var summary = $"This cluster has lost its primary, but does not promote itself: {reason}.";
        logger.LogWarning("{Summary} {Loss}", summary, report.Loss);
        return timeline.AddAsync(new TimelineEntry($"witness-refused {reason}", TimelineKinds.Witness, report.Since, summary), ct);
    }

    /// <summary>Makes a replaced primary the secondary.</summary>
    public async Task FollowAsync(DurableTaskClient client, StoredConfiguration stored, CancellationToken ct)
    {
        // A task that learns of the promotion after the change would stay superseded, and hold its channel's retention.
        if ((await tasks.ListAsync(ct)).All(row => row.Task.State != CdcTaskState.Running))
        {
            await AlterAsync(client, stored, $"{stored.Superseded!.By} was promoted", ct);
        }
    }

    /// <summary>Puts the former primary back into the configuration of the promoted cluster, as its secondary.</summary>
    public Task RestorePairAsync(DurableTaskClient client, StoredConfiguration stored, CancellationToken ct) =>
        AlterAsync(client, stored, "the former primary becomes the secondary", ct);

    /// <summary>Starts an update of <see cref="ProtectionRestorer"/>.</summary>
    public Task RestoreProtectionAsync(DurableTaskClient client, StoredConfiguration stored, Configuration wanted, CancellationToken ct) =>
        StartAsync(client, stored, wanted, new OrderNote("failback", "restores what the promotion had suspended"), ct);

    /// <summary>Why this cluster's part of the failback waits or is rejected, and what to do; null if nothing stops it.</summary>
    public async Task<string?> FailbackObstacleAsync(StoredConfiguration stored, CancellationToken ct)
    {
        if (await FailbackAsync(stored, ct) is not { } wanted)
        {
            return null;
        }

        if (await ReadIncompleteTopicsAsync(stored, ct) is not [_, ..] incomplete)
        {
            return (await CheckAsync(stored, wanted, ct))?.Detail;
        }

        var former = wanted.Edges[0]!.Target;
        return $"The automatic failback waits: the copy of {InWords.Few(incomplete)} was incomplete at the promotion, and only {former} "
            + $"has the rest. When {former} is back, save that with `baton salvage --cluster {former} --records`. "
            + $"Then run `baton attach {former} --cluster {cluster.Id}`, which gives it up.";
    }

    /// <summary>The pair's configuration with the promoted cluster as the source; null unless this cluster is to apply it.</summary>
    private async Task<Configuration?> FailbackAsync(StoredConfiguration stored, CancellationToken ct) => stored.Role switch
    {
        PairRole.Promoted { WonWitness.PromotionId: { } id } => await operations.ReadNoteAsync<Configuration>(id, PairNote, ct),
        PairRole.Replaced { Notice.By: var by, Witness.Phase: WitnessPhase.Replaced } =>
            PlannedSwitchover.Turned(stored.Meta.Configuration!, by),
        _ => null,
    };

    /// <summary>
    /// The topics that were still being added at this cluster's promotion. Only the former primary has them whole, and a failback gives
    /// that up. Null until the metadata leader has begun the epoch, and can name them.
    /// </summary>
    private async Task<IReadOnlyList<string>?> ReadIncompleteTopicsAsync(StoredConfiguration stored, CancellationToken ct)
    {
        if (stored.Role is not PairRole.Promoted { Topics: not null })
        {
            return [];
        }

        var status = await mirror.StatusAsync(withPartitions: false, ct);
        return status.Cut is { } cut ? cut.AddedTopics ?? [] : null;
    }

    private async Task<ApiError?> CheckAsync(StoredConfiguration stored, Configuration wanted, CancellationToken ct)
    {
        var state = (await states.ReadAsync(ct)).State;
        if (ReplicateConfigurationValidator.ValidateUpdate(wanted, stored.Meta, stored.Superseded, cluster.Id, state) is not { } error)
        {
            return null;
        }

        var edge = wanted.Edges[0]!;
        return error with
        {
            Detail = $"The automatic failback is rejected: {error.Detail}. Run `baton attach {edge.Target} --cluster {edge.Source}`.",
        };
    }

    private async Task AlterAsync(DurableTaskClient client, StoredConfiguration stored, string why, CancellationToken ct)
    {
        if (await FailbackAsync(stored, ct) is not { } wanted || await ReadIncompleteTopicsAsync(stored, ct) is not [])
        {
            return;
        }

        if (await CheckAsync(stored, wanted, ct) is { } error)
        {
            throw error.ToException();
        }

        await StartAsync(client, stored, wanted, new OrderNote(By, why), ct);
    }

    private async Task StartAsync(
        DurableTaskClient client, StoredConfiguration stored, Configuration wanted, OrderNote note, CancellationToken ct)
    {
        CommandAuthor.Continue(note);
        var id = AlterOperationId.For(wanted, stored.Meta);
        await WantedConfiguration.KeepAsync(operations, id, wanted, ct);
        var input = new AlterInput(id) { IfVersion = stored.Meta.Version };
        await starter.RequestAsync(client, id, AlterReplicateConfigurationOrchestration.Name, input, OperationStarter.UnlessSucceeded, ct);
    }
}
