using Baton.Core.Http.Messages;
using Baton.Core.Log.Wal;
using Baton.Core.Pairs.Protection;
using Baton.Core.Pairs.Roles;
using Baton.Core.Runtime.Errors;
using Baton.Node.Cluster;
using Baton.Node.Log;

namespace Baton.Node.Pairs.Protection;

/// <summary>How far clients may read a log.</summary>
/// <param name="Lsn">The last LSN for readers of everything.</param>
/// <param name="CommittedLsn">The last LSN for committed HTTP readers, who pass open transactions of the HTTP API.</param>
/// <param name="StableLsn">Every transaction with a record through here has an outcome that no promotion changes.</param>
internal sealed record ReadLimits(long Lsn, long CommittedLsn, long StableLsn)
{
    /// <summary>The previous leader may have shown more, so a reader that has got this far waits, and is told no end.</summary>
    public bool IsLowerBound { get; init; }
}

/// <summary>
/// The part of a led channel that clients may read.
/// <code>
/// a mirrored partition             readers stop at                        which moves with
/// with RPO 0                       what every promotion would keep        the secondaries' fetches, and the metadata
/// the same, under a new leader     the high watermark in the metadata     a fetch that confirms the whole log
/// on a secondary that has a cut    committed ones: the cut's stable LSN   the metadata
/// on a secondary, with a tail      nothing: they wait                     the gap, or a fetch that finds no tail
/// promoted, before its gap         that, and all at what the cut keeps    the gap
/// otherwise, and other channels    what is durable                        the log
/// </code>
/// <para>
/// A replica sees no confirmations. Under RPO 0 its readers stop at the high watermark in the metadata, which trails by
/// <c>Metadata:HighWatermarkIntervalMs</c>. A leader also reports the high watermark when a secondary disconnects.
/// </para>
/// </summary>
internal sealed class VisibleLog(ChannelLog log, ChannelMirror mirror, MirrorRole role) : IChannelObserver
{
    private readonly Lock _gate = new();
    private readonly ReadWatermark _watermark = new(log.Machine.LastLsn, log.Machine.LastConfirmedLsn);
    private bool _isWatching;

    /// <summary>Durable records are held back. Their producer may hear of their release before readers are woken.</summary>
    public bool HoldsBack => Volatile.Read(ref _isWatching);

    public void OnAppended(IReadOnlyList<WalRecord> records)
    {
        lock (_gate)
        {
            _watermark.Appended(log.Machine.LastLsn, log.Machine.LastConfirmedLsn);
        }
    }

    // Without readers, nothing else would move the watermark.
    public void OnDurable(in DurableAppend append)
    {
        lock (_gate)
        {
            _watermark.Advance(SafeLsn());
        }
    }

    /// <summary>Null while nothing may be read. <see cref="ChannelLog.Progress"/> is pulsed when they change.</summary>
    /// <param name="fromLsn">Where the reader is; by default it wants the end.</param>
    public ReadLimits? Limits(long fromLsn = long.MaxValue)
    {
        lock (_gate)
        {
            var (limits, isHeld) = Evaluate();
            if (isHeld && !_isWatching)
            {
                _isWatching = true;
                _ = WatchAsync(limits);
            }

            return limits is { IsLowerBound: true } && Math.Max(fromLsn, 1) > limits.StableLsn ? null : limits;
        }
    }

    /// <summary>The limits, for a reader that cannot wait.</summary>
    /// <exception cref="ApiException">Unavailable: there are none yet. NotFound: the topic is retired.</exception>
    public ReadLimits RequireLimits(long fromLsn = long.MaxValue)
    {
        if (Limits(fromLsn) is { } limits)
        {
            return limits;
        }

        var refusal = mirror.CheckRead() ?? new ApiError(
            ApiErrorCode.Unavailable,
            $"channel {log.Name} has a new leader, which serves its newest records under RPO 0 once every secondary has confirmed them. "
            + $"If a secondary is gone and was not promoted, an operator runs `baton rpo off{(role.IsSynchronous ? "" : " --topic '*'")}`");
        throw refusal.ToExceptionWithRetryAfter();
    }

    // A leader reports to the metadata only what it shows to readers, so that outlasts it.
    private long SafeLsn()
    {
        var (durableLsn, now) = (log.LastDurableLsn, role.Snapshot());
        return now.HasRpoZero(log.Name) && now.PlaceOf(log.Name) is { Kind: not ChannelKind.Plain } place
            ? Math.Min(durableLsn, Math.Max(mirror.Secondaries.HighestKeptLsn, place.HighWatermark))
            : durableLsn;
    }

    private (ReadLimits? Limits, bool IsHeld) Evaluate()
    {
        // In this order: the configuration that makes a primary the secondary also lifts the limit that kept readers from its tail.
        var found = FindLimits();
        return mirror.CheckRead() is { } refusal ? (null, refusal.Code == ApiErrorCode.Unavailable) : found;
    }

    private (ReadLimits? Limits, bool IsHeld) FindLimits()
    {
        var (confirmedLsn, durableLsn) = (log.ConfirmedLsn, log.LastDurableLsn);
        var watermark = _watermark.Advance(SafeLsn());
        if (!role.LimitsReads(log.Name, Isolation.Committed))
        {
            return (new(durableLsn, durableLsn, confirmedLsn), false);
        }

        var reportedLsn = watermark is null ? Math.Min(durableLsn, role.PlaceOf(log.Name).HighWatermark) : 0;
        var (lsn, stableLsn) = watermark ?? (reportedLsn, reportedLsn);

        // A promotion's gap lowers the confirmed LSN before it lifts the cut, so they are read in the other order.
        var cut = mirror.Cut.Bounds();
        if (cut is not null && role.LimitsReads(log.Name, Isolation.All))
        {
            lsn = Math.Min(lsn, cut.KeptLsn);
        }

        var committedLsn = Math.Min(lsn, cut?.StableLsn ?? lsn);
        stableLsn = Math.Min(Math.Min(stableLsn, committedLsn), log.ConfirmedLsn);
        return (new(lsn, committedLsn, stableLsn) { IsLowerBound = watermark is null }, watermark is null || committedLsn < durableLsn);
    }

    // Runs only while durable records are held back, so that a change of the metadata does not wake the readers of every partition.
    private async Task WatchAsync(ReadLimits? seen)
    {
        while (true)
        {
            Task[] signals = [mirror.Secondaries.Moved, mirror.Copy.MatchChanged, role.Changed, role.MetadataMoved, log.WaitEndAsync()];
            lock (_gate)
            {
                var (limits, isHeld) = Evaluate();
                if (limits != seen)
                {
                    log.Progress.Pulse();
                }

                (seen, _isWatching) = (limits, isHeld && !log.Ended);
                if (!_isWatching)
                {
                    return;
                }
            }

            await Task.WhenAny(signals);
        }
    }
}
