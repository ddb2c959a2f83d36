using System.Text.Json.Serialization;
using Baton.Core.Restore;
using Baton.Functions.Cluster.Operations;

namespace Baton.Functions.Restore;

/// <summary>A restore's operation and its request.</summary>
internal sealed record RestoreInput(string OperationId)
{
    /// <summary>Null if a version before 0.10.0 has started the operation. It then has the other members.</summary>
    public RestoreRequest? Restore { get; init; }

    public RestoreRun? Request { get; init; }

    public IReadOnlyList<RestoreRun>? Others { get; init; }

    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool WithoutGroups { get; init; }

    public IReadOnlyList<string>? Groups { get; init; }

    /// <summary>The request, in whichever form it was stored.</summary>
    public RestoreRequest ToRequest()
    {
        if (Restore is not null)
        {
            return Restore;
        }

        var first = Request!;
        var newName = Others is null ? first.Target : first.Target.Replace(first.Topic, RestoreRequest.Wildcard, StringComparison.Ordinal);
        var asked = new TopicRestoreRequest(first.Topic, first.At, first.Target == first.Topic ? null : newName, first.Replaces)
        {
            OtherTopics = Others?.Select(run => run.Topic).ToList(),
            WithoutGroups = WithoutGroups,
            Groups = Groups,
        };
        return asked.ToRequest();
    }
}

/// <summary>
/// The operation of a restore or an undo: docs/design/restore.md. Its progress is in the metadata and in a table, so that a new attempt
/// continues from it, and the history does not grow with the topic.
/// </summary>
internal static class RestoreOrchestration
{
    /// <summary>The orchestration's name, and its operations' kind.</summary>
    public const string Name = "RestoreTopic";

    [Function(Name)]
    public static async Task RunAsync([OrchestrationTrigger] TaskOrchestrationContext context)
    {
        var input = context.GetInput<RestoreInput>()!;
        var attempt = new RestoreAttempt(input, context.InstanceId);
        for (var (round, waits) = (0, 0); round < Backoff.RoundsPerExecution; round++)
        {
            var outcome = await context.CallActivityAsync<RestoreOutcome>(nameof(AdvanceRestore), attempt, Backoff.Storage);
            if (outcome.IsOver)
            {
                return;
            }

            waits = outcome.HasAdvanced ? 0 : waits + 1;
            if (waits > 0)
            {
                await Backoff.Confirmation.WaitAsync(context, waits - 1);
            }
        }

        context.ContinueAsNew(input);
    }
}
