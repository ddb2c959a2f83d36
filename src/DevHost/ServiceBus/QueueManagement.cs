using System.Collections;
using Microsoft.Azure.Amqp;
using Microsoft.Azure.Amqp.Encoding;
using Microsoft.Azure.Amqp.Framing;

namespace Baton.DevHost.ServiceBus;

/// <summary>Requests about messages that go beside their links: to renew a lock, settle after a broken link, look, schedule.</summary>
internal sealed class QueueManagement(QueuePart queue)
{
    /// <summary>What a receiver is told that comes too late.</summary>
    public static Error LockLost { get; } = new()
    {
        Condition = "com.microsoft:message-lock-lost",
        Description = "The message lock was lost: the message will be redelivered, or was already settled.",
    };

    /// <summary>Does what is asked.</summary>
    public AmqpMessage Answer(AmqpMessage request)
    {
        request.ApplicationProperties.Map.TryGetValue<string>("operation", out var operation);
        try
        {
            var body = (AmqpMap)request.ValueBody.Value;
            return operation switch
            {
                "com.microsoft:renew-lock" => Renew(body),
                "com.microsoft:update-disposition" => Settle(body),
                "com.microsoft:peek-message" => Peek(body),
                "com.microsoft:schedule-message" => Schedule(body),
                "com.microsoft:cancel-scheduled-message" => Cancel(body),
                _ => throw new AmqpException(AmqpErrorCode.NotImplemented, $"The local broker does not support '{operation}'."),
            };
        }
        catch (Exception e) when (e is AmqpException or IOException or InvalidCastException or NullReferenceException)
        {
            // Casts and nulls: the request lacks what its operation needs.
            var condition = (e as AmqpException)?.Error.Condition ?? AmqpErrorCode.InvalidField;
            return Refusal(AmqpResponseStatusCode.BadRequest, condition, e.Message);
        }
    }

    private static object Value(AmqpMap body, string name) => body[new MapKey(name)];

    private static AmqpMessage Done(string? name = null, object? value = null) =>
        Message(AmqpResponseStatusCode.OK, "OK", name is null ? [] : new AmqpMap { [new MapKey(name)] = value });

    private static AmqpMessage Refusal(AmqpResponseStatusCode status, AmqpSymbol condition, string description)
    {
        var message = Message(status, description, []);
        message.ApplicationProperties.Map["errorCondition"] = condition;
        return message;
    }

    private static AmqpMessage Message(AmqpResponseStatusCode status, string description, AmqpMap body)
    {
        var message = AmqpMessage.Create(new AmqpValue { Value = body });
        message.ApplicationProperties = new ApplicationProperties();
        message.ApplicationProperties.Map["statusCode"] = (int)status;
        message.ApplicationProperties.Map["statusDescription"] = description;
        return message;
    }

    private AmqpMessage Renew(AmqpMap body)
    {
        var until = ((Guid[])Value(body, "lock-tokens")).Select(queue.Renew).ToList();
        return until.Contains(null) ? Lost() : Done("expirations", until.Select(u => u!.Value).ToArray());
    }

    private AmqpMessage Settle(AmqpMap body)
    {
        var note = new DeadLetterNote($"{Value(body, "deadletter-reason")}", $"{Value(body, "deadletter-description")}");
        Func<Guid, bool> settle = (string)Value(body, "disposition-status") switch
        {
            "completed" => queue.Complete,
            "abandoned" => queue.Abandon,
            "suspended" => token => queue.DeadLetter(token, note),
            var other => throw new AmqpException(AmqpErrorCode.NotImplemented, $"The local broker does not support '{other}'."),
        };
        return ((Guid[])Value(body, "lock-tokens")).Select(settle).ToList().Contains(false) ? Lost() : Done();
    }

    private AmqpMessage Peek(AmqpMap body)
    {
        var messages = queue.Peek((long)Value(body, "from-sequence-number"), (int)Value(body, "message-count"));
        return messages.Count == 0
            ? Message(AmqpResponseStatusCode.NoContent, "There is no further message.", [])
            : Done("messages", messages.Select(m => new AmqpMap { [new MapKey("message")] = m }).ToList());
    }

    private AmqpMessage Schedule(AmqpMap body)
    {
        var messages = ((IEnumerable)Value(body, "messages")).Cast<AmqpMap>();
        return Done("sequence-numbers", queue.Send(messages.Select(m => ((ArraySegment<byte>)Value(m, "message")).ToArray())));
    }

    private AmqpMessage Cancel(AmqpMap body) => ((long[])Value(body, "sequence-numbers")).Select(queue.Cancel).ToList().Contains(false)
        ? Refusal(AmqpResponseStatusCode.NotFound, "com.microsoft:message-not-found", "The scheduled message was not found.")
        : Done();

    private static AmqpMessage Lost() => Refusal(AmqpResponseStatusCode.Gone, LockLost.Condition, LockLost.Description);
}
