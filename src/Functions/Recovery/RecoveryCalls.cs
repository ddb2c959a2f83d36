using System.Collections.Concurrent;
using System.Text.Json;
using Baton.Core.Http.Routes;
using Baton.Core.Recovery;
using Baton.Core.Runtime.Json;
using Baton.Functions.Cluster;

namespace Baton.Functions.Recovery;

/// <summary>One step of one session on a node.</summary>
internal sealed record RecoveryCall(string Channel, HttpRoute Route, object Body, TimeSpan Timeout)
{
    public string Step => Route.LastSegment;
}

/// <summary>
/// Sends the steps of concurrent sessions to each node in one request. The node streams each result when it has it, so a slow step delays
/// no other. A lone step takes its own route, and so does every step for a node of a version without the bulk route.
/// Cancelling <paramref name="lifetime"/> aborts the requests in flight, whose steps then count as timed out.
/// </summary>
internal sealed class RecoveryCalls(NodeClient nodes, Func<TimeSpan> linger, TimeProvider time, CancellationToken lifetime)
{
    private const int SingleCallsAtOnce = 64;

    private readonly ConcurrentDictionary<Uri, Batcher<RecoveryCall, JsonElement>> _batchers = new();
    private readonly ConcurrentDictionary<Uri, bool> _withoutBulkRoute = new();

    /// <summary>Runs a step. Cancelling only ends the wait: the node may still run the step.</summary>
    /// <exception cref="NodeCallException">The step failed, or its outcome is unknown.</exception>
    public async Task<T> CallAsync<T>(Uri node, RecoveryCall call, CancellationToken ct)
    {
        ct.ThrowIfCancellationRequested();
        var batcher = _batchers.GetOrAdd(node, n => new(linger, batch => SendAsync(n, batch), oneAtATime: false, time));
        try
        {
            return NodeClient.Read<T>(JsonSerializer.SerializeToUtf8Bytes(await batcher.AddAsync(call).WaitAsync(ct)));
        }
        catch (OperationCanceledException e) when (!ct.IsCancellationRequested)
        {
            throw new NodeCallException(NodeCallFailure.TimedOut, $"{node}: no response to step {call.Step}", innerException: e);
        }
    }

    private Task SendAsync(Uri node, IReadOnlyList<Pending<RecoveryCall, JsonElement>> batch) =>
        Task.WhenAll(batch.Chunk(ReplicaStepsRequest.MaxSteps).Select(chunk => SendChunkAsync(node, chunk)));

    private async Task SendChunkAsync(Uri node, Pending<RecoveryCall, JsonElement>[] chunk)
    {
        if (chunk.Length > 1 && !_withoutBulkRoute.ContainsKey(node))
        {
            try
            {
                await SendBulkAsync(node, chunk);
                return;
            }
            catch (NodeCallException e) when (e.Status == StatusCodes.Status404NotFound)
            {
                _withoutBulkRoute[node] = true;
            }
        }

        await Parallel.ForEachAsync(
            chunk,
            new ParallelOptions { MaxDegreeOfParallelism = SingleCallsAtOnce, CancellationToken = lifetime },
            async (pending, ct) =>
            {
                try
                {
                    pending.Response.SetResult(await SendSingleAsync(node, pending.Request, ct));
                }
                catch (NodeCallException e)
                {
                    pending.Response.SetException(e);
                }
            });
    }

    private async Task SendBulkAsync(Uri node, Pending<RecoveryCall, JsonElement>[] chunk)
    {
        var steps = chunk.Select(p => new ReplicaStep(p.Request.Channel, p.Request.Step, ToJson(p.Request.Body)));
        var timeout = chunk.Select(p => p.Request.Timeout).Append(NodeClient.ControlTimeout).Max();
        await nodes.ReplicaStepsAsync(node, new ReplicaStepsRequest([.. steps]), Complete, timeout, lifetime);
        if (Array.Exists(chunk, p => !p.Response.Task.IsCompleted))
        {
            throw new NodeCallException(NodeCallFailure.Unreachable, $"{node}: the response lacks the results of some steps");
        }

        void Complete(ReplicaStepResult result)
        {
            var response = chunk.ElementAtOrDefault(result.Index)?.Response;
            if (result.Response is { } json)
            {
                response?.TrySetResult(json);
            }
            else if (result.Problem is { } problem)
            {
                var message = $"{node}: {problem.Status} {problem.Code}: {problem.Detail}";
                response?.TrySetException(new NodeCallException(NodeCallFailure.Refused, message, problem));
            }
        }
    }

    private async Task<JsonElement> SendSingleAsync(Uri node, RecoveryCall call, CancellationToken ct) =>
        call.Body is ChannelHistoryRequest history
            ? ToJson(await nodes.HistoryAsync(node, call.Channel, history.Lsn, history.VerifySnapshot, ct))
            : await nodes.CallAsync(node, call.Route.At(call.Channel).As<JsonElement>(), call.Timeout, ct);

    private static JsonElement ToJson(object value) => JsonSerializer.SerializeToElement(value, value.GetType(), BatonJson.Options);
}
