using Baton.Core.Mirror;
using Baton.Core.Replication;
using Baton.Core.Witness;

namespace Baton.Simulation.Tests.Witness;

/// <summary>The operations that change a cluster's configuration, without the override. The cluster lock admits one at a time.</summary>
internal sealed class WitnessOperations(WitnessWorld world, PairedCluster cluster)
{
    private const int DrainTicks = 15 * WitnessWorld.Second;

    /// <summary>The operation that holds the cluster lock.</summary>
    public string? RunningId { get; private set; }

    /// <summary>Claims the witness, stands alone, and then takes the former primary as its secondary.</summary>
    public void Promote(string name) => Start(name, async operation =>
    {
        if (cluster.Row is not { Role: PairRole.Secondary, Witness: not null, Configuration: var pair })
        {
            return false;
        }

        var ignoresWitness = world.Fault == PlantedFault.UnlistedSecondaryIsPromoted;
        var change = new WitnessChange(cluster.Id, new([pair.Find(cluster.Id)]), ignoresWitness, operation.Id);
        return await operation.RunAsync([.. change.PromotionStages.Select(Taking), ForceAsync])
            && await AnnounceAsync(operation, PlannedSwitchover.Turned(pair, cluster.Id));

        // A switchover may have made it the primary since the claim, and the witness may have been removed before it.
        Task<StepResult> ForceAsync(ControlPlaneInstance instance, ConfigurationRow row) =>
            row is { IsPrimary: false, Witness: not null }
                ? WriteAsync(instance, row, row.Forced(cluster.Id, operation.Id))
                : Task.FromResult(row.Witness?.PromotionId == operation.Id ? StepResult.Done : StepResult.Refused);
    });

    /// <summary>The promotion of a secondary that has no witness. Nothing restores the pair after it.</summary>
    public void PromoteWithoutWitness() => Start("promotion without a witness", operation => operation.RunAsync((instance, row) =>
        row.IsPrimary ? Task.FromResult(StepResult.Done)
        : row.Witness is null ? WriteAsync(instance, row, row.Forced(cluster.Id, wonBy: null))
        : Task.FromResult(StepResult.Refused)));

    /// <summary>Makes a replaced primary the secondary, if its row still has <paramref name="version"/>.</summary>
    public void Follow(long version) => Start("follow", operation => operation.RunAsync((instance, row) =>
    {
        var reversed = row.Change with { Configuration = PlannedSwitchover.Turned(row.Configuration, cluster.Peer.Id) };
        return row.Version == version ? WriteAsync(instance, row, row.With(reversed, cluster.Id)) : Task.FromResult(StepResult.Refused);
    }));

    /// <summary>A change that keeps the roles.</summary>
    public void Change(string name, Func<ReplicateConfiguration, ReplicateConfiguration> change) => Start(name, async operation =>
    {
        var (current, wanted) = (cluster.Row.Configuration, change(cluster.Row.Configuration));
        if (!MayChange(cluster.Row) || wanted == current || WitnessConfiguration.Check(wanted, current) is not null)
        {
            return false;
        }

        var prepared = new WitnessChange(cluster.Id, wanted, IgnoresWitness: false, operation.Id);
        var isRefused = (current.Witness is null && wanted.Witness is not null && !IsConnected())
            || (prepared.UnlistedSecondary(cluster.Row.Role) is not null
                && cluster.Logs[PairedCluster.Metadata].Sync.Phase == SyncPhase.Unlisted);
        var skipsWitness = (world.Fault == PlantedFault.RpoOffSkipsWitness && current.Witness is not null)
            || (world.Fault == PlantedFault.ReplacedPrimaryIsReconfigured && cluster.Row.Role is PairRole.Replaced);
        return !isRefused && (skipsWitness || await operation.RunAsync([.. prepared.UpdateStages.Select(Taking)]))
            && await AnnounceAsync(operation, wanted);
    });

    public void SwitchOver() => Start("switchover", async operation =>
    {
        if (!MayChange(cluster.Row) || !IsConnected())
        {
            return false;
        }

        var deadline = world.Scheduler.Now + DrainTicks;
        var wanted = PlannedSwitchover.Turned(cluster.Row.Configuration, cluster.Peer.Id);
        var change = new WitnessChange(cluster.Id, wanted, IgnoresWitness: false, operation.Id);
        var stages = world.Fault == PlantedFault.SwitchoverNamesNoSuccessor ? [] : change.UpdateStages;
        if (await operation.RunAsync([PauseAsync, DrainAsync, .. stages.Select(Taking)]))
        {
            return await AnnounceAsync(operation, wanted);
        }

        await operation.RunAsync(ResumeAsync);
        return false;

        Task<StepResult> PauseAsync(ControlPlaneInstance instance, ConfigurationRow row) => row.Role.Handover is null
            ? WriteAsync(instance, row, row.After(new PairEvent.WritesPaused(cluster.Peer.Id, operation.Id)))
            : Task.FromResult(StepResult.Done);

        Task<StepResult> ResumeAsync(ControlPlaneInstance instance, ConfigurationRow row) => row.Role.Handover is null
            ? Task.FromResult(StepResult.Done)
            : WriteAsync(instance, row, row.After(new PairEvent.WritesResumed(operation.Id)));

        Task<StepResult> DrainAsync(ControlPlaneInstance instance, ConfigurationRow row) => Task.FromResult(
            cluster.HaveAllHeard(row.Version) && cluster.IsConfirmed(cluster.Logs) ? StepResult.Done
            : world.Scheduler.Now > deadline ? StepResult.Refused
            : StepResult.Retry);
    });

    private static async Task<StepResult> WriteAsync(ControlPlaneInstance instance, ConfigurationRow row, ConfigurationRow next) =>
        await instance.WriteRowAsync(row, next) ? StepResult.Done : StepResult.Retry;

    private bool MayChange(ConfigurationRow row) => row is { IsPrimary: true, Standing.Superseded: null }
        && (row.Witness is not { HasLost: true } || world.Fault == PlantedFault.ReplacedPrimaryIsReconfigured);

    private bool IsConnected() => cluster.Leaders[PairedCluster.Metadata]?.FetchedAt > world.Scheduler.Now - (5 * WitnessWorld.Second);

    /// <summary>Makes the reads and writes that a stage of the product asks for.</summary>
    private OperationStep Taking(WitnessStage stage) => async (instance, row) =>
    {
        var step = stage(row.Standing, null);
        if (step is WitnessStep.Read read)
        {
            if (await instance.SnapshotAsync(row) is not var (again, blob))
            {
                return StepResult.Refused;
            }

            if (again != row)
            {
                return StepResult.Retry;
            }

            step = stage(row.Standing, new WitnessReading(blob.Record ?? new(read.Witness.Pair, 0, cluster.Id, 0)));
            if (step is WitnessStep.Write(var record, var then))
            {
                if (!ReferenceEquals(record, blob.Record) && !await instance.WriteBlobAsync(blob, record))
                {
                    return StepResult.Refused;
                }

                step = then is null ? null : new WitnessStep.Apply(then);
            }
        }

        return step switch
        {
            WitnessStep.Reject => StepResult.Refused,
            WitnessStep.Apply(PairEvent.WitnessReleased released) when world.Fault == PlantedFault.RemovedWitnessStaysShared =>
                await WriteAsync(instance, row, row.After(released with { KeepsWitness = true })),
            WitnessStep.Apply(var happened) => await WriteAsync(instance, row, row.After(happened)),
            _ => StepResult.Done,
        };
    };

    /// <summary>Appends the configuration to the log, and then writes the row. The secondary's row may have it first.</summary>
    private Task<bool> AnnounceAsync(Operation operation, ReplicateConfiguration wanted)
    {
        ConfigurationChange? change = null;
        return operation.RunAsync(
            (_, row) =>
            {
                var log = cluster.Logs[PairedCluster.Plain];
                if (log.Epoch.Primary == cluster.Id && log.Epoch.Since == row.Role.Basis.PrimarySince)
                {
                    change = new((log.Epoch.Number << 32) + log.Lsn, wanted);
                    cluster.Logs[PairedCluster.Plain] = new LogRecord(log, world.Scheduler.Now, log.Epoch) { Change = change };
                }

                return Task.FromResult(change is null ? StepResult.Retry : StepResult.Done);
            },
            (instance, row) => row.Change.Id >= change!.Id ? Task.FromResult(StepResult.Done) : WriteAsync(instance, row, Next(row)));

        ConfigurationRow Next(ConfigurationRow row) => (row.With(change!, cluster.Id), world.Fault) switch
        {
            ({ Witness: { } witness } next, PlantedFault.NewWitnessIsSharedAtOnce) =>
                next.Forged(witness with { IsShared = true }, next.Role.MaxLagMs),
            (var next, PlantedFault.ReplacedPrimaryIsReconfigured) when wanted.Witness is null => next.Forged(null, next.Role.MaxLagMs),
            var (next, _) => next,
        };
    }

    private void Start(string name, Func<Operation, Task<bool>> runAsync)
    {
        if (RunningId is null && cluster.IsUp)
        {
            world.Scheduler.Start(RunAsync(new Operation(world, cluster, name)));
        }

        async Task RunAsync(Operation operation)
        {
            world.Note("operation")?.Add($"{cluster.Id} starts {operation.Id}");
            RunningId = operation.Id;
            var isDone = await runAsync(operation);
            RunningId = null;
            world.Note(isDone ? name : $"refused {name}")?.Add($"{cluster.Id} ends {operation.Id}");
        }
    }
}
