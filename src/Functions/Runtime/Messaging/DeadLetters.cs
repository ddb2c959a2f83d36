using System.Security.Cryptography;
using System.Text.Json;
using Baton.Core.Runtime.Json;
using Baton.Core.Runtime.Text;

namespace Baton.Functions.Runtime.Messaging;

/// <summary>The only message of both dead-letter queues.</summary>
internal sealed record DeadLetter(string Queue, string Reason, DateTimeOffset At, string BodyBase64)
{
    public static string ReasonOf(ReadOnlySpan<byte> body) =>
        QueueBody.Parse<DeadLetter, string>(body, letter => letter.Reason ?? "no reason given", problem => problem);
}

/// <summary>Rejects a message on its first delivery. Redelivery could not help, and would delay other messages.</summary>
internal sealed class DeadLetters(TimelineStore timeline, TimeProvider time, ILogger<DeadLetters> logger)
{
    public static string UnknownNode(string nodeId) => $"it names node '{nodeId}', which this cluster does not have";

    /// <summary>Adds the rejection to the log and the timeline. Returns the dead letter, for the trigger's output binding.</summary>
    public async Task<string> RecordAsync(string queue, byte[] body, string reason, string? eventId, CancellationToken cancellationToken)
    {
        logger.LogError("Dead-lettering a message on {Queue}: {Reason}", queue, reason);
        var letter = new DeadLetter(queue, reason, time.GetUtcNow(), Convert.ToBase64String(body));
        var id = eventId is not null && Names.IsValidId(eventId) ? eventId : Convert.ToHexStringLower(SHA256.HashData(body))[..16];
        var summary = $"A message on {queue} was dead-lettered: {reason}.";
        await timeline.AddAsync(new TimelineEntry($"deadletter-{id}", TimelineKinds.DeadLetter, letter.At, summary), cancellationToken);
        return JsonSerializer.Serialize(letter, BatonJson.Options);
    }
}
