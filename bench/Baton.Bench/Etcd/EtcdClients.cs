using System.Globalization;
using Baton.DevHost.Chaos.Clients;
using Baton.DevHost.Clusters;

namespace Baton.Bench.Etcd;

/// <summary>Writers that load etcd. Each has one write in flight, and pauses at random after it.</summary>
internal sealed class EtcdClients(EtcdCluster etcd, int writers, int seed, int longestPauseMs) : IAsyncDisposable
{
    /// <summary>
    /// After this time without an answer a writer asks the next member. A follower that has not missed its leader yet sends on to it what
    /// it gets, and an answer from there takes five seconds to fail. So short a patience is in etcd's favour: its own clients have more.
    /// </summary>
    private static readonly TimeSpan AttemptTime = TimeSpan.FromMilliseconds(EtcdCluster.ElectionMs / 2);
    private static readonly TimeSpan Patience = TimeSpan.FromSeconds(60);
    private readonly int[] _answered = new int[writers];
    private CancellationTokenSource _rest = new();
    private Task _writing = Task.CompletedTask;
    private volatile Awaited? _awaited;

    /// <summary>Lets the writers write until <see cref="RestAsync"/>.</summary>
    public void Begin()
    {
        _rest.Dispose();
        _rest = new CancellationTokenSource();
        _writing = Task.WhenAll(Enumerable.Range(0, writers).Select(w => Task.Run(() => WriteAsync(w, _rest.Token))));
    }

    /// <summary>Completes when no writer has anything under way.</summary>
    public async Task RestAsync()
    {
        await _rest.CancelAsync();
        await _writing;
    }

    /// <summary>Waits until every writer has had so many more messages acknowledged.</summary>
    public Task MoreAsync(int messages, CancellationToken cancellationToken)
    {
        var before = _answered.ToArray();
        return ClusterClient.UntilAsync(
            $"every etcd writer has {messages} more messages acknowledged",
            () => Task.FromResult(_answered.Zip(before).All(w => w.First >= w.Second + messages)),
            Patience,
            cancellationToken);
    }

    /// <summary>When the first message is acknowledged above a term, of those that are sent from now on.</summary>
    public Task<DateTimeOffset> FirstAboveAsync(long term, CancellationToken cancellationToken)
    {
        var awaited = new Awaited(term, DateTimeOffset.UtcNow, new(TaskCreationOptions.RunContinuationsAsynchronously));
        _awaited = awaited;
        return awaited.Came.Task.WaitAsync(Patience, cancellationToken);
    }

    public async ValueTask DisposeAsync()
    {
        await RestAsync();
        _rest.Dispose();
    }

    private async Task WriteAsync(int writer, CancellationToken rest)
    {
        var pace = new ClientPace(unchecked((seed * 31) + writer), longestPauseMs);
        var key = string.Create(CultureInfo.InvariantCulture, $"bench.etcd-ch{writer / 2}.w{writer % 2}");
        for (var member = writer % EtcdCluster.Members; !rest.IsCancellationRequested;)
        {
            if (await TryAsync(member, key, string.Create(CultureInfo.InvariantCulture, $"{key}:{_answered[writer] + 1}")))
            {
                _answered[writer]++;
                await pace.PauseAsync(rest);
            }
            else
            {
                member = (member + 1) % EtcdCluster.Members;
            }
        }
    }

    private async Task<bool> TryAsync(int member, string key, string text)
    {
        using var time = new CancellationTokenSource(AttemptTime);
        var sent = DateTimeOffset.UtcNow;
        if (await etcd.PutAsync(member, key, text, time.Token) is not { } term)
        {
            return false;
        }

        if (_awaited is { } awaited && term > awaited.Term && sent >= awaited.Since)
        {
            awaited.Came.TrySetResult(DateTimeOffset.UtcNow);
        }

        return true;
    }

    private sealed record Awaited(long Term, DateTimeOffset Since, TaskCompletionSource<DateTimeOffset> Came);
}
