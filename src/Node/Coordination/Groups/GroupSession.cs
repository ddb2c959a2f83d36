using Baton.Core.Coordination.Groups;
using Baton.Core.Monitoring.Status;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;

namespace Baton.Node.Coordination.Groups;

/// <summary>
/// One group at its coordinator: its state machine, its pending requests, its timer, and the membership to persist. One lock guards all
/// of these. Nothing slow runs under that lock.
/// </summary>
/// <param name="group">The group's state machine.</param>
/// <param name="time">The clock.</param>
/// <param name="keepAsync">Persists an assignment in the metadata.</param>
/// <param name="report">Gets each failure, and whether it is the first of its kind in this generation.</param>
internal sealed class GroupSession(
    GroupCoordination group, TimeProvider time, Func<GroupMembership, Task> keepAsync, Action<GroupFailure, bool> report) : IDisposable
{
    private static readonly TimeSpan PauseAfterRefusal = TimeSpan.FromMilliseconds(500);

    private readonly Lock _gate = new();
    private readonly Dictionary<string, List<TaskCompletionSource<GroupJoined>>> _joins = new(StringComparer.Ordinal);
    private readonly Dictionary<string, List<TaskCompletionSource<GroupSynced>>> _syncs = new(StringComparer.Ordinal);

    /// <summary>
    /// In a rebalance all members send requests at once. The requests wait here without a thread. Threads blocked on the lock would keep
    /// the node from responding to pings.
    /// </summary>
    private readonly SemaphoreSlim _admission = new(1, 1);
    private ITimer? _timer;

    /// <summary>Set while a membership is being persisted.</summary>
    private TaskCompletionSource? _keeping;
    private ApiException? _ended;
    private (GroupError Error, int Generation)? _reported;

    /// <summary>The group has no member, waits for none, and has nothing to persist.</summary>
    public bool IsIdle
    {
        get
        {
            lock (_gate)
            {
                return group is { Count: 0, NextTick: null, ToKeep: null };
            }
        }
    }

    /// <summary>What keeps the group from forming; null if nothing does.</summary>
    public ServiceProblem? Problem
    {
        get
        {
            lock (_gate)
            {
                return _ended is null && group.Diagnose(Now) is { } failure
                    ? new(ServiceProblem.Group, group.GroupId, $"Group {Names.Shown(group.GroupId)} {failure.Cause}.", failure.Fix)
                    : null;
            }
        }
    }

    private TimeSpan Now => time.GetElapsedTime(0);

    /// <summary>Handles JoinGroup. The response may wait until the other members have joined.</summary>
    public Task<GroupJoined> JoinAsync(GroupJoin join, string newId, CancellationToken ct) => AskAsync(
        _joins, join.MemberId.Length == 0 ? newId : join.MemberId, () => group.Join(join, newId, Now), group.AbandonJoin, ct);

    /// <summary>Handles SyncGroup. The response waits until the group's leader has sent the assignment and the metadata has it.</summary>
    public Task<GroupSynced> SyncAsync(GroupSync sync, CancellationToken ct) =>
        AskAsync(_syncs, sync.MemberId, () => group.Sync(sync, Now), onAbandoned: null, ct);

    /// <summary>Handles a request whose response does not wait.</summary>
    public T Ask<T>(Func<GroupCoordination, TimeSpan, T> ask)
    {
        lock (_gate)
        {
            ThrowIfEnded();
            var answer = ask(group, Now);
            Settle();
            return answer;
        }
    }

    /// <summary>Reads the group without changing or storing anything, also after its session has ended.</summary>
    public T Peek<T>(Func<GroupCoordination, T> read)
    {
        lock (_gate)
        {
            return read(group);
        }
    }

    /// <summary>Handles DeleteGroups. It waits for the write that empties the group, which would otherwise create it again.</summary>
    public async Task<GroupError> DeleteAsync(CancellationToken ct)
    {
        while (true)
        {
            Task keeping;
            lock (_gate)
            {
                var error = Ask((g, _) => g.Delete());
                if (error != GroupError.None || _keeping is null)
                {
                    return error;
                }

                keeping = _keeping.Task;
            }

            await keeping.WaitAsync(ct);
        }
    }

    /// <summary>Ends the session as <see cref="End"/> does, if the group is idle.</summary>
    public bool EndIfIdle(ApiException reason) => EndIf(_ => IsIdle, reason);

    /// <summary>Ends the session if <paramref name="decide"/> says so. No request changes the group in between.</summary>
    public bool EndIf(Func<GroupCoordination, bool> decide, ApiException reason)
    {
        lock (_gate)
        {
            var ends = decide(group);
            if (ends)
            {
                End(reason);
            }

            return ends;
        }
    }

    /// <summary>Another node coordinates the group from now on. Pending requests fail with the reason, and are sent to that node.</summary>
    public void End(ApiException reason)
    {
        lock (_gate)
        {
            _ended = reason;
            _timer?.Dispose();
            foreach (var waiting in _joins.Values.SelectMany(w => w))
            {
                waiting.TrySetException(reason);
            }

            foreach (var waiting in _syncs.Values.SelectMany(w => w))
            {
                waiting.TrySetException(reason);
            }
        }
    }

    public void Dispose()
    {
        _timer?.Dispose();
        _admission.Dispose();
    }

    private async Task<T> AskAsync<T>(
        Dictionary<string, List<TaskCompletionSource<T>>> waiting,
        string memberId,
        Func<T?> ask,
        Action<string>? onAbandoned,
        CancellationToken ct)
        where T : class
    {
        var answer = new TaskCompletionSource<T>(TaskCreationOptions.RunContinuationsAsynchronously);
        await _admission.WaitAsync(ct);
        try
        {
            lock (_gate)
            {
                ThrowIfEnded();
                if (ask() is { } atOnce)
                {
                    answer.SetResult(atOnce);
                }
                else
                {
                    // A member may repeat its request when the response is late. Both requests get the response.
                    (waiting.TryGetValue(memberId, out var all) ? all : waiting[memberId] = []).Add(answer);
                }

                Settle();
            }
        }
        finally
        {
            _admission.Release();
        }

        try
        {
            return await answer.Task.WaitAsync(ct);
        }
        catch (OperationCanceledException)
        {
            lock (_gate)
            {
                if (waiting.TryGetValue(memberId, out var all) && all.Remove(answer) && all.Count == 0)
                {
                    waiting.Remove(memberId);
                    onAbandoned?.Invoke(memberId);
                }
            }

            throw;
        }
    }

    private void ThrowIfEnded()
    {
        if (_ended is { } ended)
        {
            throw ended;
        }
    }

    // Runs with _gate held, after every call to the state machine.
    private void Settle()
    {
        if (group.TakeFailure() is { } failure)
        {
            report(failure, _reported != (failure.Error, group.Generation));
            _reported = (failure.Error, group.Generation);
        }

        foreach (var joined in group.TakeJoined())
        {
            Answer(_joins, joined.MemberId, joined);
        }

        foreach (var (memberId, synced) in group.TakeSynced())
        {
            Answer(_syncs, memberId, synced);
        }

        if (_keeping is null && group.ToKeep is var (change, membership))
        {
            _keeping = new(TaskCreationOptions.RunContinuationsAsynchronously);
            _ = KeepAsync(change, membership);
        }

        var due = group.NextTick is { } next ? next - Now : Timeout.InfiniteTimeSpan;
        if (due < TimeSpan.Zero && due != Timeout.InfiniteTimeSpan)
        {
            due = TimeSpan.Zero;
        }

        if (_timer is null)
        {
            _timer = time.CreateTimer(static session => ((GroupSession)session!).Tick(), this, due, Timeout.InfiniteTimeSpan);
        }
        else
        {
            _timer.Change(due, Timeout.InfiniteTimeSpan);
        }
    }

    private static void Answer<T>(Dictionary<string, List<TaskCompletionSource<T>>> waiting, string memberId, T answer)
    {
        if (waiting.Remove(memberId, out var all))
        {
            all.ForEach(w => w.TrySetResult(answer));
        }
    }

    private void Tick()
    {
        lock (_gate)
        {
            if (_ended is null)
            {
                group.Tick(Now);
                Settle();
            }
        }
    }

    // One write runs at a time. This task never fails: if the metadata rejects the assignment, the members rebalance.
    private async Task KeepAsync(long change, GroupMembership membership)
    {
        ApiError? error = null;
        try
        {
            await keepAsync(membership).ConfigureAwait(false);
        }
        catch (ApiException e)
        {
            error = e.Error;

            // If the coordinator has changed, the next one tells the members. Otherwise the code below does.
            // That code may retry the write, which may be rejected just as quickly.
            await Task.Delay(PauseAfterRefusal, time).ConfigureAwait(false);
        }

        lock (_gate)
        {
            _keeping!.SetResult();
            _keeping = null;
            if (_ended is not null)
            {
                return;
            }

            if (error is null)
            {
                group.Kept(change, Now);
            }
            else
            {
                group.NotKept(change, error, Now);
            }

            Settle();
        }
    }
}
