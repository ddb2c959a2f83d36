using Baton.Core.Pairs.Roles;
using Baton.Core.Pairs.Status;
using Baton.Core.Promotion;
using Baton.Core.Promotion.Witness;
using Baton.Core.Runtime.Errors;
using Baton.Functions.Cluster;
using Baton.Functions.Pairs;
using Baton.Functions.Runtime;

namespace Baton.Functions.Promotion.Witness;

/// <summary>Checks the witness for <c>GET /api/mirror</c>.</summary>
internal sealed class WitnessHealth(
    WitnessStore store,
    ReplicateConfigurationStore configurations,
    AutomaticOperations automatic,
    ForceUpdateOptions forceUpdate,
    ClusterOptions cluster,
    ConditionalWrite conditional)
{
    /// <summary>Null without a witness. The nodes' status is awaited only after the witness was read.</summary>
    public Task<WitnessStatus?> CheckAsync(Task<MirrorStatus> mirroring, CancellationToken cancellationToken) => conditional.RunAsync(
        "the witness",
        async ct =>
        {
            var stored = await configurations.ReadAsync(ct);
            if (stored.Role is not { Witness: not null } role)
            {
                return null;
            }

            var (record, failure) = await ReadAsync(stored, ct);
            var evidence = await store.ReadPauseAsync(ct);
            if (role is not PairRole.Secondary)
            {
                evidence = evidence with { PausedUntil = null };
            }
            else
            {
                var cut = (await mirroring).Cut;
                evidence = evidence with { Peer = new PeerReport(stored.Meta.Version, null, cut?.Mode == PromotionMode.Lossless) };
                failure ??= !forceUpdate.Enabled ? $"{AutomaticOperations.Disabled}."
                    : cut is null ? "The nodes of the secondary could not be checked."
                    : null;
            }

            var status = WitnessStatus.Of(cluster.Id, stored.Standing, record, failure, evidence);
            return (WitnessStatus?)(await automatic.FailbackObstacleAsync(stored, ct) is { } obstacle ? status.Stuck(obstacle) : status);
        },
        cancellationToken);

    private async Task<(WitnessRecord? Record, string? Failure)> ReadAsync(StoredConfiguration stored, CancellationToken ct)
    {
        WitnessSnapshot? snapshot = null;
        try
        {
            snapshot = await store.ReadAsync(stored, ct);
            await snapshot.Blob.CheckWriteAsync(snapshot.Record, ct);
            return (snapshot.Record, null);
        }
        catch (ApiException e)
        {
            return (snapshot?.Record, e.Message);
        }
    }
}
