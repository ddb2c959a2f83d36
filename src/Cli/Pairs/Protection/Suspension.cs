using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Protection;
using Baton.Core.Pairs.Status;
using Baton.Core.Runtime.Time;

namespace Baton.Cli.Pairs.Protection;

/// <summary>What commands say and do about a <see cref="SuspendedProtection"/>.</summary>
internal static class Suspension
{
    private static readonly TimeSpan RestoreTimeout = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan SecondaryTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Its parts, as in "RPO 0 and the witness …".</summary>
    public static string Parts(SuspendedProtection suspended)
    {
        string?[] parts =
        [
            suspended.MaxLagMs switch { null => null, 0 => "RPO 0", var ms => $"the lag limit of {ms} ms" },
            suspended.Witness is { } witness ? $"the witness {witness.Uri}" : null,
        ];
        return string.Join(" and ", parts.OfType<string>());
    }

    /// <summary>What is suspended on a cluster, and what ends that; null if nothing is.</summary>
    public static string? Describe(ReplicateConfigurationView view)
    {
        if (view is not { Suspended: { } suspended, ReplacedBy: null })
        {
            return null;
        }

        var next = (view.Role, suspended) switch
        {
            (ClusterRole.Secondary, _) => "`baton status` on the primary says when that applies again",
            (ClusterRole.Standalone, _) or (_, { IsRestoring: false }) => "`baton attach` restores that",
            (_, { MaxLagMs: null }) => "It is set again as soon as it can be; `baton witness set` says what prevents that",
            _ => "That applies again when the secondary has caught up; until then a promotion may lose acknowledged writes",
        };
        var drop = suspended.MaxLagMs is null ? "witness remove" : "rpo off";
        return $"Suspended since a promotion: {Parts(suspended)}. {next}. `baton {drop}` drops it.";
    }

    /// <summary>Replaces it on one cluster.</summary>
    public static Task<ReplicateConfigurationView> SetAsync(ClusterApi cluster, SuspendedProtection wanted, CancellationToken ct) =>
        cluster.CallAsync(PairRoutes.ReplaceSuspendedProtection.Sending(wanted), ct);

    /// <summary>Drops all but <paramref name="rest"/>, also on the secondaries. Returns the configuration in force.</summary>
    public static async Task<ReplicateConfigurationView> DropAsync(Asked asked, SuspendedProtection rest, CancellationToken ct)
    {
        var view = await SetAsync(asked.Cluster, rest, ct);
        foreach (var id in ReplicateRoles.TargetsOf(view.Configuration, view.ClusterId))
        {
            var name = ClusterProfiles.Read().NameOf(view.Configuration!.Find(id)!);
            using var secondary = name is null ? null : new ClusterApi(NamedCluster.Of(name)) { Reason = asked.Cluster.Reason };
            if (secondary is null || !await TryCopyAsync(secondary, rest, ct))
            {
                await ExitCode.SayAsync(Printable.Plain(
                    $"Cluster {id} was not told, and may restore this when it becomes the primary. Run the same command there."));
            }
        }

        return view;
    }

    /// <summary>Gives a secondary its primary's value. False if it is unreachable, or refuses.</summary>
    public static async Task<bool> TryCopyAsync(ClusterApi secondary, SuspendedProtection wanted, CancellationToken ct)
    {
        using var limit = new Deadline(SecondaryTimeout, Machine.Time, ct);
        try
        {
            await SetAsync(secondary, wanted, limit.Token);
            return true;
        }
        catch (Exception e) when (e is CannotLookException or RefusedException or OperationCanceledException && !ct.IsCancellationRequested)
        {
            return false;
        }
    }

    /// <summary>Waits a while for the control plane to restore <paramref name="suspended"/>, and says how far that has come.</summary>
    public static async Task<string> AwaitRestoredAsync(Asked asked, SuspendedProtection suspended, CancellationToken ct)
    {
        var began = Machine.Time.GetTimestamp();
        while (true)
        {
            var view = await asked.Cluster.CallAsync(PairRoutes.ReadReplicateConfiguration, ct);
            if (view.Suspended is null && IsInForce(suspended, await asked.Cluster.CallAsync(PairRoutes.ReadMirror, ct)))
            {
                return $"Restored: {Parts(suspended)}.";
            }

            if (Machine.Time.GetElapsedTime(began) >= RestoreTimeout)
            {
                return Describe(view) ?? $"Not confirmed yet: {Parts(suspended)}. `baton status` says why.";
            }

            await Task.Delay(TimeSpan.FromMilliseconds(250), Machine.Time, ct);
        }
    }

    private static bool IsInForce(SuspendedProtection restored, MirrorStatus status) => restored.Witness is null
        ? status.MaxLagMs == restored.MaxLagMs && (status.MaxLagMs > 0 || status.Sync == SyncPhase.On) && restored.IsDue(status)
        : status.Witness is { IsProtected: true };
}
