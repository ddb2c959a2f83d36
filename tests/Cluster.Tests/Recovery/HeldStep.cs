using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;

namespace Baton.Cluster.Tests.Recovery;

/// <summary>Keeps the requests of one route in flight until they are released.</summary>
internal sealed class HeldStep
{
    private readonly TaskCompletionSource _reached = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly TaskCompletionSource _released = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Tap _tap;

    public HeldStep(Server node, string route) => _tap = Tap.Intercept(node, route, async (http, next) =>
    {
        var process = node.Process;
        _reached.TrySetResult();
        await _released.Task;
        if (process.IsAlive && !http.RequestAborted.IsCancellationRequested)
        {
            await next(http);
        }
    });

    /// <summary>Completes with the first request.</summary>
    public Task Reached => _reached.Task;

    public int Count => _tap.Count;

    /// <summary>Later requests pass. Those that are held stay so.</summary>
    public void HoldNoMore() => _tap.Remove();

    public void Release()
    {
        HoldNoMore();
        _released.SetResult();
    }
}
