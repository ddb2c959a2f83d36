using Baton.Core.Http.Routes;
using Baton.Core.Monitoring.Status;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Edge.Queues;
using Baton.Functions.Runtime.Messaging;

namespace Baton.Functions.Monitoring;

/// <summary>
/// <c>POST /api/probes</c>: sends a message through each queue and starts an orchestration. It does not touch the cluster state, so it
/// works on a secondary and while failover is paused.
/// </summary>
internal sealed class ProbeStart(ProbeStore probes, IMessageQueues queues, TimeProvider time, ILogger<ProbeStart> logger)
{
    /// <summary>Each probe purges the orchestration this many before it. History retention purges one that had not ended by then.</summary>
    public const int KeptOrchestrations = 8;

    // Shorter than the CLI's timeout, so that the caller learns which part hangs.
    private static readonly TimeSpan SendTimeout = TimeSpan.FromSeconds(20);

    /// <summary>Returns 202, or 503 with each part that could not be started.</summary>
    [Function("ProbeStart")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = MonitoringRoutes.StartProbePath)] HttpRequest request,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken) =>
        Results.Json(await StartAsync(client, cancellationToken), BatonJson.Options, statusCode: StatusCodes.Status202Accepted);

    /// <summary>Starts a probe, and does not wait for it.</summary>
    /// <exception cref="ApiException">Unavailable.</exception>
    public async Task<TriggerProbeView> StartAsync(DurableTaskClient client, CancellationToken cancellationToken)
    {
        var message = new ProbeMessage(await probes.NextAsync(cancellationToken));
        var failures = await Task.WhenAll(ProbePart.All.Select(part => TrySendAsync(part, message, client, cancellationToken)));
        if (failures.Any(failure => failure is not null))
        {
            throw new ApiException(ApiErrorCode.Unavailable, string.Join(' ', failures.OfType<string>())) { RetryAfterSeconds = 1 };
        }

        return new TriggerProbeView(message.Probe, [.. ProbePart.All.Select(part => part.View(passed: false))]);
    }

    private static async Task OrchestrateAsync(ProbeMessage message, DurableTaskClient client, CancellationToken cancellationToken)
    {
        var old = $"probe-{message.Probe - KeptOrchestrations}";
        if (await client.GetInstanceAsync(old, getInputsAndOutputs: false, cancellationToken) is { IsCompleted: true })
        {
            await client.PurgeInstanceAsync(old, options: null, cancellationToken);
        }

        await client.ScheduleNewOrchestrationInstanceAsync(
            ProbeOrchestration.Name, message, new StartOrchestrationOptions($"probe-{message.Probe}"), cancellationToken);
    }

    private async Task<string?> TrySendAsync(
        ProbePart part, ProbeMessage message, DurableTaskClient client, CancellationToken cancellationToken)
    {
        using var timeout = new CancellationTokenSource(SendTimeout, time);
        using var limit = CancellationTokenSource.CreateLinkedTokenSource(cancellationToken, timeout.Token);
        try
        {
            await (part == ProbePart.Durable
                ? OrchestrateAsync(message, client, limit.Token)
                : queues.SendProbeAsync(part.Name, message.Probe, limit.Token));
            return null;
        }
        catch (Exception e) when (!cancellationToken.IsCancellationRequested)
        {
            logger.LogError(e, "Failed to send probe {Probe} to {Part}", message.Probe, part.Name);
            return $"Failed to send the probe to {part.Name}. {part.Advice}";
        }
    }
}
