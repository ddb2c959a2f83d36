using System.Runtime.CompilerServices;
using Baton.Core.Runtime;
using Baton.Storage.Wal.Cache;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.JournalFormats;
using Baton.Storage.Wal.JournalReads;
using Baton.Storage.Wal.Journals;
using Baton.Storage.Wal.Manifests;
using Baton.Storage.Wal.Pages;
using Baton.Storage.Wal.Reads;
using Baton.Storage.Wal.Removals;
using Baton.Storage.Wal.Repair;
using Baton.Storage.Wal.Segments;
using Baton.Storage.Wal.Takeover;
using Baton.Storage.Wal.Unflushed;
using Baton.Storage.Wal.Writers;
using Microsoft.Extensions.Logging;

namespace Baton.Storage.Wal.Store;

/// <summary>
/// The logs of a cluster's channels, in one storage account.
/// It puts the parts together, and none of them knows it.
/// </summary>
public sealed class WalStore
{
    private readonly AzureWalStorage? _azure;
    private readonly WalFence _fence;
    private readonly WalLogReader _reader;
    private readonly WalSnapshots _snapshots;
    private readonly WalRecovery _recovery;
    private readonly WalSweep _sweep;
    private readonly SegmentLogs _segments;
    private readonly WalDiscard _discard;
    private readonly LostRows _lostRows;
    private readonly Func<IWalStorage, DamagedLogs> _damagedIn;

    /// <summary>The logs in <paramref name="storage"/>.</summary>
    /// <exception cref="InvalidOperationException">An option makes no sense.</exception>
    public WalStore(BatonStorage storage, WalOptions options, TimeProvider time, ILoggerFactory loggers, Random? jitter = null)
        : this(new AzureWalStorage(storage, time), options, time, loggers, jitter)
    {
    }

    internal WalStore(IWalStorage storage, WalOptions options, TimeProvider time, ILoggerFactory loggers, Random? jitter = null)
    {
        ArgumentNullException.ThrowIfNull(options);
        options.Validate();
        _azure = storage as AzureWalStorage;
        var retry = new WalRetry(options, time, jitter);
        Directory = new DirectoryClient(storage, retry) { IsLowLatency = options.LowLatency };
        Wal = new WalDependencies(SegmentRouter.ByDirectory(storage, Directory), retry, options, time, loggers.CreateLogger<WalStore>());
        Budget = new WriteBudget(options, time);
        Waits = new ClientWaits(time);
        Journals = new JournalReader(Wal.Storage, retry, Directory);
        _fence = new WalFence(storage, retry, Directory, time);
        var rebuild = new PageRebuild(Wal, writes: true);
        var pages = new PageReader(Wal, rebuild);
        PageWriter = new PageWriter(Wal, pages);
        _reader = new WalLogReader(storage, retry, Journals, pages, options, time);
        Pages = new LogPages(_reader, PageWriter, rebuild);
        _snapshots = new WalSnapshots(storage, retry);
        _recovery = new WalRecovery(storage, retry, _reader.Index, _snapshots, pages, options.ReadRangeBytes, Wal.Logger);
        var removals = new RemovalsClient(storage.Removals, retry);
        _sweep = new WalSweep(storage, retry, pages, removals);
        Removed = new RemovedRecords(Wal, removals, _reader, _sweep);
        var history = new WalHistoryKeeper(storage, retry, _fence, _reader, _snapshots, _sweep, PageWriter, removals, options, time);
        _segments = new SegmentLogs(Wal, _fence, _reader, _recovery, history);
        _discard = new WalDiscard(storage, _sweep, Directory, retry, time);
        _lostRows = new LostRows(Wal, Directory, _fence, PageWriter, rebuild);
        _damagedIn = other => new WalStore(other, options, time, loggers, jitter).Damaged;
    }

    /// <summary>Makes the id by which an opening of a log or journal recognises its own writes.</summary>
    public IdSource Ids { get; init; } = IdSource.Secure;

    /// <summary>This node's share of the billed writes.</summary>
    public WriteBudget Budget { get; }

    /// <summary>Whether background work should yield.</summary>
    public ClientWaits Waits { get; }

    /// <summary>What this process has failed to read.</summary>
    public WalReadFailures ReadFailures => _reader.Failures;

    /// <summary>Batches of the logs that this process leads.</summary>
    public BlockCache Cache => _reader.Cache;

    /// <summary>Reads and rewrites damaged logs.</summary>
    public DamagedLogs Damaged => new(Wal, _fence, _reader, Journals, Directory, _sweep, PageWriter, Ids, _lostRows, _damagedIn);

    /// <summary>The pages of led logs.</summary>
    public LogPages Pages { get; }

    /// <summary>The records that partitions keep for their restore windows.</summary>
    public RemovedRecords Removed { get; }

    internal PageWriter PageWriter { get; }

    internal WalDependencies Wal { get; }

    internal DirectoryClient Directory { get; }

    internal JournalReader Journals { get; }

    /// <summary>The earlier snapshots of a log that <see cref="LogProfile.KeepsSnapshots"/>.</summary>
    public LogArchive ArchiveOf(string channel) =>
        new(channel, Wal, _snapshots, _reader, new UnflushedTailReader(Wal, Journals, Directory));

    /// <summary>The journal of a node.</summary>
    /// <param name="owner">The node, for people to read.</param>
    /// <param name="opensAtOnce">How many channels may have calls of their own in flight.</param>
    /// <param name="spill">The local disk for unflushed batches that exceed the memory; null for none.</param>
    public NodeJournal NewJournal(string owner, int opensAtOnce, SpillFiles? spill = null)
    {
        var shared = new JournalDependencies(Wal, Directory, Journals, _reader, _segments, Budget, Waits, spill);
        return new NodeJournal(shared, _fence, _recovery, Ids, owner, opensAtOnce);
    }

    /// <summary>Creates the tables unless they are there, and the containers of a cluster that has no log yet.</summary>
    public async Task PrepareAsync(CancellationToken cancellationToken)
    {
        if (_azure is not null)
        {
            await _azure.PrepareAsync(cancellationToken).ConfigureAwait(false);
            if (Wal.Options.LowLatency)
            {
                await _azure.PrepareTableSegmentsAsync(cancellationToken).ConfigureAwait(false);
            }
        }
    }

    /// <summary>Fails if a container is deleted or replaced. Its blobs are then neither lost nor erased.</summary>
    /// <exception cref="WalFaultedException">That is so, or the storage did not respond.</exception>
    public async Task CheckContainersAsync(CancellationToken ct)
    {
        const string Call = "check the containers";
        if (_azure is not null
            && await Wal.Retry.RunAsync(Call, t => AzureWalStorage.CallAsync(Call, () => _azure.FindContainerProblemAsync(t), t), ct)
                .ConfigureAwait(false) is { } problem)
        {
            throw new WalFaultedException(problem);
        }
    }

    /// <summary>
    /// Records in order, checked, from <paramref name="fromLsn"/> to <paramref name="throughLsn"/> or to the present end of the log.
    /// </summary>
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

    /// <summary>
    /// Batches in order, checked, from the one that holds <paramref name="fromLsn"/> to the one that holds <paramref name="throughLsn"/>,
    /// or to the present end of the log.
    /// </summary>
    /// <remarks>For who keeps the bytes as they are: lengths and CRCs are checked, records are not looked at.</remarks>
    /// <exception cref="WalTrimmedException"><paramref name="fromLsn"/> is below the retained history.</exception>
    /// <exception cref="WalDamagedException">A batch in the range cannot be read; those before it have been given.</exception>
    /// <exception cref="WalFaultedException">The storage did not answer.</exception>
    public IAsyncEnumerable<WalRawBatch> ReadBatchesAsync(
        string channel, long fromLsn, long throughLsn, CancellationToken cancellationToken)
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
        return await Wal.ReadManifestAsync(channel, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>What the channel holds by its storage, or null when it was never opened.</summary>
    /// <exception cref="WalDamagedException">The end of the log cannot be read.</exception>
    /// <exception cref="WalFaultedException">The storage did not answer.</exception>
    public async Task<WalHistory?> ReadHistoryAsync(string channel, CancellationToken cancellationToken)
    {
        var (history, isJournalled) = await _segments.ReadOwnHistoryAsync(channel, cancellationToken).ConfigureAwait(false);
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

        var (own, _) = await _segments.ReadOwnHistoryAsync(damage.Channel, cancellationToken).ConfigureAwait(false);
        return own?.CommittedLsn >= lastLsn;
    }

    /// <summary>The term of the channel's last opener; 0 when it was never opened. For a leader, that is one small read.</summary>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public async Task<long> ReadTermAsync(string channel, CancellationToken cancellationToken)
    {
        // While the directory lists a channel, nobody can acknowledge a write to it without a later term there.
        if (Directory.Known.TermOf(channel) > 0 && await ListedTermAsync().ConfigureAwait(false) is > 0 and var term)
        {
            return term;
        }

        var manifest = await ReadManifestAsync(channel, cancellationToken).ConfigureAwait(false);
        return manifest is { IsJournalled: true }
            ? Math.Max(manifest.Term, await ListedTermAsync().ConfigureAwait(false))
            : manifest?.Term ?? 0;

        async Task<long> ListedTermAsync() => (await Directory.RefreshAsync(cancellationToken).ConfigureAwait(false)).TermOf(channel);
    }

    /// <summary>Whether a writer's <see cref="JournalledWriter.AppendBlob"/> still accepts appends. It makes one attempt.</summary>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public Task<bool> IsOpenAsync(string blob, CancellationToken cancellationToken) =>
        new WalRetry(new WalOptions { MaxAttempts = 1 }, Wal.Time)
            .RunAsync("check a segment's seal", token => Wal.Storage.Segments.IsOpenAsync(blob, token), cancellationToken);

    /// <summary>The terms of all channels that journals hold now, by one call: 0 for any other channel.</summary>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public async Task<Func<string, long>> ReadJournalledTermsAsync(CancellationToken cancellationToken) =>
        (await Directory.ReadAsync(cancellationToken).ConfigureAwait(false)).TermOf;

    /// <summary>
    /// Hands on the newest usable snapshot and every record behind it, as an opening does, and takes nothing over: for those who keep the
    /// state beside the channel's leader. For a log without a tail, that may take a scan of the journal.
    /// </summary>
    /// <returns>The last LSN handed on; null when the channel was never opened.</returns>
    /// <exception cref="WalDamagedException">
    /// The log cannot be read to its end; or it was shortened meanwhile, and can be when it is read anew, into a new state.
    /// </exception>
    /// <exception cref="WalFaultedException">The storage did not answer.</exception>
    public async Task<long?> ReplayAsync(string channel, WalReplay replay, CancellationToken cancellationToken)
    {
        ArgumentNullException.ThrowIfNull(replay);
        if (await ReadManifestAsync(channel, cancellationToken).ConfigureAwait(false) is not { } manifest)
        {
            return null;
        }

        if (!manifest.IsJournalled)
        {
            return (await _recovery.ReplayAsync(manifest, replay, before: null, cancellationToken).ConfigureAwait(false)).NextLsn - 1;
        }

        var fromSnapshot = replay with { Resume = null };
        var nextLsn = replay.Resume?.Invoke(manifest)
            ?? (await _recovery.ReplayAsync(manifest, fromSnapshot, before: null, cancellationToken).ConfigureAwait(false)).NextLsn;
        var batches = replay.Profile.HasTail
            ? ArchiveOf(channel).ReadJournalledAsync(manifest, nextLsn, cancellationToken)
            : ReadBatchesAsync(channel, nextLsn, long.MaxValue, cancellationToken);
        await foreach (var batch in batches.ConfigureAwait(false))
        {
            await ReplayStep.ReplayAsync(replay, batch, nextLsn - 1).ConfigureAwait(false);
            nextLsn = batch.LastLsn + 1;
        }

        return nextLsn - 1;
    }

    /// <summary>The last LSN that the newest snapshot covers of those that verify, or null when none does.</summary>
    /// <exception cref="WalFaultedException">The storage did not answer.</exception>
    public async Task<long?> FindSnapshotAsync(string channel, CancellationToken cancellationToken) =>
        await ReadManifestAsync(channel, cancellationToken).ConfigureAwait(false) is { } manifest
            ? await _recovery.FindSnapshotAsync(manifest, cancellationToken).ConfigureAwait(false)
            : null;

    /// <summary>
    /// Keeps the log from <paramref name="fromLsn"/> on from being deleted, for a reader that is not a consumer. The same id again replaces
    /// the pin.
    /// </summary>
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
        if (duration <= TimeSpan.Zero || duration > TimeSpan.FromMilliseconds(Wal.Options.MaxPinMs))
        {
            throw new ArgumentOutOfRangeException(
                nameof(duration),
                duration,
                $"A pin's duration must be above 0 and at most '{WalOptions.Section}:{nameof(WalOptions.MaxPinMs)}', "
                + $"{Wal.Options.MaxPinMs} ms.");
        }

        var now = Wal.Time.GetUtcNow();
        var pin = new WalPin(pinId, fromLsn, now + duration);
        var change = await _fence.ChangeOfAnybodyAsync(channel, manifest => WalPins.Add(manifest, pin, now), cancellationToken)
            .ConfigureAwait(false)
            ?? throw new InvalidOperationException($"Channel '{channel}' was never opened: there is nothing to pin.");
        _reader.Note(change.Now.Manifest);
    }

    /// <summary>Takes a pin back. One that is not there is released already.</summary>
    /// <exception cref="WalFaultedException">The storage did not answer: the pin is there or not.</exception>
    public async Task ReleasePinAsync(string channel, string pinId, CancellationToken cancellationToken)
    {
        ChannelName.Check(channel);
        CheckPinId(pinId);
        if (await _fence.ChangeOfAnybodyAsync(
            channel, manifest => WalPins.Remove(manifest, pinId), cancellationToken).ConfigureAwait(false) is { } change)
        {
            _reader.Note(change.Now.Manifest);
        }
    }

    /// <summary>
    /// Deletes what openers, writers and trims that were cut short have left behind. Safe beside all of them. Returns how many blobs went.
    /// </summary>
    /// <exception cref="WalFaultedException">The storage did not answer.</exception>
    public Task<int> SweepAsync(string channel, LogProfile profile, CancellationToken cancellationToken)
    {
        ChannelName.Check(channel);

        // The names of a huge log do not fit in memory. It keeps the few blobs that crashes orphan.
        return _reader.Led(channel)?.Manifest.SegmentCount > PageReader.MaxUnfolded
            ? Task.FromResult(0)
            : _sweep.SweepAsync(channel, profile, cancellationToken);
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
        await CheckContainersAsync(cancellationToken).ConfigureAwait(false);
        var channels = await ListAsync(cancellationToken).ConfigureAwait(false);
        return await _discard.LookAsync(channels, wanted, retention, cancellationToken).ConfigureAwait(false);
    }

    /// <summary>The channels that have a log, deleted or not.</summary>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public Task<IReadOnlyList<string>> ListAsync(CancellationToken ct) =>
        Wal.Retry.RunAsync("list the channels", Wal.Storage.ListChannelsAsync, ct);

    /// <summary>Ends the retention of those logs that are not wanted. <see cref="ReclaimAsync"/> can still save them.</summary>
    /// <exception cref="WalFaultedException">The storage did not respond, or a log has changed meanwhile.</exception>
    public Task CondemnAsync(
        IReadOnlyList<string> channels, Func<CancellationToken, Task<IReadOnlySet<string>>> wanted, CancellationToken ct) =>
        _discard.CondemnAsync(channels, wanted, ct);

    /// <summary>As <see cref="DiscardAsync"/>, for the condemned logs among these. Returns those that stay, as for a pin.</summary>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public async Task<IReadOnlyList<string>> DiscardCondemnedAsync(
        IReadOnlyList<string> channels, Func<CancellationToken, Task<IReadOnlySet<string>>> wanted, CancellationToken ct)
    {
        await CheckContainersAsync(ct).ConfigureAwait(false);
        return await _discard.DiscardCondemnedAsync(channels, wanted, ct).ConfigureAwait(false);
    }

    /// <summary>Restarts the retention of deleted channels' logs. A <see cref="DiscardAsync"/> in flight then erases none.</summary>
    /// <returns>The highest term that any of them has seen; null if one is erased already.</returns>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public Task<long?> ReclaimAsync(IEnumerable<string> channels, CancellationToken cancellationToken) =>
        _discard.ReclaimAsync(channels, _fence, cancellationToken);

    private static void CheckPinId(string pinId, [CallerArgumentExpression(nameof(pinId))] string? parameter = null)
    {
        ArgumentException.ThrowIfNullOrWhiteSpace(pinId, parameter);
        ArgumentOutOfRangeException.ThrowIfGreaterThan(pinId.Length, 128, parameter);
    }
}
