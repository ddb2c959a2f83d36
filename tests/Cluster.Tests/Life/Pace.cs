using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;

namespace Baton.Cluster.Tests.Life;

/// <summary>
/// How far each application has got, and how fast it works. Requests are what a life costs, so applications are slow except around an event
/// and while an audit waits for them.
/// </summary>
internal sealed class Pace(TestCluster cluster)
{
    private const int MaxIdleMs = 8_000, MaxAwaitedMs = 600, MaxRushMs = 200;

    private static readonly TimeSpan RushTime = TimeSpan.FromMilliseconds(600);

    /// <summary>For each application that must keep up: when the newest work that it has finished began.</summary>
    private readonly Dictionary<string, TimeSpan> _progress = new(StringComparer.Ordinal);
    private TaskCompletionSource _wake = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TimeSpan _rushUntil, _mark;

    public void Track(string application) => _progress[application] = cluster.Now;

    public void Finished(string application, TimeSpan began)
    {
        if (_progress.TryGetValue(application, out var before) && began > before)
        {
            _progress[application] = began;
        }
    }

    /// <summary>Those that have finished nothing that began after <paramref name="time"/>.</summary>
    public List<string> Behind(TimeSpan time) => [.. _progress.Where(entry => entry.Value < time).Select(entry => entry.Key)];

    public bool IsAwaited(string application) => _progress.TryGetValue(application, out var progress) && progress < _mark;

    /// <summary>Hurries each application until it has finished something that begins after now. Returns now.</summary>
    public TimeSpan Mark()
    {
        Wake();
        return _mark = cluster.Now;
    }

    /// <summary>Hurries all for a moment, so that an event meets requests in flight.</summary>
    public void Rush()
    {
        Wake();
        _rushUntil = cluster.Now + RushTime;
    }

    /// <summary>Waits between two steps of an application.</summary>
    public async Task WaitAsync(KafkaClient client)
    {
        var maxMs = cluster.Now < _rushUntil ? MaxRushMs : IsAwaited(client.Name) ? MaxAwaitedMs : MaxIdleMs;
        await Task.WhenAny(client.Process.SleepAsync(TimeSpan.FromMilliseconds(client.Random.Next(maxMs))), _wake.Task);

        // A client that is paused does not wake.
        await client.Process.SleepAsync(TimeSpan.FromMilliseconds(1 + client.Random.Next(MaxRushMs / 2)));
    }

    private void Wake()
    {
        _wake.SetResult();
        _wake = new(TaskCreationOptions.RunContinuationsAsynchronously);
    }
}
