using Baton.Core.Api;
using Baton.Core.Channels;
using Baton.Core.Metadata;
using Baton.Core.Mirror;
using Baton.Core.Replication;
using Baton.Core.Time;
using Baton.Core.Wal;
using Baton.Node.Mirror;

namespace Baton.Node.Channels;

/// <content>What mirroring needs of a channel in its turn: the role check before a write, the gap, and the primary's records.</content>
internal sealed partial class LedChannel
{
    private int _rolledBackByGap;

    /// <summary>How far the secondaries have it.</summary>
    public SecondaryProgress Secondaries { get; }

    /// <summary>How far it has its primary.</summary>
    public CopyProgress Copy { get; }

    /// <summary>The end of what is durable, without a time tick.</summary>
    public LogEnd DurableEnd
    {
        get
        {
            var (lsn, epochs) = (LastDurableLsn, _machine.End.Epochs);
            return new LogEnd(lsn, 0, epochs is [.., var last] && last.Lsn > lsn ? [.. epochs.Where(e => e.Lsn <= lsn)] : epochs);
        }
    }

    /// <summary>The first LSN that the storage still has.</summary>
    public long FirstLsn => _writer.Manifest.FirstStoredLsn;

    /// <summary>Where it begins for readers.</summary>
    public long StartLsn => _writer.FirstWantedLsn;

    /// <summary>Its void tails.</summary>
    public IReadOnlyList<LsnRange> Voids => _machine.Voids;

    /// <summary>Where a partition is, for a request to another cluster.</summary>
    public Task<PartitionPosition> PositionAsync(int partition) => InTurnAsync(() => new PartitionPosition(
        partition, _machine.End, LastDurableLsn, _writer.WantedFromLsn, Cleanup.Compaction.ThroughLsn, RemovedTombstoneLsn));

    /// <summary>The metadata with every command that was accepted so far.</summary>
    public Task<MetadataState> MetadataHeadAsync() => InTurnAsync(() => _metadata!.Head);

    /// <summary>
    /// How it is mirrored under <paramref name="standing"/>. It is read in the channel's turn: a write that was accepted before the node
    /// heard that standing is counted, and none can be accepted under an older one afterwards.
    /// </summary>
    public Task<ChannelMirrorStatus> MirrorStatusAsync(ReplicateStanding standing, ChannelPlace place) => InTurnAsync(() =>
    {
        var mirror = standing.Mirror!;
        var hasGap = mirror.Source is null && place.Epoch > 0 && _machine.Epoch == place.Epoch;
        var start = _metadata is null ? StartLsn : 1;
        return new ChannelMirrorStatus(
            Name,
            Term,
            hasGap ? _machine.End.Epochs[^1].PreviousLsn : _machine.LastLsn,
            hasGap ? _rolledBackByGap : _machine.OpenTransactionCount,
            mirror.Source is { } primary
                ? [Copy.LinkTo(primary)]
                : [.. mirror.Peers.Select(p => Secondaries.LinkTo(p.ClusterId, standing.Version, start, _machine.LastLsn))])
        {
            CompleteAt = Copy.CompleteAt,
            KnownMissing = Copy.Behind,
        };
    });

    /// <summary>Writes the gap of the cluster's epoch, where the log lacks it.</summary>
    /// <exception cref="ApiException">The partition takes no writes now.</exception>
    public async Task BeginEpochAsync()
    {
        await EnterAsync();
        Task durable;
        try
        {
            await AdmitAsync();
            durable = _tail;
        }
        finally
        {
            _exclusive.Release();
        }

        await SettledAsync(durable);
    }

    /// <summary>Appends a batch of the primary. Returns when it is queued, with the task that completes when it is durable.</summary>
    /// <param name="batch">The batch.</param>
    /// <param name="version">The configuration version under which it was fetched.</param>
    /// <exception cref="ApiException">It does not continue the log, or the configuration has changed since.</exception>
    public async Task<Task> AppendMirroredAsync(WalBatch batch, long version)
    {
        await EnterAsync();
        try
        {
            ThrowUnlessCopy(version);
            Secondaries.Forget();
            return SettledAsync(await PutAsync(_machine.PrepareMirrored(batch)));
        }
        finally
        {
            _exclusive.Release();
        }
    }

    /// <summary>Has a copy begin where the primary's partition does, as far as it has got.</summary>
    /// <exception cref="ApiException">The configuration has changed, or the log cannot be written.</exception>
    public async Task BeginAtAsync(long startLsn, long version)
    {
        ThrowUnlessCopy(version);
        if (Math.Min(startLsn, LastDurableLsn + 1) is var start && start != _writer.WantedFromLsn)
        {
            await SettledAsync(_writer.BeginAtAsync(start, CancellationToken.None));
        }
    }

    /// <summary>Asks the storage whether this node still leads. A replaced leader has an older log than its secondaries may have.</summary>
    /// <exception cref="ApiException">NotLeader.</exception>
    public async Task ConfirmLeadershipAsync(CancellationToken ct)
    {
        if (await _store.ReadTermAsync(Name, ct) != Term)
        {
            throw _around.NotLeader(Name);
        }
    }

    /// <summary>
    /// Whether a Kafka consumer at <paramref name="lsn"/>, beyond the log's end, waits instead of being reset. It may have come from a
    /// cluster that was ahead of this one.
    /// </summary>
    public bool WaitsAt(long lsn)
    {
        var place = _around.Mirror.PlaceOf(Name);
        var end = DurableEnd;
        var nextLsn = end.Lsn + ((place.Epoch - end.Epoch) * LogGap.LsnsPerEpoch) + 1;
        return place.Kind == ChannelKind.Unknown
            || (place.Kind == ChannelKind.Mirrored && (_around.Mirror.CheckWrite(place.State) is not null || lsn <= nextLsn));
    }

    /// <summary>Null where clients may change the channel as far as mirroring goes.</summary>
    public ApiError? CheckRole() => _around.Mirror.CheckWrite(Name, _around.Mirror.PlaceOf(Name), _machine.Epoch);

    /// <summary>In the channel's turn, before a record of this cluster's own.</summary>
    private async ValueTask<ChannelKind> AdmitAsync()
    {
        var place = _around.Mirror.PlaceOf(Name);
        if (_around.Mirror.CheckWrite(Name, place, _machine.Epoch) is { } refusal)
        {
            throw new ApiException(refusal) { RetryAfterSeconds = refusal.Code == ApiErrorCode.Unavailable ? 1 : null };
        }

        if (_machine.PrepareEpoch(place.Epoch) is { } gap)
        {
            _rolledBackByGap = _machine.OpenTransactionCount;
            _ = await PutAsync(gap);
        }

        return place.Kind;
    }

    /// <summary>A client's write under a bound on lag.</summary>
    private async Task<TAnswer> WriteBoundedAsync<TAnswer>(
        MirrorStanding mirror, Func<Moment, Prepared<TAnswer>> prepare, Func<IReadOnlyList<WalRecord>, ApiError?>? check)
        where TAnswer : class
    {
        // A client that belongs elsewhere is told so, not kept waiting.
        if (CheckRole() is null && _around.Heard.Now?.Superseded is null)
        {
            await Secondaries.AdmitAsync();
        }

        var lsn = 0L;
        var answer = await ChangeAsync(Writer.Client, Prepare, check);
        await Secondaries.ConfirmAsync(lsn, mirror);
        return answer;

        Prepared<TAnswer> Prepare(Moment now)
        {
            var prepared = prepare(now);
            lsn = prepared.DurableLsn;
            return prepared;
        }
    }

    /// <summary>The lowest LSN that mirroring needs; null where nothing may be deleted.</summary>
    private long? MirrorNeedsFromLsn() => (_around.Mirror.PlaceOf(Name).Kind, _around.Mirror.Mirror) switch
    {
        (ChannelKind.Unknown or ChannelKind.Retired, _) => null,
        (ChannelKind.Mirrored, { Source: null, Peers: var peers }) =>
            peers.Select(p => Secondaries.Of(p.ClusterId)?.Lsn + 1 ?? 1).Append(long.MaxValue).Min(),
        _ => long.MaxValue,
    };

    private void ThrowUnlessCopy(long version)
    {
        if (_around.Heard.Now is not { Mirror.Source: not null } standing || standing.Version != version)
        {
            throw MirrorAccess.Changing.ToException();
        }
    }

    private async Task<T> InTurnAsync<T>(Func<T> read)
    {
        await _exclusive.WaitAsync();
        try
        {
            ThrowIfEnded();
            return read();
        }
        finally
        {
            _exclusive.Release();
        }
    }

    /// <summary>Who asks for a change, which decides what it is checked against.</summary>
    private enum Writer
    {
        /// <summary>The role of the channel, whatever its kind.</summary>
        Client,

        /// <summary>The role of a mirrored partition.</summary>
        Broadcast,

        /// <summary>Nothing: a configuration, or metadata, which has its own check.</summary>
        Cluster,
    }
}
