using System.Text.Json;
using Baton.Core.Cluster.Operations;
using DurableTask.Core.Exceptions;

namespace Baton.Functions.Cluster.Operations;

/// <summary>
/// Starts operations: it requests a sweep, writes the head row, then starts the orchestration. A crash before the last step leaves an
/// operation without an instance, which the next request or <see cref="OperationSweep"/> starts. The row is authoritative. An instance id
/// alone cannot prevent a second start, because Durable silently replaces a finished instance.
/// </summary>
internal sealed class OperationStarter(OperationStore operations, SweepSchedule sweeps, ILogger<OperationStarter> logger)
{
    /// <summary>Reopens an operation that failed or was terminated.</summary>
    public static bool UnlessSucceeded(OperationStatus status) => status != OperationStatus.Succeeded;

    /// <summary>Reopens any finished operation.</summary>
    public static bool Always(OperationStatus status) => true;

    /// <summary>
    /// Requests an operation (<see cref="OperationStore.RequestAsync"/>) and ensures that its current attempt has started. Pass no
    /// cancellation token if the caller's disconnect must not interrupt this.
    /// </summary>
    public async Task<OperationHead> RequestAsync<T>(
        DurableTaskClient client,
        string id,
        string kind,
        T input,
        Func<OperationStatus, bool> reopen,
        CancellationToken cancellationToken)
    {
        await sweeps.RequestAsync(SweepSchedule.Interval, cancellationToken);
        var head = await operations.RequestAsync(id, kind, input, reopen, cancellationToken);
        if (!head.Running)
        {
            return head;
        }

        if (head.Requests == 1)
        {
            await StartAsync(client, head, input, cancellationToken);
        }
        else if (await client.GetInstanceAsync(head.InstanceId, getInputsAndOutputs: false, cancellationToken) is null)
        {
            await StartAgainAsync(client, head, cancellationToken);
        }

        return head;
    }

    /// <summary>Starts the current attempt from the stored input.</summary>
    public async Task StartAgainAsync(DurableTaskClient client, OperationHead head, CancellationToken cancellationToken)
    {
        var input = await operations.ReadInputAsync(head.Id, cancellationToken);
        await StartAsync(client, head, WithoutConfiguration(input), cancellationToken);
    }

    // 0.1.0 stored a configuration, with other clusters' tokens, in the input. Durable's management API would show them.
    private static JsonElement WithoutConfiguration(JsonElement input)
    {
        const string Property = "configuration";
        if (input.ValueKind != JsonValueKind.Object || !input.TryGetProperty(Property, out _))
        {
            return input;
        }

        var others = input.EnumerateObject().Where(p => p.Name != Property);
        return JsonSerializer.SerializeToElement(others.ToDictionary(p => p.Name, p => p.Value, StringComparer.Ordinal));
    }

    private async Task StartAsync(DurableTaskClient client, OperationHead head, object? input, CancellationToken cancellationToken)
    {
        try
        {
            await client.ScheduleNewOrchestrationInstanceAsync(
                new TaskName(head.Kind), input, new StartOrchestrationOptions(head.InstanceId), cancellationToken);
            logger.LogInformation("Operation {OperationId}: attempt {Attempt} of {Kind} started", head.Id, head.Attempt, head.Kind);
        }
        catch (OrchestrationAlreadyExistsException)
        {
            logger.LogInformation("Operation {OperationId}: attempt {Attempt} is already running", head.Id, head.Attempt);
        }
    }
}
