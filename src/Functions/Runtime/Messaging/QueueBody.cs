using System.Globalization;
using System.Text.Json;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Json;
using Baton.Edge.Queues;

namespace Baton.Functions.Runtime.Messaging;

/// <summary>Sends and reads queue bodies. <see cref="FailureMessages"/> sends the reports that nodes and gateways also send.</summary>
internal static class QueueBody
{
    /// <summary>The number of a probe that was never started. It is completed without a write.</summary>
    public const long NoProbe = long.MaxValue;

    public static Task SendAsync(this IMessageQueues queues, RoutineMessage message, TimeSpan delay, CancellationToken cancellationToken) =>
        queues.SendAsync(QueueNames.Routine, message.ToJson(), delay, cancellationToken);

    /// <summary>A probe has the same body on both queues.</summary>
    public static Task SendProbeAsync(this IMessageQueues queues, string queue, long number, CancellationToken cancellationToken) =>
        queues.SendAsync(queue, string.Create(CultureInfo.InvariantCulture, $"{{\"probe\":{number}}}"), cancellationToken);

    public static bool IsProbe(JsonElement? field, out long number)
    {
        number = 0;
        return field is { ValueKind: JsonValueKind.Number } value && value.TryGetInt64(out number) && number > 0;
    }

    /// <summary>Anyone may have written the body, so bad JSON is a result and not an exception.</summary>
    public static TResult Parse<TBody, TResult>(ReadOnlySpan<byte> body, Func<TBody, TResult> read, Func<string, TResult> unreadable)
        where TBody : class
    {
        try
        {
            return JsonSerializer.Deserialize<TBody>(body, BatonJson.Options) is { } value ? read(value) : unreadable("the body is null");
        }
        catch (JsonException e)
        {
            return unreadable($"invalid or unexpected JSON at {e.Path ?? "$"}");
        }
    }
}
