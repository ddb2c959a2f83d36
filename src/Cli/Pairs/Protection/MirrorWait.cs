using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Http.Routes;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Protection;
using Baton.Core.Pairs.Status;
using Baton.Core.Promotion.Witness;

namespace Baton.Cli.Pairs.Protection;

/// <summary>Waits for mirroring to follow a change of the configuration.</summary>
internal static class MirrorWait
{
    private static readonly TimeSpan Longest = TimeSpan.FromSeconds(30);
    private static readonly TimeSpan ProgressEvery = TimeSpan.FromSeconds(5);

    /// <summary>The status once <paramref name="secondary"/> fetches every partition, or the last one where that takes longer.</summary>
    public static async Task<MirrorStatus> UntilConnectedAsync(Asked asked, string secondary, CancellationToken cancellationToken)
    {
        var (began, saidAt) = (Machine.Time.GetTimestamp(), TimeSpan.Zero);
        while (true)
        {
            var status = await asked.Cluster.CallAsync(PairRoutes.ReadMirror, cancellationToken);
            var (link, elapsed) = (status.Links.FirstOrDefault(l => l.ClusterId == secondary), Machine.Time.GetElapsedTime(began));
            if (link is { IsConnected: true } || elapsed >= Longest)
            {
                return status;
            }

            if (!asked.Json && elapsed - saidAt >= ProgressEvery)
            {
                saidAt = elapsed;
                var behind = link?.PartitionsBehind ?? status.PartitionCount;
                asked.Output.Line(Printable.Plain($"Waiting for {secondary}: {behind} of {status.PartitionCount} partitions are behind."));
            }

            await Task.Delay(TimeSpan.FromMilliseconds(250), Machine.Time, cancellationToken);
        }
    }

    /// <summary>The witness once the pair is protected, or as it is after <paramref name="timeout"/>; null if there is none.</summary>
    public static async Task<WitnessStatus?> UntilProtectedAsync(Asked asked, TimeSpan timeout, CancellationToken cancellationToken)
    {
        var (began, saidAt) = (Machine.Time.GetTimestamp(), TimeSpan.Zero);
        while (true)
        {
            var witness = (await asked.Cluster.CallAsync(PairRoutes.ReadMirror, cancellationToken)).Witness;
            var elapsed = Machine.Time.GetElapsedTime(began);
            if (witness is not { IsProtected: false } || elapsed >= timeout)
            {
                return witness;
            }

            if (elapsed - saidAt >= ProgressEvery)
            {
                saidAt = elapsed;
                asked.Say($"Waiting until the pair is protected: {elapsed.TotalSeconds:0} of {timeout.TotalSeconds} s. {witness.Problem}");
            }

            await Task.Delay(TimeSpan.FromMilliseconds(500), Machine.Time, cancellationToken);
        }
    }

    /// <summary>Returns when the secondaries know of RPO 0, and have all that was acknowledged before it.</summary>
    /// <returns>False if a witness lets the primary go on alone instead.</returns>
    /// <exception cref="RefusedException">That takes too long.</exception>
    public static async Task<bool> UntilSynchronousAsync(Asked asked, CancellationToken cancellationToken)
    {
        var (began, onAt) = (Machine.Time.GetTimestamp(), (long?)null);
        while (true)
        {
            var onFor = onAt is { } at ? Machine.Time.GetElapsedTime(at) : TimeSpan.Zero;
            var status = await asked.Cluster.CallAsync(PairRoutes.ReadMirror, cancellationToken);
            var isAlone = status.Witness?.Phase == WitnessPhase.Alone;
            if (isAlone && !status.Links.All(l => l.IsConnected))
            {
                return false;
            }

            if (!isAlone && status.Sync is null or SyncPhase.On && status.Links.All(l => l.IsConnected))
            {
                // A busy pair is never equal. It is enough that all which a secondary lacks is younger than the promise.
                if (status.Links.All(l => l.LagMs < onFor.TotalMilliseconds))
                {
                    return true;
                }

                onAt ??= Machine.Time.GetTimestamp();
            }

            if (Machine.Time.GetElapsedTime(began) >= Longest)
            {
                throw new RefusedException(
                    $"RPO 0 is set, but a secondary has not caught up within {Longest.TotalSeconds} s, so a promotion may still lose "
                    + "earlier writes. `baton status` says why. Run `baton rpo 0` to wait again, or `baton rpo off`.");
            }

            await Task.Delay(TimeSpan.FromMilliseconds(250), Machine.Time, cancellationToken);
        }
    }

    /// <summary>Returns when every promotion would keep all records of the topics that match.</summary>
    /// <exception cref="RefusedException">That takes too long, or waiting would not help.</exception>
    public static async Task<SyncTopicsStatus> UntilSafeAsync(Asked asked, IReadOnlyList<string> patterns, CancellationToken ct)
    {
        var began = Machine.Time.GetTimestamp();
        while (true)
        {
            var status = (await asked.Cluster.CallAsync(PairRoutes.ReadMirror, ct)).SyncTopics;
            var atRisk = status?.Topics
                .Where(t => t.Protection != TopicProtection.Safe && TopicFilter.MatchesAny(patterns, t.Name)).ToList();
            if (status is { IsConfirmed: true } && !patterns.Except(status.Patterns, StringComparer.Ordinal).Any()
                && atRisk!.TrueForAll(t => t.Protection != TopicProtection.Unconfirmed))
            {
                var risks = string.Join(' ', SyncTopicsText.Lines(status with { Topics = atRisk }));
                return atRisk.Count == 0 ? status : throw new RefusedException(Printable.Plain($"The choice is stored. {risks}"));
            }

            if (Machine.Time.GetElapsedTime(began) >= Longest)
            {
                throw new RefusedException(
                    $"The choice is stored, but a secondary has not caught up within {Longest.TotalSeconds} s, so a promotion may still "
                    + "lose earlier writes. `baton status` says why. Run the command again to wait longer.");
            }

            await Task.Delay(TimeSpan.FromMilliseconds(250), Machine.Time, ct);
        }
    }

    /// <summary>The phase once writes no longer wait under RPO 0, or the last one where that takes longer.</summary>
    public static async Task<SyncPhase?> UntilAsynchronousAsync(Asked asked, CancellationToken cancellationToken)
    {
        var began = Machine.Time.GetTimestamp();
        while (true)
        {
            var phase = (await asked.Cluster.CallAsync(PairRoutes.ReadMirror, cancellationToken)).Sync;
            if (phase is not (SyncPhase.On or SyncPhase.Ending) || Machine.Time.GetElapsedTime(began) >= Longest)
            {
                return phase;
            }

            await Task.Delay(TimeSpan.FromMilliseconds(250), Machine.Time, cancellationToken);
        }
    }
}
