using Baton.Core.Mirror;

namespace Baton.Simulation.Tests.Witness;

/// <summary>One term of one channel. On a primary it takes writes and serves fetches. On a secondary it fetches.</summary>
internal sealed class ChannelLeader(WitnessWorld world, PairedCluster cluster, PairedNode node, int channel)
{
    /// <summary>As <c>SecondaryProgress.AwayAfter</c>. A client also gives up a write after so long.</summary>
    private const int AwayTicks = 5 * WitnessWorld.Second;

    private long _openedAt = world.Scheduler.Now;
    private LogRecord? _confirmed;
    private LogRecord? _pending;
    private bool _isFetching;

    public PairedNode Node => node;

    public int Channel => channel;

    public bool IsCurrent => cluster.Leaders[channel] == this;

    /// <summary>When the secondary last fetched; null if it has not.</summary>
    public long? FetchedAt { get; private set; }

    /// <summary>What the secondary said of itself in that fetch.</summary>
    public (bool HasSynchronousCut, bool HasWitness) Secondary { get; private set; }

    /// <summary>The ticks for which the oldest unconfirmed record has waited in this term.</summary>
    public long Lag
    {
        get
        {
            var oldest = Now;
            for (var record = Log; record is not null && record != _confirmed && oldest > _openedAt; record = record.Previous)
            {
                oldest = Math.Max(record.WrittenAt, _openedAt);
            }

            return Now - oldest;
        }
    }

    private long Now => world.Scheduler.Now;

    private LogRecord Log { get => cluster.Logs[channel]; set => cluster.Logs[channel] = value; }

    public bool IsConfirmed(LogRecord record) => _confirmed?.Contains(record) == true;

    /// <summary>Appends the first record of an epoch. Confirmations of the epoch before say nothing about it.</summary>
    public void Begin(Epoch epoch, SyncState sync) =>
        (Log, _confirmed, _openedAt, FetchedAt) = (new LogRecord(Log, Now, epoch) { Sync = sync }, null, Now, null);

    /// <summary>A client has one write in flight.</summary>
    public void TakeWrite()
    {
        if (Log.Epoch.Number < node.Metadata.Epoch.Number)
        {
            Begin(node.Metadata.Epoch, SyncState.Off);
        }

        if (node.TakesWrites && Log.Epoch == node.Metadata.Epoch && !(_pending?.WrittenAt > Now - AwayTicks)
            && (node.Role.MaxLagMs != 0 || Lag < AwayTicks) && world.Scheduler.Chance(60))
        {
            Log = _pending = new LogRecord(Log, Now, Log.Epoch);
        }
    }

    /// <summary>As <c>SecondaryProgress.ConfirmAsync</c>. A deposed leader does this too, by what it last heard.</summary>
    public void Acknowledge()
    {
        var waits = node.Role.MaxLagMs == 0 || (channel != PairedCluster.Plain && node.Metadata.Sync.Waits);
        if (_pending is { } record && node.IsPrimaryIn(record.Epoch) && (!waits || IsConfirmed(record)))
        {
            _pending = null;
            world.Checks.Acknowledged(cluster, channel, record);
        }
    }

    /// <summary>The request confirms the end of this copy.</summary>
    public async Task FetchAsync()
    {
        if (_isFetching)
        {
            return;
        }

        _isFetching = true;
        var (end, version) = (Log, node.Heard.Version);
        var said = (channel == PairedCluster.Metadata && cluster.HasSynchronousCut, node.Role.Witness is not null);
        var source = cluster.Peer.Leaders[channel] is { Node.IsMember: true } leader ? leader : null;
        var target = source?.Node ?? world.Scheduler.Pick(cluster.Peer.Nodes);
        var response = await world.Network.CallAsync(
            node.Actor, target.Actor, () => Task.FromResult<LogRecord[]?>(source?.Serve(end, said) ?? []));
        _isFetching = false;
        if (response is not null && channel == PairedCluster.Metadata)
        {
            node.Watch.Responded(isServed: response.Length > 0);
        }

        if (response is { Length: > 0 } && IsCurrent && cluster.Storage.IsRunning && node.Role is PairRole.Secondary
            && response[channel].Epoch.Number >= Log.Epoch.Number)
        {
            Copy(response, version);
        }
    }

    private void Copy(LogRecord[] logs, long version)
    {
        Log = Log.Contains(logs[channel]) ? Log : logs[channel];
        if (channel == PairedCluster.Metadata)
        {
            cluster.RoleVersion = Math.Max(cluster.RoleVersion, version);
            cluster.CutBarrier = Log.Sync.Phase == SyncPhase.On ? cluster.CutBarrier ?? logs : null;
        }
    }

    /// <summary>The ends of all logs; null if it cannot serve. A former primary serves until it has copied its successor's log.</summary>
    private LogRecord[]? Serve(LogRecord end, (bool, bool) said)
    {
        if (!IsCurrent || !cluster.Storage.IsRunning || Log.Epoch.Primary != cluster.Id || end.Epoch.Number > Log.Epoch.Number)
        {
            return null;
        }

        (FetchedAt, Secondary) = (Now, said);
        if (Log.Contains(end) && !IsConfirmed(end))
        {
            _confirmed = end;
            Acknowledge();
        }

        return [.. cluster.Logs];
    }
}
