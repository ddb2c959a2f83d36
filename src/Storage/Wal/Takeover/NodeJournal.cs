using Baton.Core.Monitoring.Status;
using Baton.Core.Runtime;
using Baton.Storage.Wal.JournalFormats;
using Baton.Storage.Wal.JournalReads;
using Baton.Storage.Wal.Journals;
using Baton.Storage.Wal.Manifests;
using Baton.Storage.Wal.Upkeep;

namespace Baton.Storage.Wal.Takeover;

/// <summary>
/// Opens channels in a node's journal: the one place where it is decided which journal may write a channel.
/// <para>
/// A new channel gets no blob before its first flush. Its claim is one call, which inserts its manifest. Rows of different channels
/// cannot share a table transaction, so claims are not batched.
/// </para>
/// </summary>
/// <remarks>
/// <para>A channel's log is its own segments, followed by its batches in the segments that its <see cref="Tenure"/>s name. A batch counts,
/// and is acknowledged, when it is in a listed segment of a journal that held the channel when it listed that segment or took the
/// channel since. No lease and no clock takes part.</para>
/// <para><b>Takeover</b> of any number of channels: (1) read the directory. A channel that it lacks is first claimed in its own manifest,
/// marked there as journalled, and its tail is sealed. (2) One conditional write ends each channel's tenure at its journal's last segment,
/// and begins one here. (3) Seal that segment. (4) Read the journal from its latest checkpoint (<c>IncrementalCheckpoints</c>), and
/// the manifests. A channel without a state there, or in an earlier tenure, replays its own log and all its tenures. (5) Write the states,
/// beside the first appends. <b>Roll</b>: create a segment, list it by a conditional write, drop what that revision has handed over.
/// <b>Flush</b>: open the own log at the present term (<see cref="WalFence"/>) and append durable batches. <b>Full checkpoint</b>: write
/// states, then note the place before them. <b>Trim</b>: shorten tenures by what is flushed, then delete segments that none covers.</para>
/// <code>
/// stopped …                         the next successor finds                    and so
/// with a block in flight            the block whole, torn or not at all         seals, and reads the whole ones
/// in 1, after the claim             a marked manifest and no tenure             claims and seals again
/// after 2, 3 or 4                   a tenure without a state, or an empty one   seals the tenure before too, and takes its state
/// in 5                              a state or none                             comes to the same records either way
/// in a roll, or before the first    a segment that is not listed                nothing in it counts; it is swept with its journal
/// in a flush                        an own log that is a prefix of the truth    continues at its end
/// after a flush, before a trim      batches in both places                      skips them by LSN
/// in a checkpoint                   the previous checkpoint                     reads more
/// after a trim                      segments that no tenure covers              the next trim of any node deletes them
///
/// meets …                           outcome
/// append, between 2 and 3           it is before the seal: read in 4, and rightly acknowledged
/// append, after 3                   refused: the writer rolls, fails the batches of lost channels as fenced, and resends the rest
/// roll, and 2                       one write conflicts: the tenure ends at the new segment, or the roll sees the hand-over
/// two successors, T1 below T2       T1 after T2 is refused; T2 after T1 takes the channel from T1's journal, whatever T1 has done
/// a deposed flusher                 appends only what is durable, at a named position, until the successor's flush fences it
/// a slow successor, and a trim      it misses a blob, reads the directory, and is fenced: no damage
/// a deposed DeleteRecords           it reads the directory after its change, and is fenced unless the successor will see the change
/// </code>
/// </remarks>
public sealed class NodeJournal : IAsyncDisposable
{
    /// <summary>New channels are handed over together, since that writes the whole directory. A slow claim holds them no longer.</summary>
    private static readonly TimeSpan ClaimsWait = TimeSpan.FromSeconds(1);

    private readonly JournalDependencies _shared;
    private readonly WalFence _fence;
    private readonly WalRecovery _recovery;
    private readonly IdSource _ids;
    private readonly Lock _gate = new();
    private readonly CancellationTokenSource _stop = new();
    private List<OpenRequest> _pending = [];
    private Task _handingOver = Task.CompletedTask;
    private int _openings;
    private int _openingsWaiting;
    private bool _isHandingOver;
    private string _openId;

    internal NodeJournal(JournalDependencies shared, WalFence fence, WalRecovery recovery, IdSource ids, string owner, int opensAtOnce)
    {
        _shared = shared;
        _fence = fence;
        _recovery = recovery;
        _ids = ids;
        _openId = NewOpenId();
        Owner = owner;
        Opening = new SemaphoreSlim(opensAtOnce, opensAtOnce);
        Standby = new JournalStandby(shared.Wal, shared.Directory, shared.Journals);
        TakeoverBudget = new BatchBudget(shared.Wal.Options.MaxScannedBytes);
        Pass = new JournalPass(shared.Journals, skipsTrimmed: false, shared.Wal.Logger, Stop);
    }

    /// <summary>Bytes that are in memory and in the journal, and not yet in their channels' own logs.</summary>
    public long UnflushedBytes => Current?.UnflushedBytes ?? 0;

    /// <summary>Openings that need storage calls of their own, and wait behind others.</summary>
    public int OpeningsWaiting => Volatile.Read(ref _openingsWaiting);

    /// <summary>Prepares takeovers, if somebody refreshes it.</summary>
    public JournalStandby Standby { get; }

    internal string Owner { get; }

    internal CancellationToken Stop => _stop.Token;

    internal SemaphoreSlim Opening { get; }

    /// <summary>The memory that all takeovers share for the batches after checkpoints.</summary>
    internal BatchBudget TakeoverBudget { get; }

    /// <summary>The pass that all takeovers share for the batches that they have not kept.</summary>
    internal JournalPass Pass { get; }

    /// <summary>The journal in use. A new one begins when it has failed, or has lost all its channels.</summary>
    internal Journal? Current { get; private set; }

    /// <summary>The background work of that journal.</summary>
    internal JournalUpkeep? Upkeep { get; private set; }

    /// <summary>Takes a channel over. Calls that are made at about the same time share their storage calls.</summary>
    /// <param name="channel">The channel.</param>
    /// <param name="term">The term; must be above the channel's present one.</param>
    /// <param name="replay">Is given a state and every record after it, unless the <see cref="Standby"/> has the channel.</param>
    /// <param name="withdrawn">Cancels an opening that waits behind others for storage calls of its own. Its term may be spent.</param>
    /// <exception cref="WalTermRefusedException">The channel's term is not below <paramref name="term"/>.</exception>
    /// <exception cref="WalFencedException">A later term came in between.</exception>
    /// <exception cref="WalDamagedException">The log cannot be read to its end.</exception>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public Task<JournalledWriter> OpenAsync(string channel, long term, WalReplay replay, CancellationToken withdrawn = default)
    {
        ChannelName.Check(channel);
        ArgumentOutOfRangeException.ThrowIfLessThan(term, 1);
        var request = new OpenRequest(channel, term, NewOpenId(), replay, withdrawn);
        return OpenAsync(request);
    }

    /// <summary>The work behind the acknowledgements: the spill, and the present journal's trims and use of the table.</summary>
    public IEnumerable<JobHealth> Health()
    {
        JobHealth[] ofJournal = Current is { Stop.IsCancellationRequested: false } journal && Upkeep is { } upkeep
            ? [upkeep.Health, journal.Appender.LowLatencyHealth]
            : [];
        return _shared.Spill is { } spill ? [spill.Health, .. ofJournal] : ofJournal;
    }

    /// <summary>Keeps an idle journal from writing until <paramref name="append"/> returns, so that its appends share a block.</summary>
    /// <param name="append">Begins appends, and waits for none.</param>
    public T Together<T>(Func<T> append) => Current is { } journal ? journal.Together(append) : append();

    /// <summary>The queued appends have waited for another journal's pace, so they need not wait for this one's too.</summary>
    public void FollowPace() => Current?.FollowPace();

    /// <summary>Nobody waits for the next append. Its block waits a few milliseconds, or until another append can share it.</summary>
    public void Defer() => Current?.Defer();

    /// <summary>
    /// Reads back the journal segments that its channels need. If one is damaged, it flushes the channels from memory, so that no successor
    /// needs that segment. It returns the damage if that is in this node's own journal.
    /// </summary>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public Task<WalDamagedException?> RescueAsync(CancellationToken ct) =>
        Upkeep?.Rescue.RunAsync(ct) ?? Task.FromResult<WalDamagedException?>(null);

    /// <summary>
    /// The same for only what a takeover reads, before the node stops. Channels that are handed over from now on keep their batches for
    /// <see cref="RescueAsync"/>.
    /// </summary>
    /// <exception cref="WalFaultedException">The storage did not respond.</exception>
    public Task PrepareHandOverAsync(CancellationToken ct) => Upkeep?.Rescue.PrepareHandOverAsync(ct) ?? Task.CompletedTask;

    /// <inheritdoc/>
    public async ValueTask DisposeAsync()
    {
        if (_stop.IsCancellationRequested)
        {
            return;
        }

        await _stop.CancelAsync().ConfigureAwait(false);
        await _handingOver.ConfigureAwait(false);
        await ReplaceAsync(null).ConfigureAwait(false);
    }

    /// <summary>Waits for <see cref="Opening"/>, which the caller releases.</summary>
    internal async Task EnterOpeningAsync(OpenRequest request)
    {
        using var either = CancellationTokenSource.CreateLinkedTokenSource(Stop, request.Withdrawn);
        Interlocked.Increment(ref _openingsWaiting);
        try
        {
            await Opening.WaitAsync(either.Token).ConfigureAwait(false);
        }
        finally
        {
            Interlocked.Decrement(ref _openingsWaiting);
        }
    }

    /// <summary>Fences a leader of up to 0.10.0 that appends to the channel's own log, and keeps all later ones from doing so.</summary>
    internal async Task<WalManifest> ClaimAsync(OpenRequest request)
    {
        var (manifest, _) = await _fence
            .ClaimAsync(request.Channel, request.Term, Owner, request.OpenId, entersJournal: true, Stop, isNew: request.Term == 1)
            .ConfigureAwait(false);
        try
        {
            if (manifest.Tail is { } tail)
            {
                await _fence.SealAsync(request.Channel, tail, Stop).ConfigureAwait(false);
            }
        }
        catch (WalDamagedException)
        {
            // What a later holder has deleted is missed here, and is no damage: then this one is fenced.
            await _fence.ReadHeldAsync(manifest, Stop).ConfigureAwait(false);
            throw;
        }

        return manifest;
    }

    private string NewOpenId() => _ids.NewGuid().ToString("N");

    private async Task<JournalledWriter> OpenAsync(OpenRequest request)
    {
        var beganAt = _shared.Wal.Time.GetTimestamp();
        Interlocked.Increment(ref _openings);
        try
        {
            Enqueue([request]);
            return await request.Opened.Task.ConfigureAwait(false);
        }
        finally
        {
            _shared.Waits.Note(_shared.Wal.Time.GetElapsedTime(beganAt));
            Interlocked.Decrement(ref _openings);
        }
    }

    private void Enqueue(IEnumerable<OpenRequest> requests)
    {
        lock (_gate)
        {
            _pending.AddRange(requests);
            if (!_isHandingOver)
            {
                _isHandingOver = true;
                using (ExecutionContext.SuppressFlow())
                {
                    _handingOver = Task.Run(HandOverPendingAsync, CancellationToken.None);
                }
            }
        }
    }

    // Requests that arrive while the directory is read join the round. Never fails.
    private async Task HandOverPendingAsync()
    {
        while (HasPending())
        {
            List<OpenRequest>? round = null;
            try
            {
                Stop.ThrowIfCancellationRequested();
                var directory = await _shared.Directory.ReadAsync(Stop).ConfigureAwait(false);
                round = Admit(TakePending(), directory);
                if (round.Count > 0)
                {
                    await HandOverAsync(round).ConfigureAwait(false);
                }
            }
            catch (Exception failure)
            {
                (round ?? TakePending()).ForEach(r => r.Opened.TrySetException(failure));
            }
        }
    }

    /// <summary>The requests that are ready for step 2. Of the others, some are refused and some come back when they are claimed.</summary>
    private List<OpenRequest> Admit(List<OpenRequest> requests, JournalDirectory directory)
    {
        var admitted = new Dictionary<string, OpenRequest>(StringComparer.Ordinal);
        List<OpenRequest> unclaimed = [];
        foreach (var request in requests.OrderByDescending(r => r.Term))
        {
            var term = admitted.GetValueOrDefault(request.Channel)?.Term ?? directory.TermOf(request.Channel);
            if (term >= request.Term)
            {
                request.Opened.SetException(new WalTermRefusedException(request.Channel, request.Term, term));
            }
            else if (term == 0 && !request.IsClaimed)
            {
                unclaimed.Add(request);
            }
            else
            {
                admitted.Add(request.Channel, request);
            }
        }

        _ = ClaimAllAsync(unclaimed);
        return [.. admitted.Values];
    }

    // In the order of their names, so that each takeover reads a narrow range of manifests. Never fails.
    private async Task ClaimAllAsync(List<OpenRequest> requests)
    {
        var claims = requests.OrderBy(r => r.Channel, StringComparer.Ordinal).ToDictionary(request => request, ClaimFirstAsync);
        var all = Task.WhenAll(claims.Values);
        while (claims.Count > 0)
        {
            await all.WaitAsync(ClaimsWait, _shared.Wal.Time, CancellationToken.None)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            var ended = claims.Where(claim => claim.Value.IsCompleted).Select(claim => claim.Key).ToList();
            ended.ForEach(request => claims.Remove(request));
            Enqueue(ended.Where(request => request.IsClaimed));
        }
    }

    private async Task ClaimFirstAsync(OpenRequest request)
    {
        try
        {
            await EnterOpeningAsync(request).ConfigureAwait(false);
            try
            {
                await ClaimAsync(request).ConfigureAwait(false);
            }
            finally
            {
                Opening.Release();
            }

            request.IsClaimed = true;
        }
        catch (Exception failure)
        {
            request.Opened.SetException(failure);
        }
    }

    private async Task HandOverAsync(List<OpenRequest> requests)
    {
        if (Current is { Stop.IsCancellationRequested: true })
        {
            await ReplaceAsync(null).ConfigureAwait(false);
            _openId = NewOpenId();
        }

        var directory = await _shared.Directory
            .ChangeAsync(d => d.HandOver(_openId, Owner, requests.Select(r => (r.Channel, r.Term))), Stop)
            .ConfigureAwait(false);
        requests.ForEach(r => r.Trace("Fence"));
        var id = directory.Journals.FirstOrDefault(j => j.OpenId == _openId)?.Id ?? 0;
        var taken = requests.ToLookup(r => directory.Holds(id, r.Channel, r.Term));
        foreach (var lost in taken[false])
        {
            lost.Opened.SetException(new WalTermRefusedException(lost.Channel, lost.Term, directory.TermOf(lost.Channel)));
        }

        if (taken.Contains(true))
        {
            if (Current?.Id != id)
            {
                await ReplaceAsync(new Journal(id, _shared)).ConfigureAwait(false);
                var followsBlob = taken[true].Any(request => EndedInBlob(directory, request.Channel));
                Current!.Appender.CreateFirstSegment(followsBlob, Current.Stop);
            }

            var takeover = new JournalTakeover(_shared, _recovery, this, Current, directory);
            _ = Task.Run(() => takeover.RunAsync([.. taken[true]]), CancellationToken.None);
        }
    }

    private static bool EndedInBlob(JournalDirectory directory, string channel) =>
        directory.Channels[channel].SkipLast(1).LastOrDefault(tenure => !tenure.IsEmpty()) is { LastSegment: { } segment } last
        && directory.Find(last.Journal)?.TableSegments?.Contains(segment) != true;

    private async Task ReplaceAsync(Journal? next)
    {
        if (Current is { } before)
        {
            before.DropHandedOver();
            await before.DisposeAsync().ConfigureAwait(false);
            await Upkeep!.Stopped.ConfigureAwait(false);
        }

        Upkeep = next is null ? null : new JournalUpkeep(next, _shared, () => Volatile.Read(ref _openings) > 0);
        Current = next;
    }

    private bool HasPending()
    {
        lock (_gate)
        {
            return _isHandingOver = _pending.Count > 0;
        }
    }

    private List<OpenRequest> TakePending()
    {
        lock (_gate)
        {
            (var taken, _pending) = (_pending, []);
            return taken;
        }
    }
}
