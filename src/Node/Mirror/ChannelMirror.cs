using Baton.Core.Api;
using Baton.Core.Channels;
using Baton.Core.Mirror;
using Baton.Core.Replication;
using Baton.Core.Topics;
using Baton.Node.Channels;
using Baton.Storage.Wal;

namespace Baton.Node.Mirror;

/// <summary>A led channel's part in mirroring: its role, its position, and its status towards the other clusters.</summary>
internal sealed class ChannelMirror(LedChannel led, ChannelMachine machine, IWalWriter writer, WalStore store, ChannelSurroundings around)
    : IChannelObserver
{
    /// <summary>The end of what is durable, without a time tick.</summary>
    public LogEnd DurableEnd
    {
        get
        {
            var (lsn, epochs) = (led.LastDurableLsn, machine.End.Epochs);
            return new LogEnd(lsn, 0, epochs is [.., var last] && last.Lsn > lsn ? [.. epochs.Where(e => e.Lsn <= lsn)] : epochs);
        }
    }

    /// <summary>The last tombstone that its log lacks.</summary>
    public long RemovedTombstoneLsn => writer.Manifest.RemovedTombstoneLsn;

    private long NeededByCut => led.Cut.Bounds()?.StableLsn + 1 ?? long.MaxValue;

    public void OnDurable(in AppliedAppend append)
    {
        led.Secondaries.Written(append.FirstLsn);
        if (around.Mirror.Mirror is { Secondaries.Count: > 0 })
        {
            around.Mirror.News.Pulse();
        }
    }

    /// <summary>Where a partition is, for a request to another cluster.</summary>
    public Task<PartitionPosition> PositionAsync(int partition) => led.LockedAsync(() => new PartitionPosition(
        partition, machine.End, led.LastDurableLsn, writer.WantedFromLsn, led.Cleanup.Compaction.ThroughLsn, RemovedTombstoneLsn)
    {
        Cut = led.Cut.Bounds(),
    });

    /// <summary>
    /// How it is mirrored under <paramref name="standing"/>. It is read under the channel's lock: a write that was accepted before the
    /// node learnt that status is counted, and none can be accepted under an older one afterwards.
    /// </summary>
    public Task<ChannelMirrorStatus> StatusAsync(ReplicateStanding standing, ChannelPlace place) => led.LockedAsync(() =>
    {
        var mirror = standing.Mirror!;
        var hasGap = mirror.Source is null && place.Epoch > 0 && machine.Epoch == place.Epoch;
        var start = led.Metadata is null ? led.StartLsn : 1;
        return new ChannelMirrorStatus(
            led.Name,
            led.Term,
            hasGap ? machine.EpochGap!.PreviousLsn + machine.VoidedByEpoch : machine.LastLsn,
            hasGap ? led.RolledBackByGap : machine.OpenTransactionCount - machine.OpenKafkaTransactions.Count,
            mirror.Source is { } primary
                ? [led.Copy.LinkTo(primary)]
                : [.. mirror.Peers.Select(p => LinkTo(p.ClusterId))])
        {
            CompleteAt = led.Copy.CompleteAt,
            KnownMissing = led.Copy.Behind,
            SetAside = hasGap ? machine.VoidedByEpoch
                : around.Mirror.Metadata is { Mirror.IsCopy: true, Cut: null } ? 0
                : machine.LastLsn - led.Cut.Bounds()?.KeptLsn ?? 0,
        };

        ChannelLink LinkTo(string secondary) => led.Secondaries.LinkTo(secondary, standing.Version, start, machine.LastLsn) with
        {
            HasCut = led.Metadata is null ? null : led.Secondaries.Of(secondary)?.Cut is not null,
        };
    });

    /// <summary>The records that a secondary gets next come from a log without the tombstones through <paramref name="lsn"/>.</summary>
    public Task NoteRemovedTombstoneAsync(long lsn) =>
        lsn > RemovedTombstoneLsn ? led.SettledAsync(writer.NoteRemovedTombstoneAsync(lsn, CancellationToken.None)) : Task.CompletedTask;

    /// <summary>Moves a secondary's start to the primary's, but not beyond its own end.</summary>
    /// <exception cref="ApiException">The configuration has changed, or the log cannot be written.</exception>
    public async Task BeginAtAsync(LogStart ofPrimary, long version)
    {
        ThrowUnlessSecondary(version);
        if (ofPrimary.Within(led.LastDurableLsn) is var start && start.Lsn != writer.WantedFromLsn)
        {
            await led.SettledAsync(writer.BeginAtAsync(start, CancellationToken.None));
            led.Progress.Pulse();
        }
    }

    /// <summary>Asks storage whether this node still leads. A replaced leader has an older log than its secondaries may have.</summary>
    /// <exception cref="ApiException">NotLeader.</exception>
    public async Task ConfirmLeadershipAsync(CancellationToken ct)
    {
        if (await store.ReadTermAsync(led.Name, ct) != led.Term)
        {
            throw around.NotLeader(led.Name);
        }
    }

    /// <summary>
    /// Whether a Kafka consumer at <paramref name="lsn"/>, beyond the log's end, waits instead of being reset. It may have come from a
    /// cluster that was ahead of this one.
    /// </summary>
    public bool WaitsAt(long lsn)
    {
        var place = around.Mirror.PlaceOf(led.Name);
        var end = DurableEnd;
        var nextLsn = (place.Epoch > end.Epoch ? end.LargeGapEnd(place.Epoch) : end.Lsn) + 1;
        return place.Kind == ChannelKind.Unknown
            || (place.Kind == ChannelKind.Mirrored && (around.Mirror.CheckWrite(place.State) is not null || lsn <= nextLsn));
    }

    /// <summary>Null where clients may change the channel as far as mirroring goes.</summary>
    public ApiError? CheckRole() => around.Mirror.CheckWrite(led.Name, around.Mirror.PlaceOf(led.Name), machine.Epoch);

    /// <summary>Null where clients may read the channel as far as mirroring goes. The salvage does not ask.</summary>
    public ApiError? CheckRead() => around.Mirror.PlaceOf(led.Name) switch
    {
        { Kind: ChannelKind.Retired } => PartitionRefusals.Retired(led.Name),
        var place when MayHaveTail(place) => PartitionRefusals.AwaitsGap(led.Name),
        _ => null,
    };

    /// <summary>
    /// Whether this secondary's log may end with records that its primary lacks. A promotion writes a gap to every partition, so the log's
    /// epoch tells a new leader that it does not. A log in another epoch needs a fetch to show that.
    /// </summary>
    public bool MayHaveTail(ChannelPlace place)
    {
        // The metadata leader may have heard of the role before this node.
        if (around.Heard.Now is not { Mirror: { Topics: not null } role } standing || led.LastDurableLsn == 0
            || (role.Source is null && !(place.State?.Version > standing.Version && place.State.IsCopy)))
        {
            return false;
        }

        return place.Kind == ChannelKind.Unknown
            || MirrorAccess.AwaitedSuccessor(role, place.State) is not null
            || (place.State is { IsCopy: true } state && DurableEnd.Epoch != place.Epoch && led.Copy.MatchedEpoch != state.Epoch);
    }

    /// <summary>The lowest LSN that mirroring needs; null where nothing may be deleted.</summary>
    public long? NeededFromLsn() => (around.Mirror.PlaceOf(led.Name).Kind, around.Mirror.Mirror) switch
    {
        (ChannelKind.Unknown or ChannelKind.Retired, _) => null,
        (ChannelKind.Mirrored, { Source: null, Peers: var peers }) =>
            peers.Select(p => led.Secondaries.Of(p.ClusterId) is { } ack ? Math.Min(ack.Lsn, ack.Cut?.StableLsn ?? ack.Lsn) + 1 : 1)
                .Append(NeededByCut).Min(),
        _ => NeededByCut,
    };

    /// <summary>Throws unless this cluster is a secondary under configuration <paramref name="version"/>.</summary>
    public void ThrowUnlessSecondary(long version)
    {
        if (around.Heard.Now is not { Mirror.Source: not null } standing || standing.Version != version)
        {
            throw MirrorAccess.Changing.ToException();
        }
    }
}
