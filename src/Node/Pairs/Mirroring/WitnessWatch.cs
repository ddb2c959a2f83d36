using System.Runtime.ExceptionServices;
using Baton.Core.Cluster;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Protection;
using Baton.Core.Pairs.Roles;
using Baton.Core.Pairs.Status;
using Baton.Core.Promotion;
using Baton.Core.Promotion.Witness;
using Baton.Core.Runtime;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Jobs;
using Baton.Edge.Queues;
using Baton.Node.Cluster;
using Baton.Node.Log.Channels;
using Baton.Node.Runtime.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Node.Pairs.Mirroring;

/// <summary>
/// In a pair with a witness, watches the other cluster and wakes the control plane when there is something to do. It makes no call of its
/// own while the pair is protected: mirroring is the heartbeat.
/// <code>
/// node                           reports                                                          queue
/// any of the primary             a record that the secondary has not confirmed for the timeout    urgent
///                                writes that have kept timing out on it for as long               urgent
/// the primary's metadata leader  a secondary that has not fetched for the timeout                 urgent
///                                that the pair is unprotected, or an override has yet to write    routine
///                                the witness, or a suspended RPO or witness is to be restored
/// the secondary's metadata       a primary of which no node has responded for the delay, or       urgent
/// leader                         that has not served it for much longer
/// </code>
/// A report that has changed nothing is also sent directly.
/// <para>
/// A primary that is cut off from both the secondary and the witness acknowledges nothing. After a third of the delay, plus
/// <c>Kafka:IsolationTimeoutMs</c>, its gateways reset all Kafka connections, so that clients try the other cluster.
/// </para>
/// </summary>
internal sealed class WitnessWatch(
    MirrorRole role,
    ChannelTable channels,
    PeerClusters peers,
    PeerVersions versions,
    MirrorFetchHandler fetches,
    FailureMessages messages,
    IOptions<NodeSettings> self,
    TimeProvider time,
    Random random,
    ILogger<WitnessWatch> log) : IJobSource
{
    private static readonly ExponentialBackoff Backoff = new(FirstMs: 1_000, MaxMs: 5_000);

    /// <summary>Between two routine reports while the other cluster is away. They find an operator's promotion of that cluster.</summary>
    private static readonly TimeSpan AwayInterval = TimeSpan.FromSeconds(30);

    private volatile Observation _seen = new(null, null, default, default);
    private Watch? _watch;

    private enum Need
    {
        Nothing,
        Waiting,
        Routine,
        Urgent,
    }

    /// <summary>See <see cref="MirrorHealth.MayBeReplaced"/>. Only the metadata leader says so.</summary>
    public bool MayBeReplaced =>
        role.Standing is { Role: (PairRole.Primary or PairRole.HandingOver) and { MaxLagMs: 0 } } standing
        && standing.Role.Witness is { MayBeListed: true } witness
        && _seen is var seen && seen.Role == RoleOf(standing) && seen.Silence.TotalMilliseconds >= witness.DelayMs / 3.0;

    /// <summary>What this node observes, once it has heard configuration <paramref name="version"/>.</summary>
    public async Task<PeerReport> ReportAsync(long version, CancellationToken ct)
    {
        var (standing, seen) = (await role.HeardAsync(version, ct), _seen);
        var loss = seen.Role == RoleOf(standing) ? seen.Loss : null;
        return new PeerReport(standing.Version, loss, role.Metadata.BestMode() == PromotionMode.Lossless) { Since = seen.Since };
    }

    public IEnumerable<Job> Jobs() =>
    [
        new("witness-reports", "Run `baton doctor`: without the control plane's queues, the witness is asked late.", SampleAsync)
        {
            Signals = () => [role.Changed],
        },
    ];

    // Silence that was observed in one role says nothing in the next.
    private static string? RoleOf(ReplicateStanding? standing) =>
        standing?.Role is { Basis: { IsRedacted: false } basis } watched && watched is not { WatchedWitness: null, Restoring: null }
            ? $"{(watched as PairRole.Secondary)?.Source.ClusterId}/{basis.PrimarySince}"
            : null;

    private Task SampleAsync(JobRun run)
    {
        if (role.Standing is not { } standing || RoleOf(standing) is not { } watched)
        {
            _watch = null;
            return Task.CompletedTask;
        }

        var watch = _watch = _watch?.Role == watched ? _watch : new Watch(watched, time.GetTimestamp());
        var elapsed = time.GetElapsedTime(watch.SampledAt);
        (watch.SampledAt, run.NextAfter) = (time.GetTimestamp(), PeerSilence.Interval);
        var (need, loss) = standing.Role switch
        {
            PairRole.Secondary secondary => SamplePrimary(secondary, watch.Silence, watch.Stall, elapsed),
            { Witness: null } => (channels.Find(MetadataChannel.Name) is null ? Need.Nothing : Need.Routine, null),
            _ => SampleSecondary(standing, watch.Silence, watch.Stall, watch.Timeouts, elapsed),
        };
        _seen = new(watched, loss, _seen.Loss is null ? time.GetUtcNow() : _seen.Since, watch.Silence.Observed);
        var directInterval = need == Need.Waiting ? AwayInterval : FailureMessages.DirectAfter;
        if (watch.Reported != (need, standing.Version))
        {
            (watch.Reported, watch.Reports, watch.DueAt) = ((need, standing.Version), 0, TimeSpan.Zero);
            watch.DirectDueAt = time.GetElapsedTime(0) + directInterval;
        }

        if (need == Need.Nothing)
        {
            watch.Failure = null;
        }
        else if (watch.Sending.IsCompleted && time.GetElapsedTime(0) >= watch.DueAt)
        {
            watch.DueAt = time.GetElapsedTime(0) + (need == Need.Waiting ? AwayInterval : Backoff.Delay(watch.Reports++, random));
            watch.Sending = SendAsync(watch, loss, run.Token);
        }

        if (need != Need.Nothing && watch.SendingDirect.IsCompleted && time.GetElapsedTime(0) >= watch.DirectDueAt)
        {
            watch.DirectDueAt = time.GetElapsedTime(0) + directInterval;
            watch.SendingDirect = SendDirectAsync(loss, run.Token);
        }

        watch.Failure?.Throw();
        return Task.CompletedTask;
    }

    private (Need, string?) SamplePrimary(PairRole.Secondary mirror, PeerSilence silence, PeerSilence stall, TimeSpan elapsed)
    {
        var primary = mirror.Source.ClusterId;
        var (responded, served) = channels.Find(MetadataChannel.Name)?.Mirror.Copy is { } copy
            ? (peers.SilenceOf(primary), copy.ServedAgo(primary))
            : (TimeSpan.Zero, TimeSpan.Zero);
        var (silent, unserved) = (silence.Sample(responded, elapsed), stall.Sample(served, elapsed));
        var delay = TimeSpan.FromMilliseconds(mirror.Witness!.DelayMs);
        if (mirror.MaxLagMs != 0)
        {
            return (Need.Nothing, null);
        }

        if (silent >= delay)
        {
            return (Need.Urgent, $"no node of cluster {primary} has responded for {silent.TotalSeconds:0} s");
        }

        // A primary that rejects the token is not degraded, and cannot say whether it has gone on without this cluster.
        // Nor is one that this cluster does not ask, because of its release.
        if (unserved >= delay + PeerSilence.DegradedGrace && !peers.RejectsToken(mirror.Source) && versions.ProblemOf(primary) is null)
        {
            return (Need.Urgent, $"cluster {primary} has not served its metadata for {unserved.TotalSeconds:0} s");
        }

        return (Need.Nothing, null);
    }

    private (Need, string?) SampleSecondary(
        ReplicateStanding standing, PeerSilence silence, PeerSilence stall, TimeoutStreak timeouts, TimeSpan elapsed)
    {
        var (mirror, witness) = (standing.Role!, standing.Role!.Witness!);
        var secondary = mirror.Peers.ElementAtOrDefault(0)?.ClusterId;
        var silent = secondary is null ? TimeSpan.Zero : SilenceOf(secondary);
        var stalled = stall.Sample(secondary is null || silent is null ? silent : new[] { silent, StallOf(secondary) }.Max(), elapsed);
        silence.Sample(silent, elapsed);
        var timedOutAt = secondary is null ? null : NotBusy(secondary).Max(c => c.Mirror.Secondaries.TimedOutAt(secondary));
        var (slow, delay) = (timeouts.Sample(timedOutAt, time.GetElapsedTime(0)), PeerSilence.PrimaryDelay(witness.DelayMs));
        var loss = stalled >= delay ? $"cluster {secondary} has not kept up with node {self.Value.Id} for {stalled.TotalSeconds:0} s"
            : slow >= delay ? $"cluster {secondary} has been too slow for the writes of node {self.Value.Id} for {slow.TotalSeconds:0} s"
            : null;
        if (loss is not null && mirror.MaxLagMs == 0 && mirror is not PairRole.Replaced)
        {
            return (Need.Urgent, loss);
        }

        var isSettled = witness.Phase == WitnessPhase.Diverged || !mirror.WantsRpoZero
            || (witness.Phase == WitnessPhase.Protected && standing.Superseded is null);
        return (isSettled || channels.Find(MetadataChannel.Name) is null ? Need.Nothing
            : stalled < PeerSilence.HealthyWithin || standing.Superseded is not null ? Need.Routine
            : Need.Waiting, null);
    }

    // The metadata's silence shows a lost secondary before any write waits for it.
    private TimeSpan? SilenceOf(string secondary) => channels.Find(MetadataChannel.Name) is not { } metadata ? TimeSpan.Zero
        : metadata.Mirror.Secondaries.Of(secondary) is { } ack ? time.GetElapsedTime(ack.HeardAt)
        : null;

    // An idle partition that is not fetched holds up nobody.
    private TimeSpan? StallOf(string secondary) => NotBusy(secondary)
        .Where(c => MetadataChannel.Is(c.Name) || role.PlaceOf(c.Name).Kind == ChannelKind.Mirrored
            || c.PChannel?.Cdc.Progress().Count > 0)
        .Select(c => c.Mirror.Secondaries.LagOf(secondary)).DefaultIfEmpty().Max();

    // Overload slows the writers down, and must not cost them RPO 0. Nor must the copy of an added topic.
    private IEnumerable<LedChannel> NotBusy(string secondary) =>
        channels.Held().Where(c => !fetches.Backlog.IsBusy(c.Log, secondary) && !role.Snapshot().IsCopying(c.Name));

    // Beside the samples, which must not wait for the queue.
    private async Task SendAsync(Watch watch, string? loss, CancellationToken ct)
    {
        try
        {
            await messages.SendAsync(new WitnessReport(self.Value.Id, IsRoutine: loss is null), ct);
            watch.Failure = null;
            if (loss is not null)
            {
                log.LogWarning("Reported to the control plane that {Loss}", loss);
            }
        }
        catch (Exception e)
        {
            watch.Failure = ExceptionDispatchInfo.Capture(e);
        }
    }

    private async Task SendDirectAsync(string? loss, CancellationToken ct)
    {
        try
        {
            await messages.SendDirectAsync(new WitnessReport(self.Value.Id, IsRoutine: loss is null), ct);
        }
        catch (ApiException e)
        {
            log.LogWarning("Failed to send a witness report over HTTP, retrying: {Reason}", e.Message);
        }
    }

    private sealed record Observation(string? Role, string? Loss, DateTimeOffset Since, TimeSpan Silence);

    /// <summary>What was observed and reported in one role.</summary>
    private sealed class Watch(string role, long beganAt)
    {
        public string Role => role;

        public PeerSilence Silence { get; } = new();

        public PeerSilence Stall { get; } = new();

        public TimeoutStreak Timeouts { get; } = new();

        public long SampledAt { get; set; } = beganAt;

        public (Need Need, long Version) Reported { get; set; }

        public int Reports { get; set; }

        public TimeSpan DueAt { get; set; }

        public Task Sending { get; set; } = Task.CompletedTask;

        public TimeSpan DirectDueAt { get; set; }

        public Task SendingDirect { get; set; } = Task.CompletedTask;

        /// <summary>Of the last report to the queue.</summary>
        public ExceptionDispatchInfo? Failure { get; set; }
    }
}
