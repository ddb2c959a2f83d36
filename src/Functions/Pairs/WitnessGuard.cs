using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Protection;
using Baton.Core.Pairs.Roles;
using Baton.Core.Pairs.Status;
using Baton.Core.Promotion;
using Baton.Core.Promotion.Witness;
using Baton.Core.Runtime.Errors;
using Baton.Functions.Cluster;
using Baton.Functions.Runtime;
using Configuration = Baton.Core.Pairs.Configuration.ReplicateConfiguration;

namespace Baton.Functions.Pairs;

/// <summary>Runs the stages of a <see cref="WitnessChange"/>: reads what they ask for, and makes their writes.</summary>
internal sealed class WitnessGuard(
    WitnessStore store,
    ReplicateConfigurationStore configurations,
    MirrorNodes mirror,
    ClusterOptions cluster,
    ConditionalWrite conditional,
    ILogger<WitnessGuard> logger)
{
    /// <summary>Null if the witness would let a valid update start. Writes nothing.</summary>
    public Task<ApiError?> CheckAsync(UpdateReplicateConfigurationRequest update, CancellationToken ct) => RunAsync(
        async stored =>
        {
            var change = new WitnessChange(cluster.Id, update.Configuration!, update.IgnoreWitness, OperationId: null);
            if (!update.ForceUpdate && stored is { Superseded: null, Role: not (PairRole.Secondary or PairRole.Replaced) })
            {
                await CheckNewAsync(stored, change.Wanted, ct);
                await CheckRemovalAsync(stored, change, ct);
            }

            foreach (var stage in update.ForceUpdate ? change.PromotionStages : change.UpdateStages)
            {
                // A witness that hangs must not delay the override twice.
                var step = update.IgnoreWitness ? stage(stored.Standing, null) : (await DecideAsync(stage, stored, ct)).Step;
                if (step is WitnessStep.Reject(var error))
                {
                    throw error.ToException();
                }
            }
        },
        ct);

    /// <summary>See <see cref="UpdateAdmission.Promotion"/>.</summary>
    public async Task<ForceUpdateDecision> AdmitPromotionAsync(
        StoredConfiguration stored,
        Configuration? wanted,
        bool takesBack,
        bool ignoresWitness,
        bool isEnabled,
        CancellationToken cancellationToken) =>
        stored.Admission(cluster.Id).Promotion(wanted, takesBack, ignoresWitness, isEnabled, reading: null)
        ?? await conditional.RunAsync(
            "the witness",
            async ct =>
            {
                var row = await configurations.ReadAsync(ct);
                var reading = row.Role?.Witness is { } witness ? (await ReadAsync(row, new WitnessStep.Read(witness), ct)).Reading : null;
                return row.Admission(cluster.Id).Promotion(wanted, takesBack, ignoresWitness, isEnabled, reading)!;
            },
            cancellationToken);

    /// <summary>Updates the witness before a primary broadcasts <paramref name="wanted"/>. Null if it may proceed.</summary>
    public async Task<ApiError?> PrepareAsync(AlterInput input, Configuration wanted, CancellationToken ct) =>
        (await RunAsync(new WitnessChange(cluster.Id, wanted, input.IgnoreWitness, input.OperationId).UpdateStages, ct)).Refusal;

    /// <summary>See <see cref="WitnessChange.Release"/>.</summary>
    public async Task<ApiError?> ReleaseAsync(string operationId, Configuration wanted, CancellationToken ct) =>
        (await RunAsync([new WitnessChange(cluster.Id, wanted, IgnoresWitness: false, operationId).Release], ct)).Refusal;

    /// <summary>Wins the witness for this cluster. The override is never refused, but may skip a witness that fails.</summary>
    public Task<(ApiError? Refusal, bool HasSkipped)> ClaimAsync(
        string operationId, Configuration wanted, bool ignoresWitness, CancellationToken ct) =>
        RunAsync(new WitnessChange(cluster.Id, wanted, ignoresWitness, operationId).PromotionStages, ct);

    /// <summary>Copies a primary's pause to the witness. Null if that is done, or not needed.</summary>
    public Task<ApiError?> CopyPauseAsync(CancellationToken ct) => RunAsync(
        async stored =>
        {
            if (stored.Role is not PairRole.Secondary and { Witness.HasLost: false }
                && await store.ReadAsync(stored, ct) is var snapshot
                && WitnessRules.OwnedBy(snapshot.Record, cluster.Id, snapshot.Version) is { } owned)
            {
                await snapshot.WriteAsync(owned with { PausedUntil = (await store.ReadPauseAsync(ct)).PausedUntil }, ct);
            }
        },
        ct);

    private async Task<(ApiError? Refusal, bool HasSkipped)> RunAsync(IReadOnlyList<WitnessStage> stages, CancellationToken ct)
    {
        var hasSkipped = false;
        foreach (var stage in stages)
        {
            if (await RunAsync(async stored => hasSkipped |= !await RunStageAsync(stage, stored, ct), ct) is { } refusal)
            {
                return (refusal, hasSkipped);
            }
        }

        return (null, hasSkipped);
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

    /// <summary>Returns false if the stage has gone on although the witness failed.</summary>
    private async Task<bool> RunStageAsync(WitnessStage stage, StoredConfiguration stored, CancellationToken ct)
    {
        var (step, reading, snapshot) = await DecideAsync(stage, stored, ct);
        if (step is WitnessStep.Write write && await store.TryWriteAsync(snapshot!, write, ct) is { } failure)
        {
            reading = Failed(failure);
            step = stage(stored.Standing, reading);
        }

        switch (step)
        {
            case WitnessStep.Reject(var error):
                throw error.ToException();
            case WitnessStep.Apply(var happened):
                await configurations.ApplyAsync(stored, happened, ct);
                break;
        }

        return reading?.Failure is null;
    }

    private async Task<(WitnessStep? Step, WitnessReading? Reading, WitnessSnapshot? Snapshot)> DecideAsync(
        WitnessStage stage, StoredConfiguration stored, CancellationToken ct)
    {
        var step = stage(stored.Standing, null);
        if (step is not WitnessStep.Read read)
        {
            return (step, null, null);
        }

        var (reading, snapshot) = await ReadAsync(stored, read, ct);
        return (stage(stored.Standing, reading), reading, snapshot);
    }

    private async Task<(WitnessReading Reading, WitnessSnapshot? Snapshot)> ReadAsync(
        StoredConfiguration stored, WitnessStep.Read read, CancellationToken ct)
    {
        try
        {
            var snapshot = await store.ReadAsync(stored, read.Witness, read.MayBeMissing, ct);
            return (new WitnessReading(snapshot.Record), snapshot);
        }
        catch (ApiException e)
        {
            return (Failed(e), null);
        }
    }

    private WitnessReading Failed(ApiException failure)
    {
        logger.LogWarning("Failed to use the witness; only an operator's override goes on without it: {Reason}", failure.Message);
        return new WitnessReading(null, failure.Error);
    }

    // A connected secondary with a cut also proves that this cluster is the real primary, and that all nodes know the witness.
    private async Task CheckNewAsync(StoredConfiguration stored, Configuration wanted, CancellationToken ct)
    {
        var present = stored.Role?.Witness;
        if (WitnessStanding.Of(wanted) is not { } witness || (present?.Uri, present?.Token) == (witness.Uri, witness.Token))
        {
            return;
        }

        var isNew = present?.Uri != witness.Uri;
        if (isNew && ReplicateRoles.SourceOf(wanted, cluster.Id) is not null)
        {
            // A cluster that is being attached takes the witness of its primary.
            if (stored.Role is { Peers.Count: > 0 })
            {
                throw ApiError.InvalidArgument("A switchover cannot set a witness: send two separate updates.").ToException();
            }

            return;
        }

        if (isNew && await mirror.WaitAsync(IsReady, withPartitions: false, TimeSpan.FromSeconds(5), ct) is var status && !IsReady(status))
        {
            const string Need = "A witness needs a secondary that is connected under RPO 0: run `baton attach` and `baton rpo 0` first.";
            throw ApiError.Conflict($"{Need} {status.Problems.ElementAtOrDefault(0)}".TrimEnd()).ToException();
        }

        var snapshot = await store.ReadAsync(stored, witness, mayBeMissing: isNew, ct);
        if (snapshot.ETag != default)
        {
            await snapshot.Blob.CheckWriteAsync(snapshot.Record, ct);
        }

        static bool IsReady(MirrorStatus s) => s is { Sync: SyncPhase.On, Links: [{ IsConnected: true, CutAgeMs: not null }] };
    }

    // Only the witness keeps a secondary that has missed writes, and does not know it yet, from being promoted as lossless.
    private async Task CheckRemovalAsync(StoredConfiguration stored, WitnessChange change, CancellationToken ct)
    {
        if (change.UnlistedSecondary(stored.Role) is { } secondary
            && (await mirror.StatusAsync(withPartitions: false, ct)).Sync == SyncPhase.Unlisted)
        {
            throw WitnessChange.WentOnAlone(secondary).ToException();
        }
    }
}
