using Baton.Core.Cluster;
using Baton.Node.Cluster;
using Baton.Node.Settings;
using Baton.Storage.Wal;
using Microsoft.Extensions.Options;

namespace Baton.Node.Channels;

/// <summary>
/// The states of channels that this node may have to lead, made before it is told to. Where it has a copy of a log, only the log's end is
/// fetched: a log of many small writes takes the storage seconds to read.
/// <code>
/// a log is      since                                                   an opening
/// not held      the start, an opening, or its time ran out              reads a snapshot and the copy behind it
/// kept up with  its copy grew while the leader lived                    reads what the copy got since
/// ready         its leader was lost, and this node will most likely     takes it as it is
///               lead, by the rule that the control plane uses
/// </code>
/// Reads of one log go one after the other, each on the state of the one before; one that fails leaves nothing. All of it is in memory and
/// decides nothing: behind its fence an opening finds by itself what came into the log since.
/// </summary>
internal sealed partial class LogsAhead(
    WalStore store,
    Lazy<ICopies> copies,
    ICluster cluster,
    IOptions<NodeSettings> node,
    IOptions<ClusterSettings> settings,
    TimeProvider time,
    ILogger<LogsAhead> log)
{
    /// <summary>Channels at a time, of which half may be kept up with: the states of larger ones take a megabyte each.</summary>
    public const int Most = 32;

    /// <summary>Keeping up rests so many times as long as it has worked.</summary>
    private const int RestPerWork = 20;

    /// <summary>How long a log stays ready, and a read may take.</summary>
    private static readonly TimeSpan ReadyFor = TimeSpan.FromSeconds(5);

    /// <summary>How long a state is kept whose copy grows no more.</summary>
    private static readonly TimeSpan KeptUpFor = TimeSpan.FromMinutes(1);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, HeldLog> _read = new(StringComparer.Ordinal);
    private Task _keepingUp = Task.CompletedTask;
    private (string NodeId, long Incarnation, long At) _lost = ("", 0, 0);

    /// <summary>How the control plane chooses among equally good nodes, as this node's join told it.</summary>
    public LeaderPolicy Policy { get; set; } = LeaderPolicy.PreferCoordinator;

    /// <summary>Logs that were read, or are being read, and nobody has taken.</summary>
    public int Held
    {
        get
        {
            lock (_gate)
            {
                return _read.Count;
            }
        }
    }

    /// <summary>The leader of <paramref name="channel"/> does not answer. Returns at once.</summary>
    public void LeaderLost(string channel)
    {
        if (cluster.Known is { } state
            && state.Channels.GetValueOrDefault(channel)?.Leader is { } leader
            && IsNews(leader, state.Nodes[leader].Incarnation))
        {
            var report = new FailureEvidence(leader, FailureEvidenceKind.Suspicion);
            var plan = FailoverPlanner.Plan(state, report, FailoverPlanner.DefaultSuspicionCooldown, time.GetUtcNow(), Policy);
            foreach (var move in plan.Moves.Where(m => m.To == node.Value.Id).Take(Most))
            {
                Read(move.Channel);
            }
        }
    }

    /// <summary>Makes a channel's log ready, unless it is, or there are too many.</summary>
    public void Read(string channel)
    {
        lock (_gate)
        {
            if (MayRead(channel, Most))
            {
                Hold(channel, ReadAnyhowAsync(channel, Release(channel)), isReady: true);
            }
        }
    }

    /// <summary>
    /// The copy of <paramref name="channel"/> has grown: its state keeps up, where there is room and time for that. Returns at once.
    /// </summary>
    public void CopyGrown(string channel)
    {
        lock (_gate)
        {
            if (_keepingUp.IsCompleted && MayRead(channel, Most / 2))
            {
                var reading = ReadCopyAsync(channel, Release(channel));
                Hold(channel, reading, isReady: false);
                _keepingUp = RestAfterAsync(reading);
            }
        }
    }

    /// <summary>
    /// What was read of a log, for its opening alone. Where it is not ready, this node's copy is read now; null where there is none.
    /// </summary>
    public Task<LogAhead?> TakeAsync(string channel)
    {
        lock (_gate)
        {
            var held = Release(channel);
            return held is { IsReady: true } ? held.Reading : ReadCopyAsync(channel, held);
        }
    }

    private bool MayRead(string channel, int most) => _read.TryGetValue(channel, out var held) ? !held.IsReady : _read.Count < most;

    private void Hold(string channel, Task<LogAhead?> reading, bool isReady)
    {
        var expiry = time.CreateTimer(_ => Forget(channel, reading), null, isReady ? ReadyFor : KeptUpFor, Timeout.InfiniteTimeSpan);
        _read.Add(channel, new HeldLog(reading, isReady, expiry));
    }

    private HeldLog? Release(string channel)
    {
        _read.Remove(channel, out var held);
        held?.Expiry.Dispose();
        return held;
    }

    private void Forget(string channel, Task<LogAhead?> reading)
    {
        lock (_gate)
        {
            if (_read.GetValueOrDefault(channel)?.Reading == reading)
            {
                Release(channel);
            }
        }
    }

    private async Task RestAfterAsync(Task work)
    {
        var began = time.GetTimestamp();
        await work;
        await Task.Delay(RestPerWork * time.GetElapsedTime(began), time);
    }

    // All followers of its channels say so in the same moment, and again with every attempt to reach it.
    private bool IsNews(string nodeId, long incarnation)
    {
        lock (_gate)
        {
            if (_lost.NodeId == nodeId && _lost.Incarnation == incarnation && time.GetElapsedTime(_lost.At) < ReadyFor)
            {
                return false;
            }

            _lost = (nodeId, incarnation, time.GetTimestamp());
            return true;
        }
    }

    private async Task<LogAhead?> ReadAnyhowAsync(string channel, HeldLog? held) =>
        await ReadCopyAsync(channel, held) ?? await TryAsync(channel, token => ReadAsync(channel, copy: null, before: null, token));

    private async Task<LogAhead?> ReadCopyAsync(string channel, HeldLog? held)
    {
        var before = held is null ? null : await held.Reading;
        return (before is null ? null : await BehindAsync(before)) ?? await BehindAsync(null);

        Task<LogAhead?> BehindAsync(LogAhead? read) =>
            TryAsync(channel, token => copies.Value.ReadAsync(channel, copy => ReadAsync(channel, copy, read, token), token));
    }

    private async Task<LogAhead?> ReadAsync(string channel, WalCopy? copy, LogAhead? before, CancellationToken cancellationToken)
    {
        var recovery = before?.Recovery ?? new ChannelRecovery(settings.Value.Id, channel, log);
        var read = await store.ReadAheadAsync(channel, recovery.Replay, copy, before?.Read, cancellationToken);
        return read is null ? null : new LogAhead(recovery, read);
    }

    private async Task<LogAhead?> TryAsync(string channel, Func<CancellationToken, Task<LogAhead?>> readAsync)
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        try
        {
            using var limit = new CancellationTokenSource(ReadyFor, time);
            return await readAsync(limit.Token);
        }
        catch (Exception e)
        {
            // The opening reads it by itself, and says what is wrong.
            LogNotRead(log, channel, e.Message);
            return null;
        }
    }

    [LoggerMessage(Level = LogLevel.Debug, Message = "Failed to prefetch the log of channel {Channel}: {Reason}")]
    private static partial void LogNotRead(ILogger log, string channel, string reason);

    private sealed record HeldLog(Task<LogAhead?> Reading, bool IsReady, ITimer Expiry);
}

/// <summary>A log that was read ahead.</summary>
/// <param name="Recovery">The state that it leads to.</param>
/// <param name="Read">How far that is.</param>
internal sealed record LogAhead(ChannelRecovery Recovery, WalReadAhead Read);
