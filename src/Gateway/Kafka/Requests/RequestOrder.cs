using Baton.Gateway.Coordination.Groups;
using Baton.Gateway.Kafka.Connections;
using Baton.Kafka.Messages;

namespace Baton.Gateway.Kafka.Requests;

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
    /// <param name="footprint">What it reads and writes.</param>
    /// <param name="call">Its call, which is told when a later request waits for it.</param>
    /// <param name="handleAsync">Handles it. Pipelined requests run in order up to their first await.</param>
    public Task<TResponse> RunAsync<TResponse>(RequestFootprint footprint, KafkaCall call, Func<Task<TResponse>> handleAsync)
    {
        // Behind a started request of its own kind there is nothing to wait for. That spares a producer a scan of all in flight.
        if (footprint.IsPipelined && _pending is [.., { Started.IsCompleted: true } previous] && previous.Footprint == footprint)
        {
            _pending.RemoveRange(0, _pending.FindIndex(p => !p.Response.IsCompleted) is >= 0 and var done ? done : _pending.Count);
            var response = handleAsync();
            _pending.Add(new Pending(footprint, call, Task.CompletedTask, response));
            return response;
        }

        return RunAfterAsync(ConflictsOf(footprint), footprint, call, handleAsync);
    }

    /// <summary>As <see cref="RunAsync"/>, but commits that wait one behind the other share a <see cref="CommitBatch"/>.</summary>
    public Task<OffsetCommitResponse> CommitAsync(
        OffsetCommitRequest commit,
        RequestFootprint footprint,
        KafkaCall call,
        Func<OffsetCommitRequest, Task<OffsetCommitResponse>> handleAsync)
    {
        var earlier = ConflictsOf(footprint);
        if (earlier.Count == 0)
        {
            return RunAfterAsync(earlier, footprint, call, () => handleAsync(commit));
        }

        if (earlier[^1].Commits is { } waiting && waiting.Batch.TryAdd(commit) is { } part)
        {
            return PartAsync(waiting.Response, part);
        }

        var batch = new CommitBatch(commit);
        var response = RunAfterAsync(earlier, footprint, call, () => handleAsync(batch.Close()));
        _pending[^1] = _pending[^1] with { Commits = new WaitingCommits(batch, response) };
        return PartAsync(response, ..commit.Topics.Count);
    }

    private static async Task<OffsetCommitResponse> PartAsync(Task<OffsetCommitResponse> response, Range part) =>
        CommitBatch.PartOf(await response, part);

    private List<Pending> ConflictsOf(RequestFootprint footprint)
    {
        _pending.RemoveAll(p => p.Response.IsCompleted);
        return _pending.FindAll(p => footprint.WaitsFor(p.Footprint));
    }

    private Task<TResponse> RunAfterAsync<TResponse>(
        List<Pending> earlier, RequestFootprint footprint, KafkaCall call, Func<Task<TResponse>> handleAsync)
    {
        earlier.ForEach(p => p.Call.Hurry());
        var ahead = footprint.IsPipelined ? LastStartOf(footprint) : Task.CompletedTask;
        var started = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        var response = StartAsync();
        _pending.Add(new Pending(footprint, call, started.Task, response));
        return response;

        async Task<TResponse> StartAsync()
        {
            // The failure of an earlier request is reported with that request's response.
            await Task.WhenAll(earlier.Select(p => p.Response).Append(ahead)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            earlier.Clear();
            var handling = handleAsync();
            started.SetResult();
            return await handling;
        }
    }

    private Task LastStartOf(RequestFootprint footprint) =>
        _pending.FindLast(p => p.Footprint == footprint)?.Started ?? Task.CompletedTask;

    private sealed record Pending(RequestFootprint Footprint, KafkaCall Call, Task Started, Task Response, WaitingCommits? Commits = null);

    private sealed record WaitingCommits(CommitBatch Batch, Task<OffsetCommitResponse> Response);
}
