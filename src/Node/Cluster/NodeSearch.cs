using Baton.Node.Runtime;

namespace Baton.Node.Cluster;

/// <summary>
/// One request to any node of another cluster. A node's old address is silent, so no call waits for the timeout of another.
/// <code>
/// when                               it calls
/// at first                           the node that responded last
/// that one fails or is silent        the other known nodes, and the control plane
/// the control plane lists the nodes  those without a call in flight
/// calls are still in flight          the control plane again, and each new address: the cluster may be just returning
/// </code>
/// The first response ends the search. It fails when all its calls have failed.
/// </summary>
internal sealed class NodeSearch<T>(
    string clusterId,
    KnownNodes known,
    Func<Uri, CancellationToken, Task<T>> callAsync,
    Func<Task<IReadOnlyList<Uri>>> listAsync,
    TimeProvider time)
{
    private const int SilenceMs = 500;

    private readonly TaskCompletionSource<T> _response = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private readonly Dictionary<Uri, Task> _calls = [];
    private volatile PeerException? _failure;

    private Task AllCalls => Task.WhenAll(_calls.Values);

    /// <exception cref="PeerException">No node responds.</exception>
    public async Task<T> RunAsync(CancellationToken ct)
    {
        using var end = CancellationTokenSource.CreateLinkedTokenSource(ct);
        var searching = SearchAsync(end.Token);
        await Task.WhenAny(_response.Task, searching);
        await end.CancelAsync();
        if (_response.Task.IsCompleted)
        {
            await searching.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return await _response.Task;
        }

        await searching;
        throw _failure ?? new PeerException($"cluster {clusterId} has no live node");
    }

    private async Task SearchAsync(CancellationToken ct)
    {
        Call(known.Nodes.Take(1), ct);
        await HaveCallsEndedAsync(ct);
        if (_response.Task.IsCompleted)
        {
            return;
        }

        Call(known.Nodes.Except(_calls.Keys), ct);
        var listing = known.RefreshAsync(listAsync, time);
        await listing.WaitAsync(ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (listing.IsCompletedSuccessfully)
        {
            Call(known.Nodes.Where(node => _calls.GetValueOrDefault(node) is not { IsCompleted: false }), ct);
        }

        while (!await HaveCallsEndedAsync(ct))
        {
            await Task.WhenAny(AllCalls, known.RefreshAsync(listAsync, time));
            Call(known.Nodes.Except(_calls.Keys), ct);
        }

        await AllCalls;
        await listing;
    }

    private async Task<bool> HaveCallsEndedAsync(CancellationToken ct)
    {
        var calls = AllCalls;
        await Waits.ForAnyAsync([calls], TimeSpan.FromMilliseconds(SilenceMs), time, ct);
        return calls.IsCompleted;
    }

    private void Call(IEnumerable<Uri> nodes, CancellationToken ct)
    {
        ct.ThrowIfCancellationRequested();
        foreach (var node in nodes.ToList())
        {
            _calls[node] = CallAsync(node, ct);
        }
    }

    private async Task CallAsync(Uri node, CancellationToken ct)
    {
        try
        {
            if (_response.TrySetResult(await callAsync(node, ct)))
            {
                known.Prefer(node);
            }
        }
        catch (PeerException e)
        {
            _failure = e;
        }
    }
}
