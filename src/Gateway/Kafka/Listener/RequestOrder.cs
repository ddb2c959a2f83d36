using Baton.Gateway.Kafka.Connections;
using Baton.Gateway.Kafka.Groups;
using Baton.Kafka.Messages;

namespace Baton.Gateway.Kafka.Listener;

/// <summary>
/// Starts the requests of one connection as <see cref="RequestFootprint"/> allows. The receive loop lets in one at a time, so it has
/// no lock, and it holds no more requests than that loop's window. A wait needs no timeout, since every request has its own.
/// </summary>
internal sealed class RequestOrder
{
    private readonly List<Pending> _pending = [];
    private Task _lastFetch = Task.CompletedTask;

    /// <summary>Whether a request that has no response yet may change topics.</summary>
    public bool ChangesTopics => _pending.Exists(p => p.Footprint.Writes.HasFlag(State.Topics) && !p.Response.IsCompleted);

    /// <summary>Completes when the previous fetch has been sent, so that a client that does not read holds only one response.</summary>
    public Task QueueFetch(KafkaCall call) => Interlocked.Exchange(ref _lastFetch, call.Ended);

    /// <summary>The response to the request that has just arrived.</summary>
    /// <param name="request">The request.</param>
    /// <param name="footprint">What it reads and writes.</param>
    /// <param name="call">Its call, which is told when a later request waits for it.</param>
    /// <param name="handleAsync">Handles a request. Pipelined requests run in order up to their first await.</param>
    public Task<object?> RunAsync(object request, RequestFootprint footprint, KafkaCall call, Func<object, Task<object?>> handleAsync)
    {
        // Behind a started request of its own kind there is nothing to wait for. That spares a producer a scan of all in flight.
        if (footprint.IsPipelined && _pending is [.., { Started.IsCompleted: true } previous] && previous.Footprint == footprint)
        {
            _pending.RemoveRange(0, _pending.FindIndex(p => !p.Response.IsCompleted) is >= 0 and var done ? done : _pending.Count);
            _pending.Add(new Pending(footprint, call, Task.CompletedTask, handleAsync(request), null));
            return _pending[^1].Response;
        }

        _pending.RemoveAll(p => p.Response.IsCompleted);
        var earlier = _pending.FindAll(p => footprint.WaitsFor(p.Footprint));
        var commit = request as OffsetCommitRequest;
        if (commit is not null && earlier is [.., { Commits: { } waiting } last] && waiting.TryAdd(commit) is { } part)
        {
            return PartAsync(last.Response, part);
        }

        earlier.ForEach(p => p.Call.Hurry());
        var ahead = footprint.IsPipelined ? _pending.FindLast(p => p.Footprint == footprint)?.Started : null;
        var commits = commit is not null && earlier.Count > 0 ? new CommitBatch(commit) : null;
        var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var response = StartAsync();
        _pending.Add(new Pending(footprint, call, started.Task, response, commits));
        return commits is null ? response : PartAsync(response, ..commit!.Topics.Count);

        async Task<object?> StartAsync()
        {
            // The failure of an earlier request is reported with that request's response.
            await Task.WhenAll(earlier.Select(p => p.Response).Append(ahead ?? Task.CompletedTask))
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            earlier.Clear();
            var handling = handleAsync(commits?.Close() ?? request);
            started.SetResult();
            return await handling;
        }
    }

    private static async Task<object?> PartAsync(Task<object?> response, Range part) =>
        CommitBatch.PartOf((OffsetCommitResponse)(await response)!, part);

    private sealed record Pending(RequestFootprint Footprint, KafkaCall Call, Task Started, Task<object?> Response, CommitBatch? Commits);
}
