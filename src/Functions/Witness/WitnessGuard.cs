using Baton.Core.Api;
using Baton.Core.Mirror;
using Baton.Core.Replication;
using Baton.Core.Witness;
using Baton.Functions.Mirror;
using Baton.Functions.ReplicateConfiguration;
using Baton.Functions.Settings;
using Baton.Functions.Tables;
using Configuration = Baton.Core.Replication.ReplicateConfiguration;

namespace Baton.Functions.Witness;

/// <summary>Takes operators' changes and promotions through the witness. <see cref="WitnessRules"/> has the crash table.</summary>
internal sealed class WitnessGuard(
    WitnessStore store,
    ReplicateConfigurationStore configurations,
    MirrorNodes mirror,
    ClusterOptions cluster,
    ConditionalWrite conditional,
    ILogger<WitnessGuard> logger)
{
    private const string Flag = "`--ignore-witness` (\"ignoreWitness\": true)";

    /// <summary>Whether <paramref name="wanted"/> cannot be stored yet, because the secondary may be listed.</summary>
    public static bool MustRelease(StoredConfiguration stored, Configuration wanted) =>
        stored is { Superseded: null, Mirror.Witness.MayBeListed: true } && WitnessRules.NeedsRelease(stored.Meta.Configuration, wanted);

    /// <summary>Null if the witness would let a valid update start. Writes nothing.</summary>
    public Task<ApiError?> CheckAsync(UpdateReplicateConfigurationRequest update, CancellationToken ct) => RunAsync(
        async stored =>
        {
            var wanted = update.Configuration!;
            if (IsTakingBack(stored, wanted))
            {
                CheckTakingBack(stored, wanted, update.IgnoreWitness);
            }
            else if (update.ForceUpdate)
            {
                await (stored.Mirror?.Witness is null || update.IgnoreWitness ? Task.CompletedTask : ReadClaimAsync(stored, ct));
            }
            else if (stored is { Superseded: null, Mirror: not { Source: not null } })
            {
                await CheckNewAsync(stored, wanted, ct);
                await (update.IgnoreWitness ? Task.CompletedTask : CheckRemovalAsync(stored, wanted, ct));
                if (!update.IgnoreWitness && (MustRelease(stored, wanted) || SuccessorOf(stored, wanted) is not null))
                {
                    await WithOverrideAsync(() => store.ReadAsync(stored, ct));
                }
            }
        },
        ct);

    /// <summary>
    /// Whether a force update may take this primary of a pair for replaced. With the override that includes one that has not read the
    /// witness yet, or cannot: its listed secondary may have promoted itself.
    /// </summary>
    public async Task<bool> IsReplacedAsync(StoredConfiguration stored, bool ignoresWitness, CancellationToken ct)
    {
        // Further secondaries would go on following it, or its successor.
        if (stored.ReplacedBy is not null)
        {
            return stored.Mirror!.Peers.Count <= 1;
        }

        if (!ignoresWitness || stored.Mirror is not { Source: null, Witness: { } witness, Peers.Count: 1 })
        {
            return false;
        }

        var isReplaced = witness.MayBeListed;
        var failure = await RunAsync(
            async row =>
            {
                isReplaced = row.Mirror is { Source: null, Witness: not null }
                    && WitnessRules.OwnedBy((await store.ReadAsync(row, ct)).Record, cluster.Id, row.Meta.Version) is null;
            },
            ct);
        if (failure is not null)
        {
            logger.LogWarning("Failed to read whether this primary was replaced; the override assumes so: {Reason}", failure.Detail);
        }

        return isReplaced;
    }

    /// <summary>Writes what a primary owes the witness before it broadcasts <paramref name="wanted"/>. Null if it may.</summary>
    public async Task<ApiError?> PrepareAsync(AlterInput input, Configuration wanted, CancellationToken ct) =>
        await RunAsync(stored => TakeBackAsync(stored, wanted, input.IgnoreWitness, ct), ct)
        ?? await RunAsync(stored => CreateAsync(stored, wanted, ct), ct)
        ?? await ReleaseAsync(input.OperationId, wanted, input.IgnoreWitness, ct)
        ?? await RunAsync(stored => HandOverAsync(stored, input.OperationId, wanted, ct), ct);

    /// <summary>Unlists the secondary if <paramref name="wanted"/> requires that, and keeps it so while the operation runs.</summary>
    public Task<ApiError?> ReleaseAsync(string operationId, Configuration wanted, bool ignoresWitness, CancellationToken ct) => RunAsync(
        async stored =>
        {
            if (stored is not { ReplacedBy: null, Mirror: { Source: null, Witness: { } witness, Peers: [var peer] } standing })
            {
                return;
            }

            var keepsSecondary = CdcTaskRules.HasEdge(wanted, cluster.Id, peer.ClusterId);
            if (!WitnessRules.NeedsRelease(stored.Meta.Configuration, wanted) || (witness.HeldBy == operationId && !witness.MayBeListed))
            {
                return;
            }

            var keepsWitness = witness.Uri == wanted.Witness?.Uri;
            if (!keepsWitness && !ignoresWitness && witness.Phase == WitnessPhase.Alone && keepsSecondary)
            {
                throw WentOnAlone(peer.ClusterId);
            }

            if (witness.MayBeListed)
            {
                await UnlistAsync(stored, ignoresWitness, ct);
                standing = standing.InPhase(WitnessPhase.Unlisted);
            }

            // The secondary may drop the witness before this cluster does, and can then be promoted without a claim.
            var held = standing.Witness! with { HeldBy = operationId, IsShared = witness.IsShared && keepsWitness };
            await configurations.RaiseAsync(stored.ChangeId, stored, stored with { Mirror = standing with { Witness = held } }, ct);
        },
        ct);

    /// <summary>Wins the witness for this cluster. Null if it may be promoted; with the override, always.</summary>
    public async Task<ApiError?> ClaimAsync(bool ignoresWitness, CancellationToken ct)
    {
        var refusal = await RunAsync(
            async stored =>
            {
                if (stored.Mirror is not { Witness: not null } standing || (standing.Source is null && !ignoresWitness))
                {
                    throw ApiError.Conflict("The configuration changed as the promotion began: see `baton status`.").ToException();
                }

                if (standing.Source is null && stored.ReplacedBy is null)
                {
                    // Once the witness names it again, a primary that has not noted its loss would go on alone in its old epoch.
                    var diverged = stored with { Mirror = standing.InPhase(WitnessPhase.Diverged) };
                    await configurations.RaiseAsync(stored.ChangeId, stored, diverged, ct);
                    stored = await configurations.ReadAsync(ct);
                }

                var snapshot = ignoresWitness ? await store.ReadAsync(stored, ct) : await ReadClaimAsync(stored, ct);
                var claimed = ignoresWitness
                    ? snapshot.Record.TakenBy(cluster.Id, snapshot.Version)
                    : snapshot.Record.ClaimedBy(cluster.Id, standing.Source!, snapshot.Version)!;
                await snapshot.WriteAsync(claimed, ct);
            },
            ct);
        if (ignoresWitness && refusal is not null)
        {
            logger.LogWarning("Promoting without the witness, as the operator asked: {Reason}", refusal.Detail);
        }

        return ignoresWitness ? null : refusal;
    }

    /// <summary>Copies a primary's pause to the witness. Null if that is done, or not needed.</summary>
    public Task<ApiError?> CopyPauseAsync(CancellationToken ct) => RunAsync(
        async stored =>
        {
            if (stored.Mirror is { Source: null, Witness.HasLost: false }
                && await store.ReadAsync(stored, ct) is var snapshot
                && WitnessRules.OwnedBy(snapshot.Record, cluster.Id, snapshot.Version) is { } owned)
            {
                await snapshot.WriteAsync(owned with { PausedUntil = (await store.ReadPauseAsync(ct)).PausedUntil }, ct);
            }
        },
        ct);

    private static ApiException Replaced(string primary) => ApiError.Conflict(
        $"Cluster {primary} was promoted in place of this one: send the request there. If {primary} is lost too, "
        + $"`baton promote --ignore-witness` makes this cluster the primary, without what {primary} has acknowledged.").ToException();

    private static ApiException WentOnAlone(string secondary) => ApiError.Conflict(
        $"This cluster has gone on without {secondary}, which may know that only from the witness. Wait until it is back, or "
        + $"`baton detach` it. After {Flag}, promote it only with `--rpo-was-off`.").ToException();

    private static async Task<WitnessSnapshot> WithOverrideAsync(Func<Task<WitnessSnapshot>> read)
    {
        try
        {
            return await read();
        }
        catch (ApiException e)
        {
            throw new ApiException(
                e.Error.Code, $"{e.Message} If it is gone, and the other cluster cannot go on by itself, {Flag} skips it.");
        }
    }

    private async Task<ApiError?> RunAsync(Func<StoredConfiguration, Task> round, CancellationToken cancellationToken)
    {
        try
        {
            return await conditional.RunAsync<ApiError?>(
                "the witness",
                async ct =>
                {
                    await round(await configurations.ReadAsync(ct));
                    return null;
                },
                cancellationToken);
        }
        catch (ApiException e)
        {
            return e.Error;
        }
    }

    /// <summary>Whether a replaced primary with a witness is asked for anything but to become a secondary.</summary>
    private bool IsTakingBack(StoredConfiguration stored, Configuration wanted) =>
        stored is { ReplacedBy: not null, Mirror.Witness: not null } && ReplicateRoles.SourceOf(wanted, cluster.Id) is null;

    // A configuration that keeps the successor as the secondary would end the witness or RPO 0, and with them what stops this cluster.
    private void CheckTakingBack(StoredConfiguration stored, Configuration wanted, bool ignoresWitness)
    {
        var successor = stored.ReplacedBy!.ClusterId;
        if (!ignoresWitness || CdcTaskRules.HasEdge(wanted, cluster.Id, successor))
        {
            throw Replaced(successor);
        }
    }

    private async Task TakeBackAsync(StoredConfiguration stored, Configuration wanted, bool ignoresWitness, CancellationToken ct)
    {
        if (IsTakingBack(stored, wanted))
        {
            CheckTakingBack(stored, wanted, ignoresWitness);
            await ClaimAsync(ignoresWitness, ct);
        }
    }

    private string? SuccessorOf(StoredConfiguration stored, Configuration wanted) =>
        stored.Mirror?.Witness is { } witness && witness.Uri == wanted.Witness?.Uri
            ? MirrorConfiguration.SuccessorIn(stored.Meta.Configuration, wanted, cluster.Id)
            : null;

    private async Task<WitnessSnapshot> ReadClaimAsync(StoredConfiguration stored, CancellationToken ct)
    {
        var (snapshot, primary) = (await WithOverrideAsync(() => store.ReadAsync(stored, ct)), stored.Mirror!.Source!);
        return snapshot.Record.ClaimedBy(cluster.Id, primary, snapshot.Version) is not null ? snapshot : throw ApiError.Conflict(
            $"The witness does not list {cluster.Id} as in sync, so {primary} may have acknowledged writes alone, and may still do so. "
            + $"If {primary} is gone for good, {Flag} promotes {cluster.Id} at its consistent cut and loses those writes.").ToException();
    }

    // A connected secondary with a cut also proves that this cluster is the real primary, and that all nodes know the witness.
    private async Task CheckNewAsync(StoredConfiguration stored, Configuration wanted, CancellationToken ct)
    {
        var present = stored.Mirror?.Witness;
        if (WitnessStanding.Of(wanted) is not { } witness || (present?.Uri, present?.Token) == (witness.Uri, witness.Token))
        {
            return;
        }

        var isNew = present?.Uri != witness.Uri;
        if (isNew && ReplicateRoles.SourceOf(wanted, cluster.Id) is not null)
        {
            // A cluster that is being attached takes the witness of its primary.
            if (stored.Mirror is { Peers.Count: > 0 })
            {
                throw ApiError.InvalidArgument("A switchover cannot set a witness: send two separate updates.").ToException();
            }

            return;
        }

        if (isNew && await mirror.WaitAsync(IsReady, withPartitions: false, TimeSpan.FromSeconds(5), ct) is var status && !IsReady(status))
        {
            throw ApiError.Conflict(
                "A witness needs a secondary that is connected under RPO 0, and version 0.4.0 on every node: run `baton attach` and "
                + $"`baton rpo 0` first. {status.Problems.ElementAtOrDefault(0)}".TrimEnd()).ToException();
        }

        var snapshot = await store.ReadAsync(stored, witness, mayBeMissing: isNew, ct);
        await (snapshot.ETag == default ? Task.CompletedTask : snapshot.Blob.CheckWriteAsync(snapshot.Record, ct));

        static bool IsReady(MirrorStatus s) => s is { Sync: SyncPhase.On, Links: [{ IsConnected: true, CutAgeMs: not null }] };
    }

    // Only the witness keeps a secondary that has missed writes, and does not know it yet, from being promoted as lossless.
    private async Task CheckRemovalAsync(StoredConfiguration stored, Configuration wanted, CancellationToken ct)
    {
        if (stored.Mirror is { Witness: { MayBeListed: false } witness, Peers: [{ ClusterId: var secondary }] }
            && witness.Uri != wanted.Witness?.Uri && CdcTaskRules.HasEdge(wanted, cluster.Id, secondary)
            && (witness.Phase == WitnessPhase.Alone || (await mirror.StatusAsync(withPartitions: false, ct)).Sync == SyncPhase.Unlisted))
        {
            throw WentOnAlone(secondary);
        }
    }

    private async Task CreateAsync(StoredConfiguration stored, Configuration wanted, CancellationToken ct)
    {
        if (WitnessStanding.Of(wanted) is { } witness && witness.Uri != stored.Mirror?.Witness?.Uri
            && ReplicateRoles.SourceOf(wanted, cluster.Id) is null && stored is { Superseded: null, Mirror.Source: null })
        {
            var snapshot = await store.ReadAsync(stored, witness, mayBeMissing: true, ct);
            await snapshot.WriteAsync(snapshot.Record.TakenBy(cluster.Id, snapshot.Version), ct);
        }
    }

    private async Task UnlistAsync(StoredConfiguration stored, bool ignoresWitness, CancellationToken ct)
    {
        WitnessSnapshot? snapshot = null;
        try
        {
            snapshot = await WithOverrideAsync(() => store.ReadAsync(stored, ct));
            await (snapshot.Record.Primary != cluster.Id
                ? throw Replaced(snapshot.Record.Primary)
                : snapshot.WriteAsync(snapshot.Record.Unlisted(snapshot.Version), ct));
        }
        catch (ApiException e) when (ignoresWitness && (snapshot is null || snapshot.Record.Primary == cluster.Id))
        {
            logger.LogWarning("Going on without the witness, as the operator asked: {Reason}", e.Message);
        }
    }

    private async Task HandOverAsync(StoredConfiguration stored, string operationId, Configuration wanted, CancellationToken ct)
    {
        if (stored.Superseded is null && stored.Mirror?.HandoverId == operationId && SuccessorOf(stored, wanted) is { } successor)
        {
            var snapshot = await WithOverrideAsync(() => store.ReadAsync(stored, ct));
            var owned = WitnessRules.OwnedBy(snapshot.Record, cluster.Id, snapshot.Version) ?? throw Replaced(snapshot.Record.Primary);
            await snapshot.WriteAsync(owned.HandedOver(successor, snapshot.Version), ct);
        }
    }
}
