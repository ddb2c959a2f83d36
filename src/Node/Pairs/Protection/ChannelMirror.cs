using Baton.Core.Cluster;
using Baton.Core.Log.Retention;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Roles;
using Baton.Core.Pairs.Status;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Errors;
using Baton.Node.Cluster;
using Baton.Node.Log;

namespace Baton.Node.Pairs.Protection;

/// <summary>A led channel's role in mirroring, and how far the other clusters are.</summary>
internal sealed class ChannelMirror : IChannelObserver
{
    private readonly ChannelLog _log;
    private readonly MirrorRole _role;
    private long? _missedAtVersion;

    public ChannelMirror(ChannelLog log, PendingCommits pending, MirrorRole role, SharedPeerRoles peers, TimeProvider time)
    {
        (_log, _role) = (log, role);
        Secondaries = new SecondaryProgress(log, role, peers, time);
        Removals = new RemovalProgress(log, Secondaries, role, time);
        Copy = new CopyProgress(time);
        Cut = new PartitionCut(log, pending, role);
    }

    /// <summary>On a primary: how far the secondaries have the log.</summary>
    public SecondaryProgress Secondaries { get; }

    /// <summary>On a primary: whether they have its removals.</summary>
    public RemovalProgress Removals { get; }

    /// <summary>On a secondary: how far it has the primary's log.</summary>
    public CopyProgress Copy { get; }

    /// <summary>What a promotion would void of the log.</summary>
    public PartitionCut Cut { get; }

    /// <summary>HTTP transactions that this leader's gap has rolled back. Use it under the log's lock.</summary>
    public int RolledBackByGap { get; set; }

    /// <summary>The end of what is durable, without a time tick.</summary>
    public LogEnd DurableEnd
    {
        get
        {
            var (lsn, epochs) = (_log.LastDurableLsn, _log.Machine.End.Epochs);
            return new LogEnd(lsn, 0, epochs is [.., var last] && last.Lsn > lsn ? [.. epochs.Where(e => e.Lsn <= lsn)] : epochs);
        }
    }

    /// <summary>The last tombstone that its log lacks.</summary>
    public long RemovedTombstoneLsn => _log.Storage.Manifest.RemovedTombstoneLsn;

    private ErasureHold CutHold => new(KeepReason.Cut, Cut.Bounds()?.StableLsn + 1 ?? long.MaxValue);

    public void OnApplied(in AppliedRecord applied) => Cut.Apply(applied);

    public void OnDurable(in DurableAppend append)
    {
        Secondaries.Written(append.FirstLsn, append.LastLsn);
        if (_role.Mirror is PairRole.Secondary or { Secondaries.Count: > 0 })
        {
            _role.News.Pulse();
        }
    }

    public void OnEnded(LeadershipEnd reason) => _role.News.Pulse();

    /// <summary>The lowest LSN that mirroring needs; null where nothing may be deleted.</summary>
    public long? NeededFromLsn() => ErasureRule.NeededFromLsn(Holds());

    public IEnumerable<ErasureHold> Holds() => (_role.PlaceOf(_log.Name).Kind, _role.Mirror) switch
    {
        (ChannelKind.Unknown or ChannelKind.Retired, _) => [ErasureHold.Everything(KeepReason.Secondary)],
        (ChannelKind.Mirrored, not PairRole.Secondary and { Peers: var peers }) =>
            peers.SelectMany<MirrorPeer, ErasureHold>(p => Secondaries.Of(p.ClusterId) is { } ack
                ? [new(KeepReason.Secondary, ack.Lsn + 1), new(KeepReason.Cut, Math.Min(ack.Lsn, ack.Cut.StableLsn) + 1)]
                : [new(KeepReason.Secondary, 1)]).Append(CutHold),
        _ => [CutHold],
    };

    /// <summary>
    /// How it is mirrored under <paramref name="standing"/>. It is read under the log's lock: a write that was accepted before the
    /// node learnt that status is counted, and none can be accepted under an older one afterwards.
    /// </summary>
    public Task<ChannelMirrorStatus> StatusAsync(ReplicateStanding standing, ChannelPlace place) => _log.LockedAsync(() =>
    {
        var (machine, mirror) = (_log.Machine, standing.Role!);
        ChannelLink[] links = mirror is PairRole.Secondary secondary
            ? [Copy.LinkTo(secondary.Source.ClusterId) with { IsPartial = _log.Storage.Manifest.Start.IsPartial }]
            : [.. mirror.Peers.Select(p => LinkTo(p.ClusterId, standing.Version) with { LacksRemoval = Removals.IsUnaware(p.ClusterId) })];
        var hasGap = mirror is not PairRole.Secondary && place.Epoch > 0 && machine.Epoch == place.Epoch;
        return new ChannelMirrorStatus(
            _log.Name,
            _log.Term,
            hasGap ? machine.EpochGap!.PreviousLsn + machine.VoidedByEpoch : machine.LastLsn,
            hasGap ? RolledBackByGap : machine.OpenTransactionCount - machine.OpenKafkaTransactions.Count,
            links)
        {
            CompleteAt = Copy.CompleteAt,
            KnownMissing = Copy.Behind,
            SetAside = hasGap ? machine.VoidedByEpoch : BeyondCut(),
        };
    });

    /// <summary>The records that a secondary gets next come from a log without the tombstones through <paramref name="lsn"/>.</summary>
    public async Task NoteRemovedTombstoneAsync(long lsn)
    {
        if (lsn > RemovedTombstoneLsn)
        {
            await _log.SettledAsync(_log.Storage.NoteRemovedTombstoneAsync(lsn, CancellationToken.None));
        }
    }

    /// <summary>
    /// Before a secondary appends a batch from which the primary has removed records: no earlier time can be restored here. A primary
    /// removes nothing that an attached secondary lacks, so that is stored once for each configuration.
    /// </summary>
    public async Task NoteMissedRecordsAsync(long version)
    {
        if (_missedAtVersion != version)
        {
            await _log.SettledAsync(_log.Removals.RestartAsync(CancellationToken.None));
            _missedAtVersion = version;
        }
    }

    /// <summary>Stores how far ahead the primary is, so that any leader's gap skips its offsets.</summary>
    public async Task NotePrimaryBaseAsync(long lsn)
    {
        if (lsn > _log.Storage.Manifest.PrimaryBaseLsn)
        {
            await _log.SettledAsync(_log.Storage.NotePrimaryBaseAsync(lsn, CancellationToken.None));
        }
    }

    /// <summary>Moves a secondary's start to the primary's, but not beyond its own end.</summary>
    /// <exception cref="ApiException">The configuration has changed, or the log cannot be written.</exception>
    public async Task BeginAtAsync(LogStart ofPrimary, long version)
    {
        ThrowUnlessSecondary(version);
        var start = ofPrimary.Within(_log.LastDurableLsn);
        if (start.Lsn != _log.Storage.WantedFromLsn || start.IsPartial != _log.Storage.Manifest.Start.IsPartial)
        {
            await _log.SettledAsync(_log.Removals.MoveStartAsync(start, mayGoBack: true));
            _log.Progress.Pulse();
        }
    }

    /// <summary>
    /// Whether a Kafka consumer at <paramref name="lsn"/>, beyond the log's end, waits instead of being reset. It may have come from a
    /// cluster that was ahead of this one.
    /// </summary>
    public bool WaitsAt(long lsn)
    {
        var place = _role.PlaceOf(_log.Name);
        var end = DurableEnd;
        var nextLsn = (place.Epoch > end.Epoch ? end.LargeGapEnd(place.Epoch, _log.Storage.Manifest.PrimaryBaseLsn) : end.Lsn) + 1;
        return place.Kind == ChannelKind.Unknown
            || (place.Kind == ChannelKind.Mirrored && (_role.CheckWrite(place.State) is not null || lsn <= nextLsn));
    }

    /// <summary>Null where clients may change the channel as far as mirroring goes.</summary>
    public ApiError? CheckRole() => _role.CheckWrite(_log.Name, _role.PlaceOf(_log.Name), _log.Machine.Epoch);

    /// <summary>Null where this node ends the channel's transactions. No other cluster would in a topic that is not mirrored.</summary>
    public ApiError? CheckEndsTransactions() => _role.PlaceOf(_log.Name).Kind == ChannelKind.Excluded ? null : CheckRole();

    /// <summary>Null where clients may read the channel as far as mirroring goes. The salvage does not ask.</summary>
    public ApiError? CheckRead() => _role.PlaceOf(_log.Name) switch
    {
        { Kind: ChannelKind.Retired } => PartitionRefusals.Retired(_log.Name),
        var place when MayHaveTail(place) => PartitionRefusals.AwaitsGap(_log.Name),
        _ => null,
    };

    /// <summary>
    /// Whether this secondary's log may end with records that its primary lacks. A promotion writes a gap to every partition, so the log's
    /// epoch tells a new leader that it does not. A log in another epoch needs a fetch to show that.
    /// </summary>
    public bool MayHaveTail(ChannelPlace place)
    {
        // The metadata leader may have heard of the role before this node.
        if (_role.Standing is not { Role: { Topics: not null } mirror } standing || _log.LastDurableLsn == 0
            || (mirror is not PairRole.Secondary && !(place.State?.Version > standing.Version && place.State.IsCopy)))
        {
            return false;
        }

        return place.Kind == ChannelKind.Unknown
            || MirrorAccess.AwaitedSuccessor(mirror, place.State) is not null
            || (place.State is { IsCopy: true } state && DurableEnd.Epoch != place.Epoch && Copy.MatchedEpoch != state.Epoch);
    }

    /// <summary>Throws unless this cluster is a secondary under configuration <paramref name="version"/>.</summary>
    public void ThrowUnlessSecondary(long version)
    {
        if (_role.Standing is not { Role: PairRole.Secondary } standing || standing.Version != version)
        {
            throw MirrorAccess.Changing.ToException();
        }
    }

    private long BeyondCut()
    {
        if (_role.Metadata is { Mirror.IsCopy: true, Cut: null } || Cut.Bounds() is not { } cut)
        {
            return 0;
        }

        return _log.Machine.LastLsn - cut.KeptLsn;
    }

    private ChannelLink LinkTo(string secondary, long version)
    {
        if (!MetadataChannel.Is(_log.Name))
        {
            return Secondaries.LinkTo(secondary, version, _log.StartLsn, _log.Machine.LastLsn);
        }

        var link = Secondaries.LinkTo(secondary, version, startLsn: 1, _log.Machine.LastLsn);
        return link with { HasCut = Secondaries.Of(secondary) is { Coverage: not CutCoverage.None } };
    }
}
