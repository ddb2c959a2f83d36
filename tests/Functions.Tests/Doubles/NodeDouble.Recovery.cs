using System.Collections.Concurrent;
using System.Globalization;
using System.Text.Json;
using Baton.Core.Api;
using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Http;

namespace Baton.Functions.Tests.Doubles;

/// <content>The node's part in recovery sessions: of its replicas, and of the logs that it leads.</content>
internal sealed partial class NodeDouble
{
    private int _recoveryRequests;

    /// <summary>The copies that it has, by channel.</summary>
    public ConcurrentDictionary<string, ReplicaDouble> Replicas { get; } = new(StringComparer.Ordinal);

    /// <summary>False for a node of a version that has only a route for each step.</summary>
    public bool HasBulkRoute { get; set; } = true;

    /// <summary>How many HTTP requests of recovery sessions it has got.</summary>
    public int RecoveryRequests => Volatile.Read(ref _recoveryRequests);

    private void MapRecovery(SharedLogs logs)
    {
        _app.MapPost("/replicas/{channel}/{step}", async context =>
        {
            Interlocked.Increment(ref _recoveryRequests);
            var request = await context.Request.ReadFromJsonAsync<JsonElement>();
            var call = CallOf(new ReplicaStep(Channel(context), (string)context.Request.RouteValues["step"]!, request));
            await AnswerAsync(context, call, () => Take(logs, call));
        });
        _app.MapGet("/channels/{channel}/history", context =>
        {
            Interlocked.Increment(ref _recoveryRequests);
            long? lsn = context.Request.Query["lsn"] is [{ Length: > 0 } at] ? long.Parse(at, CultureInfo.InvariantCulture) : null;
            var request = new ChannelHistoryRequest(lsn, context.Request.Query["verifySnapshot"] == "true");
            var call = new NodeCall(NodeId, ReplicaStep.History, Channel(context), Order: request);
            return AnswerAsync(context, call, () => Take(logs, call));
        });
        _app.MapPost("/replicas/steps", async context =>
        {
            Interlocked.Increment(ref _recoveryRequests);
            if (!HasBulkRoute)
            {
                await WriteAsync(context, new ApiError(ApiErrorCode.NotFound, "no such path"));
                return;
            }

            var steps = (await context.Request.ReadFromJsonAsync<ReplicaStepsRequest>(BatonJson.Options))!.Steps;
            await foreach (var done in Task.WhenEach(Start(logs, steps)))
            {
                await context.Response.WriteAsync(JsonSerializer.Serialize(await done, BatonJson.Options) + "\n");
            }
        });
    }

    private IEnumerable<Task<ReplicaStepResult>> Start(SharedLogs logs, IReadOnlyList<ReplicaStep> steps) =>
        steps.Select((step, index) => ResultAsync(logs, CallOf(step), index));

    private async Task<ReplicaStepResult> ResultAsync(SharedLogs logs, NodeCall call, int index)
    {
        Calls.Enqueue(call);
        var result = await Intercept(call) ?? Take(logs, call);
        return result is ApiError error
            ? new ReplicaStepResult(index, Problem: Problem.From(error))
            : new ReplicaStepResult(index, JsonSerializer.SerializeToElement(result, BatonJson.Options));
    }

    private NodeCall CallOf(ReplicaStep step)
    {
        var type = step.Step switch
        {
            "connect" => typeof(ReplicaConnectRequest),
            "handshake" or "release" => typeof(ReplicaSessionRequest),
            "position" => typeof(ReplicaPositionRequest),
            "truncate" => typeof(ReplicaTruncateRequest),
            "catch-up" => typeof(ReplicaCatchUpRequest),
            "rebuild" => typeof(ReplicaRebuildRequest),
            ReplicaStep.History => typeof(ChannelHistoryRequest),
            _ => throw new NotSupportedException(step.Step),
        };
        return new NodeCall(NodeId, step.Step, step.Channel, Order: step.Request.Deserialize(type, BatonJson.Options));
    }

    private object Take(SharedLogs logs, NodeCall call)
    {
        if (call.Order is ChannelHistoryRequest history)
        {
            return Open.TryGetValue(call.Channel, out var term) && logs.Records.TryGetValue(call.Channel, out var log)
                ? log.Tell(term, history.Lsn, history.VerifySnapshot)
                : new ApiError(ApiErrorCode.NotLeader, "not open here");
        }

        return Replicas.TryGetValue(call.Channel, out var replica)
            ? replica.Take(call.Verb, call.Order!)
            : new ApiError(ApiErrorCode.NotFound, "no such replica here");
    }
}
