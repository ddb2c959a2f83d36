using Baton.Core.Runtime;
using Baton.Node.Recovery.Feed;
using Baton.Storage.Replicas;
using Microsoft.Extensions.Options;

namespace Baton.Node.Recovery;

/// <summary>One <see cref="FollowerLoop"/> for each leader node that a replica needs, and what all replicas of this node share.</summary>
internal sealed class FollowerLoops(
    FeedConnector connector, ReplicaStore store, IOptions<FollowSettings> settings, TimeProvider time, Random jitter,
    ILogger<Follower> log) : IDisposable
{
    private readonly Lock _gate = new();
    private readonly Dictionary<Uri, FollowerLoop> _loops = [];
    private readonly CancellationTokenSource _stop = new();
    private long _messages;

    public ReplicaStore Store => store;

    public FollowSettings Settings => settings.Value;

    public TimeProvider Time => time;

    public ILogger Log => log;

    /// <summary>Polls that have brought batches.</summary>
    public long Messages => Volatile.Read(ref _messages);

    public TimeSpan Backoff(int retry) =>
        new ExponentialBackoff(Settings.RetryDelayMs, Settings.RetryMaxDelayMs).Delay(retry, jitter);

    public void CountMessages(int count) => Interlocked.Add(ref _messages, count);

    /// <summary>Keeps a leader's loop running during <paramref name="use"/>. One that nobody uses ends at its next poll or retry.</summary>
    public async Task<T> UseAsync<T>(Uri leader, Func<FollowerLoop, Task<T>> use)
    {
        FollowerLoop? loop;
        lock (_gate)
        {
            if (!_loops.TryGetValue(leader, out loop))
            {
                _loops[leader] = loop = new FollowerLoop(leader, this);
                _ = loop.RunAsync(connector, () => KeepIfUsed(leader), _stop.Token);
            }

            loop.Users++;
        }

        try
        {
            return await use(loop);
        }
        finally
        {
            lock (_gate)
            {
                loop.Users--;
            }
        }
    }

    public void Dispose() => _stop.Cancel();

    private bool KeepIfUsed(Uri leader)
    {
        lock (_gate)
        {
            return _loops[leader].Users > 0 || !_loops.Remove(leader);
        }
    }
}
