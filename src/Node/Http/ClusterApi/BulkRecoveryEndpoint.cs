using System.Runtime.InteropServices;
using System.Text.Json;
using Baton.Core.Http.Routes;
using Baton.Core.Recovery;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Edge.Hosting;
using Baton.Node.Cluster.Leadership;
using Baton.Node.Http.Requests;
using Baton.Node.Log.Channels;
using Baton.Node.Recovery;

namespace Baton.Node.Http.ClusterApi;

/// <summary>
/// <c>POST /replicas/steps</c>: the steps of many recovery sessions in one request. Each result is a line of JSON, sent as soon as its step
/// ends. A step that fails does not affect the others. After a broken connection any of the steps may have run; all are idempotent.
/// </summary>
internal static partial class BulkRecoveryEndpoint
{
    // A step may flush a file and read from storage.
    private const int StepsAtOnce = 16;

    public static void MapBulkRecovery(this IEndpointRouteBuilder routes) =>
        routes.For(ReplicaRoutes.RunReplicaSteps).Map("", RunAsync);

    private static async Task RunAsync(
        HttpContext context, ReplicaTable replicas, ChannelTable channels, Drain drain, ILogger<Follower> log)
    {
        var steps = (await JsonBody.ReadAsync<ReplicaStepsRequest>(context.Request)).Steps;
        if (steps.Count is 0 or > ReplicaStepsRequest.MaxSteps || steps.Any(s => s is null))
        {
            throw new ApiException(ApiErrorCode.InvalidArgument, $"steps must have 1 to {ReplicaStepsRequest.MaxSteps} entries, none null");
        }

        using var either = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, drain.Over);
        using var slots = new SemaphoreSlim(StepsAtOnce);
        var running = steps.Select(RunStepAsync).ToList();
        try
        {
            context.Response.ContentType = ReplicaStepResult.MediaType;
            await foreach (var done in Task.WhenEach(running))
            {
                byte[] line = [.. JsonSerializer.SerializeToUtf8Bytes(await done, BatonJson.Options), (byte)'\n'];
                await context.Response.Body.WriteAsync(line, context.RequestAborted);
            }
        }
        finally
        {
            await Task.WhenAll(running);
        }

        async Task<ReplicaStepResult> RunStepAsync(ReplicaStep step, int index)
        {
            // A transfer runs in the background, and its step only waits for it.
            var takesSlot = step.Step is not ("catch-up" or "rebuild");
            try
            {
                if (takesSlot)
                {
                    await slots.WaitAsync(either.Token);
                }

                try
                {
                    var response = await DispatchAsync(step, replicas, channels, either.Token);
                    return new ReplicaStepResult(index, JsonSerializer.SerializeToElement(response, response.GetType(), BatonJson.Options));
                }
                finally
                {
                    if (takesSlot)
                    {
                        slots.Release();
                    }
                }
            }
            catch (ApiException e)
            {
                return new ReplicaStepResult(index, Problem: Problem.From(e.Error));
            }
            catch (Exception e)
            {
                if (!either.IsCancellationRequested)
                {
                    LogFailed(log, e, step.Step, step.Channel);
                }

                var error = new ApiError(ApiErrorCode.Unavailable, "the step failed, or this node is stopping; see the node's log");
                return new ReplicaStepResult(index, Problem: Problem.From(error));
            }
        }
    }

    private static async Task<object> DispatchAsync(ReplicaStep step, ReplicaTable replicas, ChannelTable channels, CancellationToken ct)
    {
        ChannelNames.CheckAny(step.Channel);
        return step.Step == ReplicaStep.History
            ? await RecoveryEndpoints.HistoryAsync(channels, step.Channel, Parse<ChannelHistoryRequest>(step.Request), ct)
            : await RecoveryEndpoints.RunAsync(replicas, step, ct);
    }

    /// <summary>A step's request, as strictly as its own route reads it.</summary>
    internal static T Parse<T>(JsonElement request)
        where T : class, IRequestBody => JsonBody.Parse<T>(JsonMarshal.GetRawUtf8Value(request));

    [LoggerMessage(Level = LogLevel.Warning, Message = "Recovery step {Step} of channel {Channel} failed; the control plane retries it")]
    private static partial void LogFailed(ILogger log, Exception exception, string step, string channel);
}
