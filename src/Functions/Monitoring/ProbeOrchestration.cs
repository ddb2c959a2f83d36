using Baton.Functions.Cluster.Operations;

namespace Baton.Functions.Monitoring;

/// <summary>The Durable part of a probe. It is not an operation: it has no history to show, and no sweep restarts it.</summary>
internal static class ProbeOrchestration
{
    /// <summary>The orchestrator's name.</summary>
    public const string Name = "Probe";

    /// <summary>Calls the activity.</summary>
    [Function(Name)]
    public static Task RunAsync([OrchestrationTrigger] TaskOrchestrationContext context) =>
        context.CallActivityAsync(nameof(RecordProbe), context.GetInput<ProbeMessage>(), Backoff.Storage);
}

/// <summary>Activity: records that Durable has run the orchestrator and this activity.</summary>
internal sealed class RecordProbe(ProbeStore probes)
{
    /// <summary>Records it. A repeat changes nothing.</summary>
    [Function(nameof(RecordProbe))]
    public Task RunAsync([ActivityTrigger] ProbeMessage message, CancellationToken cancellationToken) =>
        probes.RecordAsync(ProbePart.Durable, message.Probe, cancellationToken);
}
