using System.Collections.Concurrent;
using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;
using Baton.Node.Cluster;
using Baton.Node.Log.Partitions;
using Baton.Node.Log.PChannels;
using Baton.Node.Metadata;
using Baton.Node.Runtime;
using Baton.Node.Runtime.Metrics;
using Baton.Node.Runtime.Settings;
using Baton.Storage.Wal;
using Microsoft.Extensions.Options;

namespace Baton.Node.Log.Channels;

/// <summary>
/// The channels that this node leads. Orders to open and close come from two sides, the control plane's calls and the answers to heartbeats, in any
/// order and late; terms say which one holds. A term that was held, given up or seen in the log is never opened again.
/// </summary>
internal sealed partial class ChannelTable(
    ChannelOpener opener,
    OpenOrders orders,
    TermWaits waits,
    ClientWaits clientWaits,
    CannotLead cannotLead,
    ICluster cluster,
    NodeMetrics metrics,
    IOptions<NodeSettings> settings,
    TimeProvider time,
    ILogger<ChannelTable> log)
{
    private readonly ConcurrentDictionary<string, ChannelSlot> _slots = new(StringComparer.Ordinal);
    private readonly Signal _opened = new();
    private TaskCompletionSource<string> _trouble = NewTrouble();
    private volatile bool _hasLed;

    /// <summary>Completes when the next channel is opened. Take it before looking at <see cref="Held"/>.</summary>
    public Task Opened => _opened.Moved;

    /// <summary>The channel, led by this node.</summary>
    /// <exception cref="ApiException">NotLeader, with the leader where this node knows it.</exception>
    public LedChannel Led(string channel) => Find(channel) ?? throw opener.NotLeader(channel);

    /// <summary>The channel if this node leads it.</summary>
    public LedChannel? Find(string channel) =>
        _slots.TryGetValue(channel, out var slot) && slot.Current is { Log.Ended: false } led ? led : null;

    /// <summary>The channel if this node leads it at <paramref name="term"/> or a later one.</summary>
    public LedChannel? Find(string channel, long term) => Find(channel) is { } led && led.Term >= term ? led : null;

    /// <summary>The metadata log, if this node leads it.</summary>
    public MetadataLog? Metadata => Find(MetadataChannel.Name)?.Metadata;

    /// <summary>The channel as a partition, if this node leads it at <paramref name="term"/> or a later one.</summary>
    public Partition? FindPartition(string channel, long term = 0) => Find(channel, term)?.Partition;

    /// <summary>The channel as a partition.</summary>
    /// <exception cref="ApiException">NotLeader.</exception>
    public Partition Partition(string channel) => Led(channel).Partition ?? throw opener.NotLeader(channel);

    /// <summary>The channel as a pchannel.</summary>
    /// <exception cref="ApiException">NotLeader.</exception>
    public PChannel PChannel(string channel) => Led(channel).PChannel ?? throw opener.NotLeader(channel);

    /// <summary>Every channel led now but the metadata, as a partition.</summary>
    public IReadOnlyList<Partition> Partitions() => [.. Held().Select(led => led.Partition).OfType<Partition>()];

    /// <summary>The same channels as pchannels.</summary>
    public IReadOnlyList<PChannel> PChannels() => [.. Held().Select(led => led.PChannel).OfType<PChannel>()];

    /// <summary>Runs a join, and holds openings back until it has ended.</summary>
    public async Task<JoinNodeResponse> JoinAsync(Func<Task<JoinNodeResponse>> join)
    {
        var ended = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        opener.Joining = ended.Task;
        try
        {
            return await join();
        }
        finally
        {
            ended.SetResult();
        }
    }

    /// <summary>Everything led now.</summary>
    public IReadOnlyList<LedChannel> Held() => [.. _slots.Values.Select(s => s.Current).OfType<LedChannel>().Where(c => !c.Log.Ended)];

    /// <summary>The channels that failed here and have not been opened since, even if another node leads them now.</summary>
    public IEnumerable<(string Channel, ChannelFailure Failure)> Failures() =>
        from slot in _slots let failure = slot.Value.Failure where failure is not null select (slot.Key, failure);

    /// <summary>It leads something, or is about to open or close it.</summary>
    public bool OwnsAny => orders.UnderWay > 0 || _slots.Values.Any(s => s.Current is { Log.Ended: false } || s.Turn.CurrentCount == 0);

    /// <summary>It has led something since the process began.</summary>
    public bool HasLed => _hasLed;

    /// <summary>Channels are being opened, or writes are being kept waiting.</summary>
    public bool ClientsWait => orders.UnderWay > 0 || clientWaits.AreRecent;

    /// <summary>Openings under way.</summary>
    public int OpeningsUnderWay => orders.UnderWay;

    /// <summary>Those of them that wait for <c>Node:OpensAtOnce</c>.</summary>
    public int OpeningsWaiting => opener.Waiting;

    /// <summary>Requests that wait for a channel to be opened here.</summary>
    public int RequestsWaiting => waits.Count;

    /// <summary>The highest term of the channel that was held, given up or met here; 0 = none.</summary>
    public long TermSeen(string channel) => _slots.TryGetValue(channel, out var slot) ? slot.SeenTerm : 0;

    /// <summary>The highest term of the channel that was met here, or is about to be opened.</summary>
    public long TermOrdered(string channel) => Math.Max(TermSeen(channel), orders.TermOf(channel));

    /// <summary>Whether the channel is about to be opened here, at <paramref name="term"/> or a later one.</summary>
    public bool IsOpening(string channel, long term) => orders.TermOf(channel) >= Math.Max(1, term);

    /// <summary>Completes with the reason when this node must let go of everything and join again: only a new term can repair it.</summary>
    public Task<string> TroubleAsync() => Volatile.Read(ref _trouble).Task;

    /// <summary>Closes what was held when a heartbeat left and is not assigned in its answer. What was opened since then is newer than the answer, and stays.</summary>
    public void Release(IReadOnlyList<LedChannel> held, IReadOnlyList<Assignment> assignments)
    {
        // A node may lead ten thousand channels: one look at each, and not at all for each.
        var terms = new Dictionary<string, long>(StringComparer.Ordinal);
        foreach (var assignment in assignments.Where(IsToLead))
        {
            terms[assignment.Channel] = Math.Max(assignment.Term, terms.GetValueOrDefault(assignment.Channel));
        }

        foreach (var led in held)
        {
            if (terms.GetValueOrDefault(led.Name) < led.Term && !led.Log.Ended)
            {
                // Behind the heartbeats: closing waits for the log, and a node that stops beating loses its other channels too.
                LogReleased(log, led.Name, led.Term);
                var slot = _slots[led.Name];
                slot.Background = CloseIfStillAsync(slot, led);
            }
        }
    }

    /// <summary>Releases the slots and metric series of deleted channels. The heartbeat loop calls it with the state just read.</summary>
    /// <remarks>
    /// <code>
    /// the state           the slot                            result
    /// has the channel     any                                 stays, whoever leads: its term refuses late open requests
    /// lacks it, once      any                                 stays: an open or close request may be newer than that state
    /// lacks it, again     open, locked, or queued to open     stays until a heartbeat has closed it
    /// lacks it, again     idle                                is released; a caller that waits for its lock takes a new slot
    /// </code>
    /// After that the node is like one that has restarted. The log's manifest outlives the channel and refuses every term that was opened.
    /// A late request for a term that never was opens the log, and the next heartbeat closes it.
    /// </remarks>
    public void ForgetDeleted(ClusterState state)
    {
        foreach (var (channel, slot) in _slots)
        {
            var wasMissing = slot.WasMissing;
            slot.WasMissing = !state.Channels.ContainsKey(channel);
#pragma warning disable RS0030 // A timeout of zero starts no timer.
            if (wasMissing && slot.WasMissing && orders.TermOf(channel) == 0 && slot.Turn.Wait(0))
#pragma warning restore RS0030
            {
                if (slot.Current is null)
                {
                    // The slot goes last: until then nobody can open the channel and start new counters.
                    metrics.Forget(channel);
                    opener.Forget(channel);
                    cannotLead.Withdraw(channel);
                    slot.IsReleased = true;
                    _slots.TryRemove(channel, out _);
                }

                slot.Turn.Release();
            }
        }
    }

    /// <summary>Closes a channel that is open at <paramref name="term"/> or below; one that is not open is closed already.</summary>
    /// <exception cref="ApiException">Conflict where it is open at a higher term.</exception>
    public async Task CloseAsync(string channel, long term)
    {
        var slot = await EnterAsync(channel);
        try
        {
            if (slot.Current is { } led && led.Term > term)
            {
                throw new ApiException(ApiErrorCode.Conflict, $"channel {channel} is open at term {led.Term}, above {term}");
            }

            // Also where nothing is open: an answer that is still on its way must not open what has been closed.
            slot.SeenTerm = Math.Max(slot.SeenTerm, term);
            await slot.CloseCurrentAsync();
        }
        finally
        {
            slot.Turn.Release();
            waits.Settled(channel, slot.SeenTerm);
        }
    }

    /// <summary>Closes everything and forgets what happened: what follows is another incarnation, at other terms.</summary>
    public async Task CloseAllAsync()
    {
        TakeNothingOn();
        cannotLead.Clear();
        await Task.WhenAll(_slots.Values.Select(slot => CloseIfStillAsync(slot, null)));
        Volatile.Write(ref _trouble, NewTrouble());
    }

    /// <summary>Completes when the opening or closing that is running has ended.</summary>
    public async Task SettledAsync(string channel) => (await EnterAsync(channel)).Turn.Release();

    /// <summary>Takes the lock of the channel's slot, which is created if there is none.</summary>
    private async Task<ChannelSlot> EnterAsync(string channel)
    {
        // A new slot is not released before two more heartbeats, so this repeats once at most.
        while (true)
        {
            var slot = SlotOf(channel);
            await slot.Turn.WaitAsync();
            if (!slot.IsReleased)
            {
                return slot;
            }

            slot.Turn.Release();
        }
    }

    /// <summary>Owned by the channel it watches: ends when its leadership does, and fails never.</summary>
    private async Task WatchAsync(ChannelSlot slot, LedChannel led)
    {
        var end = await led.Log.WaitEndAsync();
        if (end == LeadershipEnd.Closed)
        {
            return;
        }

        LogLost(log, led.Name, led.Term, end);
        var cause = await led.Log.EndCauseAsync();
        var failure = new ChannelFailure(cause.InnerException as WalDamagedException ?? cause, time.GetTimestamp());
        if (!await CloseIfStillAsync(slot, led, failure) || end != LeadershipEnd.Faulted)
        {
            return;
        }

        if (failure.Cause is WalDamagedException)
        {
            LogDamaged(log, failure.Cause, led.Name, led.Term);
            return;
        }

        // Only a new term repairs a log. A join gives that to every channel of this node, so it is for a node that has no other to lose.
        // A journal that fails at its first block counts as a failed opening: a join would keep the channel on a node that cannot write.
        if (cluster.Known?.Nodes.Values.Count(n => n.IsCandidate) > 1
            && (!led.Log.Storage.HasWritten || Held().Any(other => other.Name != MetadataChannel.Name)))
        {
            AskForTerm(slot, led.Name, led.Term, "its log failed");
        }
        else
        {
            RaiseTrouble($"the log of channel {led.Name} failed at term {led.Term}");
        }
    }

    // The report moves the channel. If no other node can take it, this one rejoins: see Follow.
    private void AskForTerm(ChannelSlot slot, string channel, long spentTerm, string reason)
    {
        slot.Failed(spentTerm, time.GetTimestamp());
        slot.HalfOpenedTerm = spentTerm;
        cannotLead.Add(channel, spentTerm, reason);
    }

    /// <summary>Closes what is open, if it is <paramref name="led"/> or that is null. False where it was closed already.</summary>
    private static async Task<bool> CloseIfStillAsync(ChannelSlot slot, LedChannel? led, ChannelFailure? failure = null)
    {
        await slot.Turn.WaitAsync();
        try
        {
            if (led is not null && !ReferenceEquals(slot.Current, led))
            {
                return false;
            }

            slot.Failure = failure;
            await slot.CloseCurrentAsync();
            if (led is null)
            {
                slot.ForgetFailure();
            }

            return true;
        }
        finally
        {
            slot.Turn.Release();
        }
    }

    private void RaiseTrouble(string reason) => Volatile.Read(ref _trouble).TrySetResult(reason);

    private static TaskCompletionSource<string> NewTrouble() => new(TaskCreationOptions.RunContinuationsAsynchronously);

    [LoggerMessage(Level = LogLevel.Information, Message = "Channel {Channel} is no longer assigned to this node: closing term {Term}")]
    private static partial void LogReleased(ILogger log, string channel, long term);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Lost leadership of channel {Channel} at term {Term}: {End}")]
    private static partial void LogLost(ILogger log, string channel, long term, LeadershipEnd end);
}
