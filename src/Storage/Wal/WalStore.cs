using System.Runtime.CompilerServices;
using Baton.Core.Ids;
using Baton.Storage.Cache;
using Baton.Storage.Wal.Journals;
using Microsoft.Extensions.Logging;

namespace Baton.Storage.Wal;

/// <summary>The logs of a cluster's channels, in one storage account.</summary>
public sealed class WalStore
{
    private readonly IWalStorage _storage;
    private readonly AzureWalStorage? _azure;
    private readonly WalOptions _options;
    private readonly WalRetry _retry;
    private readonly WalFence _fence;
    private readonly WalLogReader _reader;
    private readonly WalRecovery _recovery;
    private readonly WalSweep _sweep;
    private readonly WalHistoryKeeper _history;
    private readonly WalDiscard _discard;
    private readonly TimeProvider _time;
    private readonly ILogger _logger;

    /// <summary>The logs in <paramref name="storage"/>.</summary>
    /// <exception cref="InvalidOperationException">An option makes no sense.</exception>
    public WalStore(BatonStorage storage, WalOptions options, TimeProvider time, ILoggerFactory loggers, Random? jitter = null)
        : this(new AzureWalStorage(storage), options, time, loggers, jitter)
    {
    }

    internal WalStore(IWalStorage storage, WalOptions options, TimeProvider time, ILoggerFactory loggers, Random? jitter = null)
    {
        ArgumentNullException.ThrowIfNull(options);
        options.Validate();
        _azure = storage as AzureWalStorage;
        _options = options;
        _time = time;
        Cache = new BlockCache(time);
        JournalBytes = new WriteRate(TimeSpan.FromMinutes(1), time);
        JournalWrites = new WriteRate(TimeSpan.FromSeconds(5), time);
        _retry = new WalRetry(options, time, jitter);
        _fence = new WalFence(storage, _retry, time);
        Directory = new DirectoryClient(storage, _retry);
        _storage = storage = SegmentRouter.ByDirectory(storage, Directory);
        Journals = new JournalReader(storage, _retry, Directory);
        _reader = new WalLogReader(storage, _retry, Journals, options) { Failures = new WalReadFailures(time) };
        _logger = loggers.CreateLogger<WalStore>();
        var snapshots = new WalSnapshots(storage, _retry);
        _recovery = new WalRecovery(storage, _retry, _reader.Index, snapshots, options.ReadRangeBytes, _logger);
        _sweep = new WalSweep(storage, _retry);
        _history = new WalHistoryKeeper(storage, _retry, _fence, _reader, snapshots, _sweep, options, time);
        _discard = new WalDiscard(storage, _sweep, Directory, _retry, time);
    }

    /// <summary>Makes the id by which an opening of a log or journal recognises its own writes.</summary>
    public IdSource Ids { get; init; } = IdSource.Secure;

    /// <summary>
    /// Asked before a block above 4 MiB is written to an open segment; null means yes. After a no it goes in one append, as in versions
    /// before 0.4.0, which cannot read a segment that ends in a part of one. Set it before the first log is opened.
    /// </summary>
    public Func<bool>? MaySplitBlocks
    {
        get => _fence.MaySplitBlocks;
        set => _fence.MaySplitBlocks = value;
    }

    /// <summary>What this process has failed to read.</summary>
    public WalReadFailures ReadFailures => _reader.Failures;

    /// <summary>Batches of the logs that this process leads.</summary>
    public BlockCache Cache { get; }

    /// <summary>The local disk for unflushed batches that exceed the memory; null for none. Set it before a log is opened.</summary>
    public SpillFiles? Spill { get; set; }

    /// <summary>
    /// A successor may be of a version before 0.4.0, which cannot read table segments and loads a backlog into memory whole. Set by the
    /// node; false anyway once the cluster has had a table segment.
    /// </summary>
    public bool MayHaveOlderNodes { get => field && !Directory.Known.UsesTable; set; }

    /// <summary>The pace of the metadata log. It is zero only if the node is not paced at all.</summary>
    public TimeSpan Pace => WritePace.OfMetadata(_options);

    /// <summary>How many nodes of the cluster lead partitions, and so share its write budget. Set by the node.</summary>
    public int Leaders { get; set; } = WritePace.MaxShares;

    /// <summary>What the other leaders write together. Set by the metadata leader, and infinite on other nodes.</summary>
    public double OtherWritesPerSecond { get; set; } = double.PositiveInfinity;

    /// <summary>The pace of this node's journal in blobs.</summary>
    public WritePace JournalPace => WritePace.OfJournal(_options, Leaders, OtherWritesPerSecond);

    /// <summary>The batches that this node has written to its journal, averaged over about a minute.</summary>
    public long JournalBytesPerSecond => (long)JournalBytes.PerSecond;

    /// <summary>The blocks that this node has written to its journal, averaged over a few seconds.</summary>
    public double JournalWritesPerSecond => Math.Round(JournalWrites.PerSecond, 1);

    internal WriteRate JournalBytes { get; }

    internal WriteRate JournalWrites { get; }

    internal IWalStorage Storage => _storage;

    internal WalOptions Options => _options;

    internal WalRetry Retry => _retry;

    internal WalFence Fence => _fence;

    internal WalLogReader Reader => _reader;

    internal WalRecovery Recovery => _recovery;

    internal DirectoryClient Directory { get; }

    internal JournalReader Journals { get; }

    internal TimeProvider Time => _time;

    internal string NewOpenId() => Ids.NewGuid().ToString("N");

    internal ILogger Logger => _logger;

    /// <summary>Creates the container and the table unless they are there.</summary>
    public async Task PrepareAsync(CancellationToken cancellationToken)
    {
        if (_azure is not null)
        {
            await _azure.PrepareAsync(cancellationToken).ConfigureAwait(false);
            await (_options.LowLatency ? _azure.PrepareTableSegmentsAsync(cancellationToken) : Task.CompletedTask).ConfigureAwait(false);
        }
    }

    /// <summary>Takes a channel over: whoever wrote to it before can append no more, and the newest usable snapshot and every record behind it are handed on in order.</summary>
    /// <param name="channel">The channel.</param>
    /// <param name="term">The term; must be above the channel's present one.</param>
    /// <param name="owner">Who opens, for people to read.</param>
    /// <param name="replay">Is given the log before this returns; null to take the channel over without looking at what it holds.</param>
    /// <param name="cancellationToken">Gives up; the channel is then in need of another, higher, opening.</param>
    /// <returns>
    /// The writer. It may be fenced or faulted already, since the last step, by which the new segment comes into the manifest, goes on
    /// beside the first appends: then none of them is acknowledged.
    /// </returns>
    /// <exception cref="WalTermRefusedException">The channel's term is not below <paramref name="term"/>.</exception>
    /// <exception cref="WalFencedException">Another opener came in between.</exception>
    /// <exception cref="WalDamagedException">The log cannot be read to its end, or its beginning is deleted and no snapshot can be used.</exception>
    /// <exception cref="WalFaultedException">The storage did not answer.</exception>
    /// <exception cref="WalJournalledException">Only a journal can open it. Nothing was changed or replayed.</exception>
    public Task<WalWriter> OpenAsync(string channel, long term, string owner, WalReplay? replay, CancellationToken cancellationToken) =>
        OpenAsync(channel, term, owner, NewOpenId(), replay, termAt: null, cancellationToken);

    /// <summary>Opens the own log of a journalled channel. <paramref name="termAt"/> gives the term of the record at an LSN.</summary>
    internal Task<WalWriter> OpenForFlushesAsync(
        string channel, long term, string owner, string openId, Func<long, long> termAt, CancellationToken cancellationToken) =>
        OpenAsync(channel, term, owner, openId, replay: null, termAt, cancellationToken);

    private async Task<WalWriter> OpenAsync(
        string channel,
        long term,
        string owner,
        string openId,
        WalReplay? replay,
        Func<long, long>? termAt,
        CancellationToken cancellationToken)
    {
        ChannelName.Check(channel);
        ArgumentOutOfRangeException.ThrowIfLessThan(term, 1);
        ArgumentException.ThrowIfNullOrWhiteSpace(owner);
        VersionedManifest held;
        using (WalTrace.Step("Fence"))
        {
            held = await _fence.ClaimAsync(channel, term, owner, openId, termAt is not null, cancellationToken).ConfigureAwait(false);
        }

        _reader.Note(held.Manifest);
        WalRecovered recovered;
        WalSegmentAppender segment;
        using (WalTrace.Step("Replay"))
        {
            (recovered, segment) = await SettleAsync(held.Manifest, replay, termAt ?? (_ => term), cancellationToken).ConfigureAwait(false);
        }

        _logger.Log(
            termAt is null ? LogLevel.Information : LogLevel.Debug,
            "Opened channel {Channel} at term {Term} for {Owner}: next LSN {NextLsn}, {Segments} segments",
            channel,
            term,
            owner,
            recovered.NextLsn,
            held.Manifest.Segments.Count + 1);
        _reader.Index.Restore(channel, replay?.SeekIndex?.Invoke());
        var tail = recovered.Tail is null ? null : _reader.Index.WithPlaces(channel, recovered.Tail);
        return new WalWriter(
            this,
            held,
            segment,
            token => _fence.ListSegmentAsync(held, tail, segment.Segment, recovered.DamagedSnapshots, token),
            _history);
    }

    /// <summary>Records in order, checked, from <paramref name="fromLsn"/> to <paramref name="throughLsn"/> or to the present end of the log.</summary>
    /// <exception cref="WalTrimmedException"><paramref name="fromLsn"/> is below the retained history.</exception>
    /// <exception cref="WalDamagedException">A record in the range cannot be read; those before it have been given.</exception>
    /// <exception cref="WalFaultedException">The storage did not answer.</exception>
    public IAsyncEnumerable<WalEntry> ReadAsync(string channel, long fromLsn, long throughLsn, CancellationToken cancellationToken)
    {
        ChannelName.Check(channel);
        ArgumentOutOfRangeException.ThrowIfLessThan(fromLsn, 1);
        return _reader.ReadAsync(WalReadKind.Records, channel, fromLsn, throughLsn, cancellationToken);
    }

    /// <summary>As <see cref="ReadAsync"/>, but LSNs that are compacted come from the compacted segments.</summary>
    public IAsyncEnumerable<WalEntry> ReadCompactedAsync(string channel, long fromLsn, long throughLsn, CancellationToken cancellationToken)
    {
        ChannelName.Check(channel);
        ArgumentOutOfRangeException.ThrowIfLessThan(fromLsn, 1);
        return _reader.ReadAsync(WalReadKind.Compacted, channel, fromLsn, throughLsn, cancellationToken);
    }

    /// <summary>What a record is known by, without its value; null where the log does not have it yet.</summary>
    /// <exception cref="WalTrimmedException">It is below the retained history, and not the last record there.</exception>
    /// <exception cref="WalDamagedException">It cannot be read.</exception>
    /// <exception cref="WalFaultedException">The storage did not answer.</exception>
    public Task<LogPosition?> ReadPositionAsync(string channel, long lsn, CancellationToken cancellationToken)
    {
        ChannelName.Check(channel);
        ArgumentOutOfRangeException.ThrowIfLessThan(lsn, 1);
        return _reader.PositionAsync(channel, lsn, cancellationToken);
    }

    /// <summary>Batches in order, checked, from the one that holds <paramref name="fromLsn"/> to the one that holds <paramref name="throughLsn"/>, or to the present end of the log.</summary>
    /// <remarks>For who keeps the bytes as they are: lengths and CRCs are checked, records are not looked at.</remarks>
    /// <exception cref="WalTrimmedException"><paramref name="fromLsn"/> is below the retained history.</exception>
    /// <exception cref="WalDamagedException">A batch in the range cannot be read; those before it have been given.</exception>
    /// <exception cref="WalFaultedException">The storage did not answer.</exception>
    public IAsyncEnumerable<WalRawBatch> ReadBatchesAsync(string channel, long fromLsn, long throughLsn, CancellationToken cancellationToken)
    {
        ChannelName.Check(channel);
        ArgumentOutOfRangeException.ThrowIfLessThan(fromLsn, 1);
        return _reader.BatchesAsync(WalReadKind.Batches, channel, fromLsn, throughLsn, cancellationToken);
    }

    /// <summary>The channel's manifest, or null when it was never opened.</summary>
    /// <exception cref="WalFaultedException">The storage did not answer.</exception>
    public async Task<WalManifest?> ReadManifestAsync(string channel, CancellationToken cancellationToken)
    {
        ChannelName.Check(channel);
        var read = await _retry.RunAsync("read the manifest", token => _storage.ReadManifestAsync(channel, token), cancellationToken).ConfigureAwait(false);
        return read?.Manifest;
    }

    /// <summary>What the channel holds by its storage, or null when it was never opened.</summary>
    /// <exception cref="WalDamagedException">The end of the log cannot be read.</exception>
    /// <exception cref="WalFaultedException">The storage did not answer.</exception>
    public async Task<WalHistory?> ReadHistoryAsync(string channel, CancellationToken cancellationToken)
    {
        var (history, isJournalled) = await ReadOwnHistoryAsync(channel, cancellationToken).ConfigureAwait(false);
        if (isJournalled)
        {
            var unflushed = ReadBatchesAsync(channel, history!.CommittedLsn + 1, long.MaxValue, cancellationToken);
            await foreach (var batch in unflushed.ConfigureAwait(false))
            {
                history = history with { HeadLsn = batch.LastLsn, CommittedLsn = batch.LastLsn };
            }
        }

        return history;
    }

    /// <summary>Whether the damage is in a journal, and the channel's own log has the missing records by now.</summary>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public async Task<bool> IsRescuedAsync(WalDamagedException damage, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(damage);
        if (damage.LastMissingLsn is not { } lastLsn || !damage.Segment.StartsWith(JournalFormat.Folder, StringComparison.Ordinal))
        {
            return false;
        }

        var (own, _) = await ReadOwnHistoryAsync(damage.Channel, cancellationToken).ConfigureAwait(false);
        return own?.CommittedLsn >= lastLsn;
    }

    /// <summary>The term of the channel's last opener; 0 when it was never opened.</summary>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public async Task<long> ReadTermAsync(string channel, CancellationToken cancellationToken) =>
        await ReadManifestAsync(channel, cancellationToken).ConfigureAwait(false) switch
        {
            { IsJournalled: true } manifest =>
                Math.Max(manifest.Term, (await Directory.ReadAsync(cancellationToken).ConfigureAwait(false)).TermOf(channel)),
            var manifest => manifest?.Term ?? 0,
        };

    /// <summary>The terms of all channels that journals hold now, by one call: 0 for any other channel.</summary>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public async Task<Func<string, long>> ReadJournalledTermsAsync(CancellationToken cancellationToken) =>
        (await Directory.ReadAsync(cancellationToken).ConfigureAwait(false)).TermOf;

    /// <summary>The history as far as the channel's own segments go, and whether it may continue in a journal.</summary>
    internal async Task<(WalHistory? History, bool IsJournalled)> ReadOwnHistoryAsync(string channel, CancellationToken cancellationToken)
    {
        ChannelName.Check(channel);
        return await _retry.RunAsync("read the history", _ => ReadOnceAsync(), cancellationToken).ConfigureAwait(false);

        async Task<(WalHistory?, bool)> ReadOnceAsync()
        {
            if (await ReadManifestAsync(channel, cancellationToken).ConfigureAwait(false) is not { } manifest)
            {
                return default;
            }

            _reader.Note(manifest);
            try
            {
                var read = await _recovery.ReplayAsync(manifest, null, before: null, cancellationToken).ConfigureAwait(false);
                var lastLsn = read.NextLsn - 1;
                return (new WalHistory(manifest.FirstLsn, lastLsn, lastLsn, manifest.SnapshotLsn), manifest.IsJournalled);
            }
            catch (WalDamagedException damage)
            {
                // The tail that was read of may have been sealed and trimmed since.
                if (await ReadManifestAsync(channel, cancellationToken).ConfigureAwait(false) is { } again && again.Revision == manifest.Revision)
                {
                    throw;
                }

                throw new WalStorageUncertainException("read the history", damage);
            }
        }
    }

    /// <summary>Hands on the newest usable snapshot and every record behind it, as an opening does, and takes nothing over: for those who keep the state beside the channel's leader.</summary>
    /// <returns>The last LSN handed on; null when the channel was never opened.</returns>
    /// <exception cref="WalDamagedException">The log cannot be read to its end; or it was shortened meanwhile, and can be when it is read anew, into a new state.</exception>
    /// <exception cref="WalFaultedException">The storage did not answer.</exception>
    public async Task<long?> ReplayAsync(string channel, WalReplay replay, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(replay);
        if (await ReadManifestAsync(channel, cancellationToken).ConfigureAwait(false) is not { } manifest)
        {
            return null;
        }

        return manifest.IsJournalled
            ? throw new WalJournalledException(channel)
            : (await _recovery.ReplayAsync(manifest, replay, before: null, cancellationToken).ConfigureAwait(false)).NextLsn - 1;
    }

    /// <summary>The last LSN that the newest snapshot covers of those that verify, or null when none does.</summary>
    /// <exception cref="WalFaultedException">The storage did not answer.</exception>
    public async Task<long?> FindSnapshotAsync(string channel, CancellationToken cancellationToken) =>
        await ReadManifestAsync(channel, cancellationToken).ConfigureAwait(false) is { } manifest ? await _recovery.FindSnapshotAsync(manifest, cancellationToken).ConfigureAwait(false) : null;

    /// <summary>Keeps the log from <paramref name="fromLsn"/> on from being deleted, for a reader that is not a consumer. The same id again replaces the pin.</summary>
    /// <param name="channel">The channel.</param>
    /// <param name="pinId">Whose it is, at most 128 characters.</param>
    /// <param name="fromLsn">The first LSN to keep.</param>
    /// <param name="duration">For how long, by this process' clock; at most <see cref="WalOptions.MaxPinMs"/>.</param>
    /// <param name="cancellationToken">Gives up; the pin is then set or not.</param>
    /// <exception cref="ArgumentException">An argument is out of its bounds.</exception>
    /// <exception cref="WalTrimmedException">That LSN is gone already.</exception>
    /// <exception cref="InvalidOperationException">The channel was never opened, or has too many pins.</exception>
    /// <exception cref="WalFaultedException">The storage did not answer: the pin is set or not.</exception>
    public async Task PinAsync(string channel, string pinId, long fromLsn, TimeSpan duration, CancellationToken cancellationToken)
    {
        ChannelName.Check(channel);
        CheckPinId(pinId);
        ArgumentOutOfRangeException.ThrowIfLessThan(fromLsn, 1);
        if (duration <= TimeSpan.Zero || duration > TimeSpan.FromMilliseconds(_options.MaxPinMs))
        {
            throw new ArgumentOutOfRangeException(
                nameof(duration),
                duration,
                $"A pin's duration must be above 0 and at most '{WalOptions.Section}:{nameof(WalOptions.MaxPinMs)}', "
                + $"{_options.MaxPinMs} ms.");
        }

        var now = _time.GetUtcNow();
        var pin = new WalPin(pinId, fromLsn, now + duration);
        var change = await _fence.ChangeOfAnybodyAsync(channel, manifest => WalPins.Add(manifest, pin, now), cancellationToken).ConfigureAwait(false)
            ?? throw new InvalidOperationException($"Channel '{channel}' was never opened: there is nothing to pin.");
        _reader.Note(change.Now.Manifest);
    }

    /// <summary>Takes a pin back. One that is not there is released already.</summary>
    /// <exception cref="WalFaultedException">The storage did not answer: the pin is there or not.</exception>
    public async Task ReleasePinAsync(string channel, string pinId, CancellationToken cancellationToken)
    {
        ChannelName.Check(channel);
        CheckPinId(pinId);
        if (await _fence.ChangeOfAnybodyAsync(channel, manifest => WalPins.Remove(manifest, pinId), cancellationToken).ConfigureAwait(false) is { } change)
        {
            _reader.Note(change.Now.Manifest);
        }
    }

    /// <summary>Deletes what openers, writers and trims that were cut short have left behind. Safe beside all of them. Returns how many blobs went.</summary>
    /// <exception cref="WalFaultedException">The storage did not answer.</exception>
    public Task<int> SweepAsync(string channel, CancellationToken cancellationToken)
    {
        ChannelName.Check(channel);
        return _sweep.SweepAsync(channel, cancellationToken);
    }

    /// <summary>
    /// Takes the logs of deleted channels a step further to their end: they go when their channels have been known to be deleted for
    /// <paramref name="retention"/>, and no pin holds them.
    /// </summary>
    /// <param name="wanted">The channels whose logs stay. Asked several times; what it answers must be no older than the call.</param>
    /// <param name="retention">Counts from the first call that finds the channel not wanted.</param>
    /// <param name="cancellationToken">Gives up, as a crash would: the next call goes on.</param>
    /// <returns>The channels whose logs are gone since the last call.</returns>
    /// <exception cref="WalFaultedException">The storage did not answer; the next call goes on.</exception>
    public async Task<IReadOnlyList<string>> DiscardAsync(
        Func<CancellationToken, Task<IReadOnlySet<string>>> wanted, TimeSpan retention, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(wanted);
        var channels = await _retry.RunAsync("list the channels", _storage.ListChannelsAsync, cancellationToken).ConfigureAwait(false);
        return await _discard.LookAsync(channels, wanted, retention, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>Restarts the retention of deleted channels' logs. A <see cref="DiscardAsync"/> in flight then erases none.</summary>
    /// <returns>The highest term that any of them has seen; null if one is erased already.</returns>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public Task<long?> ReclaimAsync(IEnumerable<string> channels, CancellationToken cancellationToken) =>
        _discard.ReclaimAsync(channels, _fence, cancellationToken);

    // Steps 3 to 5.
    private async Task<(WalRecovered Recovered, WalSegmentAppender Segment)> SettleAsync(
        WalManifest held, WalReplay? replay, Func<long, long> termAt, CancellationToken cancellationToken)
    {
        var underWay = new List<Task>();
        try
        {
            return await SettleAsync(held, replay, termAt, underWay, cancellationToken).ConfigureAwait(false);
        }
        catch (WalDamagedException)
        {
            // What a later holder has deleted is missed here, and is no damage: then this one is fenced.
            await _fence.ReadHeldAsync(held, cancellationToken).ConfigureAwait(false);
            throw;
        }
        finally
        {
            // Nothing is under way when this returns. What failed first is what is thrown.
            await Task.WhenAll(underWay).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    // Most of the time the old leader is dead, and nothing has come since its log was read. So the new segment is begun behind what was
    // read, while the old one is sealed and looked at once more. Did something come, the new one is begun anew, and the first is litter.
    private async Task<(WalRecovered Recovered, WalSegmentAppender Segment)> SettleAsync(
        WalManifest held, WalReplay? replay, Func<long, long> termAt, List<Task> underWay, CancellationToken cancellationToken)
    {
        var sealing = held.Tail is { } tail ? _fence.SealAsync(held.Channel, tail, cancellationToken) : Task.CompletedTask;
        underWay.Add(sealing);
        var read = await _recovery.ReplayAsync(held, replay, before: null, cancellationToken).ConfigureAwait(false);
        var creating = _fence.CreateSegmentAsync(held, read.NextLsn, formatVersion: 0, termAt(read.NextLsn), cancellationToken);
        underWay.Add(creating);
        await sealing.ConfigureAwait(false);
        var segment = await creating.ConfigureAwait(false);
        var heading = _fence.WriteHeaderAsync(held, segment, cancellationToken);
        underWay.Add(heading);
        var settled = held.Tail is null ? read : await _recovery.ReplayAsync(held, replay, read, cancellationToken).ConfigureAwait(false);
        await heading.ConfigureAwait(false);
        if (settled.NextLsn != read.NextLsn)
        {
            segment = await _fence.CreateSegmentAsync(held, settled.NextLsn, formatVersion: 0, termAt(settled.NextLsn), cancellationToken)
                .ConfigureAwait(false);
            await _fence.WriteHeaderAsync(held, segment, cancellationToken).ConfigureAwait(false);
        }

        return (settled, segment);
    }

    private static void CheckPinId(string pinId, [CallerArgumentExpression(nameof(pinId))] string? parameter = null)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(pinId, parameter);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(pinId.Length, 128, parameter);
    }
}
