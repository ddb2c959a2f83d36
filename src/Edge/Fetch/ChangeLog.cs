using Baton.Core.Runtime;

namespace Baton.Edge.Fetch;

/// <summary>
/// The last changes of the channels that a gateway watches at a node. Reading it removes nothing, so calls may overlap and responses may be
/// lost. A caller that is too far behind, or knows another session, gets only the position.
/// </summary>
public sealed class ChangeLog(TimeProvider time, IdSource ids)
{
    /// <summary>When it has this many changes, it drops the older half.</summary>
    public const int Capacity = 32_768;

    private readonly Lock _gate = new();
    private readonly List<string> _channels = [];
    private SessionPosition _position = new(ids.NewGuid(), 0);
    private TaskCompletionSource? _moved;

    /// <summary>A channel has changed. Null stands for all of them, and starts a new session.</summary>
    public void Add(string? channel)
    {
        lock (_gate)
        {
            _channels.RemoveRange(0, _channels.Count == Capacity ? Capacity / 2 : 0);
            _channels.Add(channel ?? "");
            _position = new(channel is null ? ids.NewGuid() : _position.Session, _position.Changes + 1);
            _moved?.SetResult();
            _moved = null;
        }
    }

    /// <summary>The changes after <paramref name="since"/>. If there are none, it waits for the first.</summary>
    public async ValueTask<SessionResponse> ReadAsync(SessionPosition since, int waitMs, CancellationToken ct)
    {
        Task? moved;
        lock (_gate)
        {
            moved = waitMs > 0 && since == _position ? (_moved ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task : null;
        }

        if (moved is not null)
        {
            await moved.WaitAsync(TimeSpan.FromMilliseconds(waitMs), time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

            // Goes behind the other appends of the same journal block, so that they share the response.
            await Task.Yield();
        }

        lock (_gate)
        {
            var missed = since.Session == _position.Session ? _position.Changes - since.Changes : 0;
            return new SessionResponse(_position, missed > 0 && missed <= _channels.Count ? _channels[^(int)missed..] : [], []);
        }
    }
}
