using System.Text.Json;
using Baton.Core.Runtime.Json;
using Baton.Functions.Cluster.Operations;
using Configuration = Baton.Core.Pairs.Configuration.ReplicateConfiguration;

namespace Baton.Functions.Pairs;

/// <summary>
/// The configuration that an operation applies. It holds other clusters' tokens, and Durable shows orchestrations' inputs and outputs, so
/// it is stored as a note. Operations of the first release have it in their stored input.
/// </summary>
internal static class WantedConfiguration
{
    private const string NoteName = "configuration";
    private const string InputProperty = "configuration";

    /// <summary>Call it before starting the operation. The operation's id determines the configuration.</summary>
    public static Task KeepAsync(
        OperationStore operations, string operationId, Configuration configuration, CancellationToken cancellationToken) =>
        operations.KeepNoteAsync(operationId, NoteName, configuration, cancellationToken);

    public static async Task<Configuration> ReadAsync(OperationStore operations, string operationId, CancellationToken cancellationToken)
    {
        if (await operations.ReadNoteAsync<Configuration>(operationId, NoteName, cancellationToken) is { } noted)
        {
            return noted;
        }

        var input = await operations.ReadInputAsync(operationId, cancellationToken);
        return (input.TryGetProperty(InputProperty, out var given) ? given.Deserialize<Configuration>(BatonJson.Options) : null)
            ?? throw new InvalidOperationException($"Operation {operationId} has no configuration to apply.");
    }
}
