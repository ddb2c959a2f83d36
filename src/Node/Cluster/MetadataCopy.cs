using Baton.Core.Log.Channels;
using Baton.Core.Log.Wal;
using Baton.Core.Metadata;
using Baton.Node.Runtime;

namespace Baton.Node.Cluster;

/// <summary>
/// This node's replica of the metadata: the state after the durable records, on a leader or a follower. It only advances, unless it has
/// diverged and is rebuilt. States are immutable, so a reader may keep one.
/// </summary>
internal sealed class MetadataCopy(TimeProvider time)
{
    /// <summary>The latest states kept, so that a leader's hash of a moment ago can be compared with.</summary>
    private const int Kept = 4_096;

    private readonly Lock _gate = new();
    private readonly Lock _hashing = new();
    private readonly Queue<MetadataState> _recent = new();
    private readonly Signal _progress = new();
    private readonly Signal _userChanges = new();
    private readonly Signal _joined = new();
    private long _joins;
    private long _caughtUpJoins = 1;
    private MetadataState _state = MetadataState.Empty;
    private long _currentAt = time.GetTimestamp();
    private bool _wasCurrent;
    private Hashed? _hashed;

    /// <summary>The rest of what a leader needs, at the LSN of the state: the producers' sequences and the time tick.</summary>
    private ChannelMachine? _machine;

    /// <summary>The state.</summary>
    public MetadataState State => Volatile.Read(ref _state);

    /// <summary>Completes at the next change. Take it before <see cref="State"/>.</summary>
    public Task Moved => _progress.Moved;

    /// <summary>Completes at the next change of users or ACLs. Take it before <see cref="State"/>.</summary>
    public Task UsersChanged => _userChanges.Moved;

    /// <summary>How often this process has joined the cluster.</summary>
    public long Joins => Volatile.Read(ref _joins);

    /// <summary>Completes at the next join.</summary>
    public Task Joined => _joined.Moved;

    /// <summary>The node has joined again, and has not caught up since: see <see cref="RejoinCatchUp"/>.</summary>
    public bool MayHaveMissed => Volatile.Read(ref _caughtUpJoins) < Joins;

    /// <summary>How long ago this copy was known to have all that the leader had; null before the first time.</summary>
    public TimeSpan? Age
    {
        get
        {
            lock (_gate)
            {
                return _wasCurrent ? time.GetElapsedTime(_currentAt) : null;
            }
        }
    }

    /// <summary>Call it before the node opens the channels of a join.</summary>
    public void OnJoined()
    {
        Interlocked.Increment(ref _joins);
        _joined.Pulse();
    }

    /// <summary>The state has all that the leader had after so many <see cref="Joins"/>.</summary>
    public void OnCaughtUp(long joins)
    {
        Volatile.Write(ref _caughtUpJoins, joins);
        _progress.Pulse();
    }

    /// <summary>A later state is durable. An earlier one than the present changes nothing.</summary>
    /// <param name="state">The state.</param>
    /// <param name="records">The records that led to it. If one is missing, there is no <see cref="Fork"/> until the next load.</param>
    public void Publish(MetadataState state, params ReadOnlySpan<(long Lsn, WalRecord Record)> records)
    {
        lock (_gate)
        {
            if (state.LastLsn <= _state.LastLsn)
            {
                return;
            }

            if (_machine is not null && (!TryApply(_machine, records) || _machine.LastLsn != state.LastLsn))
            {
                _machine = null;
            }

            Set(state);
        }

        _progress.Pulse();
    }

    /// <summary>The copy equals the leader's through <paramref name="leaderLsn"/>, which the leader has just given as its end.</summary>
    public void SeenLeaderAt(long leaderLsn)
    {
        lock (_gate)
        {
            if (_state.LastLsn >= leaderLsn)
            {
                (_currentAt, _wasCurrent) = (time.GetTimestamp(), true);
            }
        }
    }

    /// <summary>The copy was found to differ from the leader's. No leader starts from it, and the next load replaces it.</summary>
    public void Distrust()
    {
        lock (_gate)
        {
            _machine = null;
        }
    }

    /// <summary>Takes the result of a replay, unless the copy is ahead of it. The caller keeps its machine.</summary>
    public void Load(MetadataState state, ChannelMachine machine)
    {
        lock (_gate)
        {
            if (state.LastLsn < _state.LastLsn || (state.LastLsn == _state.LastLsn && _machine is not null))
            {
                return;
            }

            if (_machine is null)
            {
                _recent.Clear();
            }

            _machine = Clone(machine);
            Set(state);
        }

        _progress.Pulse();
    }

    /// <summary>The state and a machine of its own for a new leader; null if it must load a snapshot.</summary>
    public (MetadataState State, ChannelMachine Machine)? Fork()
    {
        lock (_gate)
        {
            return _machine is not null && Clone(_machine) is { } machine ? (_state, machine) : null;
        }
    }

    /// <summary>The state as it was at exactly <paramref name="lsn"/>, if it is among the latest.</summary>
    public MetadataState? At(long lsn)
    {
        lock (_gate)
        {
            return _state.LastLsn == lsn ? _state : _recent.FirstOrDefault(s => s.LastLsn == lsn);
        }
    }

    /// <summary>Hash of a state. The last one is cached, since it takes milliseconds where there are many topics.</summary>
    public string HashOf(MetadataState state)
    {
        if (Volatile.Read(ref _hashed) is { } hashed && ReferenceEquals(hashed.State, state))
        {
            return hashed.Hash;
        }

        // One at a time, however many ask: of a large catalogue each takes a core for a while.
        lock (_hashing)
        {
            if (_hashed is { } just && ReferenceEquals(just.State, state))
            {
                return just.Hash;
            }

            var hash = state.Hash();
            Volatile.Write(ref _hashed, new Hashed(state, hash));
            return hash;
        }
    }

    /// <summary>Waits until <paramref name="holds"/>, for <paramref name="wait"/> at most. Answers whether it does.</summary>
    public async Task<bool> WaitAsync(Func<MetadataState, bool> holds, TimeSpan wait, CancellationToken ct)
    {
        var began = time.GetTimestamp();
        while (true)
        {
            var moved = Moved;
            if (holds(State))
            {
                return true;
            }

            var left = wait - time.GetElapsedTime(began);
            if (left <= TimeSpan.Zero)
            {
                return false;
            }

            await moved.WaitAsync(left, time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            ct.ThrowIfCancellationRequested();
        }
    }

    private static ChannelMachine? Clone(ChannelMachine machine) =>
        ChannelMachine.TryRestore(machine.ClusterId, machine.Channel, machine.EncodeSnapshot(), out _);

    private static bool TryApply(ChannelMachine machine, ReadOnlySpan<(long Lsn, WalRecord Record)> records)
    {
        try
        {
            foreach (var (lsn, record) in records)
            {
                if (lsn > machine.LastLsn)
                {
                    machine.Apply(lsn, record);
                }
            }

            return true;
        }
        catch (InvalidDataException)
        {
            // A repair may have reset the time tick. If the log itself is wrong, the next replay reports that.
            return false;
        }
    }

    private void Set(MetadataState state)
    {
        _recent.Enqueue(state);
        if (_recent.Count > Kept)
        {
            _recent.Dequeue();
        }

        if (Interlocked.Exchange(ref _state, state).UsersLsn != state.UsersLsn)
        {
            _userChanges.Pulse();
        }
    }

    private sealed record Hashed(MetadataState State, string Hash);
}
