using Baton.Core.Cluster;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Protection;
using Baton.Core.Pairs.Roles;
using Baton.Core.Pairs.Status;
using Baton.Core.Promotion;
using Baton.Core.Promotion.Witness;
using Baton.Core.Runtime.Errors;
using Baton.Node.Cluster;
using Baton.Node.Log;
using Baton.Node.Runtime;

namespace Baton.Node.Pairs.Protection;

/// <summary>What a secondary last said of one channel.</summary>
/// <param name="Lsn">It has the log durably through here.</param>
/// <param name="Version">The configuration version under which it said so.</param>
/// <param name="HeardAt">When, as a timestamp of the node's clock.</param>
/// <param name="StartLsn">Where a partition begins for its readers.</param>
/// <param name="Problem">Why its log does not continue yet.</param>
/// <param name="Cut">How much of it a promotion would keep.</param>
internal sealed record SecondaryAck(long Lsn, long Version, long HeardAt, long StartLsn, string? Problem, CutBounds Cut)
{
    /// <summary>Only for the metadata: the topics of its cut.</summary>
    public CutCoverage Coverage { get; init; }

    /// <summary>See <see cref="PartitionPosition.IsPartial"/>.</summary>
    public bool IsPartial { get; init; }

    /// <summary>No promotion of it voids a record through here.</summary>
    public long KeptLsn => Math.Min(Lsn, Cut.KeptLsn);

    /// <summary>The highest <see cref="KeptLsn"/> before this one. A replaced leader of the secondary may report a lower one.</summary>
    public long EarlierKeptLsn { get; init; }

    /// <summary>Writes through here may have been acknowledged.</summary>
    public long HighestKeptLsn => Math.Max(KeptLsn, EarlierKeptLsn);
}

/// <summary>
/// How far the secondaries have one led channel, and the waits that the RPO asks for. It is kept in memory only: a new leader knows
/// nothing until each secondary has asked it once, and until then deletes nothing.
/// <para>
/// Under a lag limit, a record counts as lag until the cut would keep it. An idle secondary's silence counts from when its next report is
/// due. A new leader does not know the lag until every secondary confirms its log, so a failover while one is down stops writes, whatever
/// the limit.
/// </para>
/// </summary>
internal sealed class SecondaryProgress(ChannelLog log, MirrorRole role, IPeerRoles peers, TimeProvider time)
{
    /// <summary>Silence after which the other cluster counts as away. A secondary reports twice a second.</summary>
    public static readonly TimeSpan AwayAfter = TimeSpan.FromSeconds(5);

    /// <summary>A healthy idle secondary is silent for this long.</summary>
    private static readonly TimeSpan FetchWait = TimeSpan.FromMilliseconds(500);

    private readonly Lock _gate = new();
    private readonly long _openedLsn = log.LastDurableLsn;
    private readonly long? _createdAt = log is { Term: 1, LastDurableLsn: 0 } ? time.GetTimestamp() : null;
    private readonly Dictionary<string, SecondaryAck> _acks = new(StringComparer.Ordinal);
    private readonly WriteTimes _written = new(time.GetElapsedTime(0), log.LastDurableLsn);
    private readonly Signal _moved = new();
    private volatile TimedOut? _timedOut;

    /// <summary>Completes when a secondary is heard. Take it before <see cref="Of"/>.</summary>
    public Task Moved => _moved.Moved;

    /// <summary>Every secondary is known to have the log through here.</summary>
    public long AckedLsn => role.Mirror?.Secondaries.Min(s => (long?)(Of(s.ClusterId)?.Lsn ?? 0)) ?? long.MaxValue;

    /// <summary>Every promotion is known to keep the log through here.</summary>
    public long KeptLsn => role.Mirror?.Secondaries.Min(s => (long?)(Of(s.ClusterId)?.KeptLsn ?? 0)) ?? long.MaxValue;

    /// <summary>As <see cref="KeptLsn"/>, but it never goes back, so readers see every write that was acknowledged.</summary>
    public long HighestKeptLsn => role.Mirror?.Secondaries.Min(s => (long?)(Of(s.ClusterId)?.HighestKeptLsn ?? 0)) ?? long.MaxValue;

    /// <summary>No secondary has a <see cref="ProblemOf">problem</see>.</summary>
    public bool AreAllHeard => role.Mirror?.Secondaries.All(s => ProblemOf(s.ClusterId) is null) != false;

    /// <summary>A channel without a topic is pushed to the secondaries, and hears nothing of them while it is idle.</summary>
    private bool IsFetched => MetadataChannel.Is(log.Name) || role.PlaceOf(log.Name).Kind != ChannelKind.Plain;

    /// <summary>These records have become durable here.</summary>
    public void Written(long firstLsn, long lastLsn)
    {
        lock (_gate)
        {
            _written.Add(firstLsn, lastLsn, time.GetElapsedTime(0));
        }
    }

    /// <summary>A secondary has the log through <paramref name="lsn"/>.</summary>
    public void Acked(
        string secondary,
        long lsn,
        long version,
        long startLsn = 1,
        string? problem = null,
        CutBounds? cut = null,
        bool isPartial = false,
        CutCoverage coverage = CutCoverage.None)
    {
        lock (_gate)
        {
            // No write waits while the primary is alone, so only this tells whether the secondary is still slow.
            if (role.Mirror?.Witness?.Phase == WitnessPhase.Alone && !role.Snapshot().IsCopying(log.Name)
                && _acks.GetValueOrDefault(secondary) is { } last && lsn > last.Lsn && AgeAfter(last.Lsn) > TimeoutStreak.Wait)
            {
                _timedOut = new TimedOut(secondary, time.GetElapsedTime(0));
            }

            _acks[secondary] = new SecondaryAck(lsn, version, time.GetTimestamp(), startLsn, problem, cut ?? CutBounds.All)
            {
                IsPartial = isPartial,
                Coverage = coverage,
                EarlierKeptLsn = _acks.GetValueOrDefault(secondary)?.HighestKeptLsn ?? 0,
            };
        }

        _moved.Pulse();
    }

    /// <summary>The channel's log is a copy for now: what secondaries had of it before says nothing any more.</summary>
    public void Forget()
    {
        lock (_gate)
        {
            _acks.Clear();
        }
    }

    /// <summary>What <paramref name="secondary"/> last said; null where it has not.</summary>
    public SecondaryAck? Of(string secondary)
    {
        lock (_gate)
        {
            return _acks.GetValueOrDefault(secondary);
        }
    }

    /// <summary>The age of the oldest durable record that <paramref name="secondary"/> is not known to have.</summary>
    public TimeSpan LagOf(string secondary) => AgeAfter(Of(secondary)?.Lsn ?? 0);

    /// <summary>When a write last timed out on <paramref name="secondary"/>, or would have; null if none has.</summary>
    public TimeSpan? TimedOutAt(string secondary) => _timedOut is { } last && last.Secondary == secondary ? last.At : null;

    /// <summary>See <see cref="ChannelLink.TimeoutAgeMs"/>.</summary>
    public long? TimeoutAgeMs(string secondary) =>
        TimedOutAt(secondary) is { } at ? (long)(time.GetElapsedTime(0) - at).TotalMilliseconds : null;

    /// <summary>Why the channel is not being mirrored to <paramref name="secondary"/>; null where it is.</summary>
    public string? ProblemOf(string secondary) => Of(secondary) is { } ack && time.GetElapsedTime(ack.HeardAt) <= AwayAfter
        ? ack.Problem
        : $"it has not fetched in the last {AwayAfter.TotalSeconds} s";

    /// <summary>Whether <paramref name="secondary"/> has the whole log, except for the last few seconds at most.</summary>
    public bool IsReadableAt(string secondary) =>
        Of(secondary) is { IsPartial: false } && ProblemOf(secondary) is null && LagOf(secondary) <= AwayAfter;

    /// <summary>The link to <paramref name="secondary"/> of a log that begins and ends so.</summary>
    public ChannelLink LinkTo(string secondary, long version, long startLsn, long lastLsn)
    {
        var (problem, ack) = (ProblemOf(secondary), Of(secondary));
        var isEqual = problem is null && ack is not null && ack.Lsn >= lastLsn && ack.StartLsn == startLsn && ack.Version == version;
        return new ChannelLink(secondary, isEqual, (long)LagOf(secondary).TotalMilliseconds, problem)
        {
            TimeoutAgeMs = TimeoutAgeMs(secondary),
            IsPartial = ack is { IsPartial: true },
        };
    }

    /// <summary>
    /// Waits until no secondary is further behind than the lag limit. Under RPO 0 it waits only for a secondary that seems to be away, so
    /// that writes which cannot be acknowledged do not pile up in the log.
    /// </summary>
    /// <param name="isAwaited">While this holds, the write goes on waiting for a secondary that is heard, and so only slow.</param>
    /// <exception cref="ApiException">Unavailable: one still is. Nothing was written.</exception>
    public Task AdmitAsync(Func<bool>? isAwaited = null) => WaitAsync(
        now => now.IsCopying(log.Name)
            ? null
            : now.Mirror!.Secondaries.FirstOrDefault(s => ExceedsLimit(s.ClusterId, now.Mirror.MaxLagMs) || IsAway(s.ClusterId, now)),
        "is too far behind or silent, so nothing was written",
        late => isAwaited?.Invoke() == true && ProblemOf(late.ClusterId) is null);

    /// <summary>Waits until every secondary has confirmed a durable change, or that no longer has RPO 0.</summary>
    /// <param name="before">The role before the change. A cluster that has become a secondary since still owes the wait.</param>
    /// <param name="hasRpoZero">Whether the change has RPO 0 in a role.</param>
    /// <param name="confirms">Whether a secondary's acknowledgement covers the change.</param>
    /// <param name="isAwaited">
    /// While this holds, the wait goes on: a retry would gain nothing. But if other topics need no secondary, it ends when one is away, so
    /// that a gateway can respond to their requests behind this one.
    /// </param>
    /// <exception cref="ApiException">Unavailable: a promotion may still lose it.</exception>
    public Task ConfirmAsync(
        RoleSnapshot before, Func<RoleSnapshot, bool> hasRpoZero, Func<SecondaryAck, bool> confirms, Func<bool>? isAwaited) => WaitAsync(
        now => Awaited(before, now, hasRpoZero).FirstOrDefault(s => Of(s.ClusterId) is not { } ack || !confirms(ack)),
        "has not confirmed the write, which may still take effect",
        late => isAwaited?.Invoke() == true && (role.IsSynchronous || ProblemOf(late.ClusterId) is null));

    /// <summary>
    /// Under RPO 0, asks every secondary whether it still follows. Its next fetch would show nothing: that may have waited in a socket
    /// while this node was frozen.
    /// </summary>
    /// <param name="before">As for <see cref="ConfirmAsync"/>.</param>
    /// <param name="hasRpoZero">Whether a role needs the check.</param>
    /// <exception cref="ApiException">Unavailable: one does not follow, or does not respond.</exception>
    public async Task ConfirmPrimaryAsync(RoleSnapshot before, Func<RoleSnapshot, bool> hasRpoZero)
    {
        foreach (var secondary in IsFetched ? Awaited(before, role.Snapshot(), hasRpoZero) : [])
        {
            MirrorRoleView view;
            try
            {
                view = await peers.RoleAsync(secondary);
            }
            catch (PeerException e)
            {
                throw Unconfirmed(secondary, e.Message);
            }

            // A new metadata leader may have the epoch of a promotion before it hears the role.
            if (view.Primary != role.ClusterId || view.Epoch > role.Metadata.Mirror?.Epoch)
            {
                throw Unconfirmed(secondary, $"it names {view.Primary} as the primary, in epoch {view.Epoch}");
            }
        }

        ApiException Unconfirmed(MirrorPeer secondary, string why) => new(
            ApiErrorCode.Unavailable,
            $"channel {log.Name}: cluster {secondary.ClusterId} may have been promoted, so nothing was written: {why}")
        {
            RetryAfterSeconds = 1,
        };
    }

    /// <summary>Waits until <paramref name="findLate"/> finds no secondary. It is asked again whenever one is heard.</summary>
    /// <param name="findLate">Finds a secondary to wait for.</param>
    /// <param name="what">What the error says of it.</param>
    /// <param name="waitsAgain">Is asked after each <see cref="TimeoutStreak.Wait"/>. The secondary counts as slow either way.</param>
    /// <exception cref="ApiException">Unavailable: it still finds one.</exception>
    public async Task WaitAsync(Func<RoleSnapshot, MirrorPeer?> findLate, string what, Func<MirrorPeer, bool>? waitsAgain = null)
    {
        var began = time.GetTimestamp();
        while (true)
        {
            var (moved, changed, metadata) = (_moved.Moved, role.Changed, role.MetadataMoved);
            if (role.Snapshot() is not { Mirror: { } mirror } now || findLate(now) is not { } late)
            {
                return;
            }

            if (TimeoutStreak.Wait - time.GetElapsedTime(began) is not { Ticks: > 0 } left)
            {
                _timedOut = new TimedOut(late.ClusterId, time.GetElapsedTime(0));
                if (waitsAgain?.Invoke(late) == true)
                {
                    began = time.GetTimestamp();
                    continue;
                }

                var isOfTopic = now.SyncPatterns is not null && !ExceedsLimit(late.ClusterId, mirror.MaxLagMs);
                var rule = isOfTopic ? "the topic has RPO 0" : $"maxLagMs is {mirror.MaxLagMs ?? 0}";
                throw new ApiException(
                    ApiErrorCode.Unavailable,
                    $"channel {log.Name}: cluster {late.ClusterId} {what} ({rule}). "
                    + $"If that cluster is gone and was not promoted, an operator runs `baton rpo off{(isOfTopic ? " --topic '*'" : "")}`")
                {
                    RetryAfterSeconds = 1,
                };
            }

            // While the configuration has RPO 0, no change of the metadata ends a wait.
            Task[] signals = mirror.MaxLagMs == 0 ? [moved, changed] : [moved, changed, metadata];
            await Waits.ForAnyAsync(signals, left, time, default);
        }
    }

    /// <summary>The secondaries that a change waits for.</summary>
    private static IReadOnlyList<MirrorPeer> Awaited(RoleSnapshot before, RoleSnapshot now, Func<RoleSnapshot, bool> hasRpoZero) =>
        hasRpoZero(now) || (now.IsCopy && hasRpoZero(before))
            ? (now.Mirror is PairRole.Secondary ? before : now).Mirror?.Secondaries ?? []
            : [];

    private TimeSpan AgeAfter(long lsn)
    {
        lock (_gate)
        {
            return lsn < log.LastDurableLsn && _written.Of(lsn + 1) is { } at ? time.GetElapsedTime(0) - at : TimeSpan.Zero;
        }
    }

    // If the whole pair waits, a witness acts on the writes that time out, so silence alone refuses none.
    private bool IsAway(string secondary, RoleSnapshot now) =>
        now.HasRpoZero(log.Name) && (LagOf(secondary) > AwayAfter || (!now.IsSynchronous && ProblemOf(secondary) is not null));

    private bool ExceedsLimit(string secondary, long? maxLagMs)
    {
        if (maxLagMs is not > 0)
        {
            return false;
        }

        var (bound, ack) = (TimeSpan.FromMilliseconds(maxLagMs.Value), Of(secondary));
        if (!IsFetched)
        {
            return LagOf(secondary) > bound;
        }

        // A new leader knows neither the silence nor the age of its log. A new partition gives the secondary time to create its own.
        var silence = ack is not null ? time.GetElapsedTime(ack.HeardAt) - (MetadataChannel.Is(log.Name) ? 2 * FetchWait : FetchWait)
            : _createdAt is { } createdAt ? time.GetElapsedTime(createdAt) - AwayAfter
            : TimeSpan.MaxValue;
        var keptLsn = ack?.KeptLsn ?? 0;
        return silence > bound || keptLsn < _openedLsn || AgeAfter(keptLsn) > bound;
    }

    private sealed record TimedOut(string Secondary, TimeSpan At);
}
