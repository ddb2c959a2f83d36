using Azure.Identity;
using Azure.Messaging.ServiceBus;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Jobs;
using Baton.Edge.Settings;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.Logging;

namespace Baton.Edge.Queues;

/// <summary>The queues in Service Bus, where the triggers of the function app take them from.</summary>
public sealed partial class MessageQueues(
    ServiceBusClient client, TimeProvider time, ILogger<MessageQueues> logger) : IJobSource, IMessageQueues
{
    /// <summary>Service Bus closes what was not used for ten minutes, and a failure must not wait until it is open again.</summary>
    private static readonly TimeSpan Renewal = TimeSpan.FromMinutes(5);

    private readonly ServiceBusSender _routine = client.CreateSender(QueueNames.Routine);
    private volatile ServiceBusSender _urgent = client.CreateSender(QueueNames.Urgent);
    private ServiceBusSender? _next;
    private ServiceBusSender? _previous;

    /// <summary>Whether <see cref="QueueNames.Connection"/> names anything.</summary>
    public static bool AreGiven(IConfiguration configuration)
    {
        ArgumentNullException.ThrowIfNull(configuration);
        var section = configuration.GetSection(QueueNames.Connection);
        return !string.IsNullOrWhiteSpace(section.Value) || !string.IsNullOrWhiteSpace(section["fullyQualifiedNamespace"]);
    }

    /// <summary>
    /// A client of what <see cref="QueueNames.Connection"/> names, in the two forms that the triggers take: a connection string, or a
    /// namespace and an identity.
    /// </summary>
    /// <exception cref="InvalidSettingException">It names nothing, or what it has is no connection string.</exception>
    public static ServiceBusClient Connect(IConfiguration configuration)
    {
        ArgumentNullException.ThrowIfNull(configuration);

        // A caller waits: few quick attempts, then it is told to come again.
        var options = new ServiceBusClientOptions
        {
            RetryOptions =
            {
                Mode = ServiceBusRetryMode.Fixed,
                Delay = TimeSpan.FromMilliseconds(100),
                MaxRetries = 2,
                TryTimeout = TimeSpan.FromSeconds(3),
            },
        };
        var section = configuration.GetSection(QueueNames.Connection);
        if (!string.IsNullOrWhiteSpace(section.Value))
        {
            try
            {
                return ServiceBusConnectionStringProperties.Parse(section.Value).EntityPath is null
                    ? new ServiceBusClient(section.Value, options)
                    : throw Wrong(
                        "it is the connection string of one queue; use that of the Service Bus namespace, which has no EntityPath.");
            }
            catch (Exception e) when (e is FormatException or ArgumentException)
            {
                throw Wrong(
                    "it is not a connection string; "
                    + "use the complete one of a Service Bus namespace, from \"Endpoint=sb://\" to the end of its key.");
            }
        }

        if (section["fullyQualifiedNamespace"] is not { Length: > 0 } name)
        {
            throw new InvalidSettingException(
                QueueNames.Connection,
                null,
                "give the connection string of a Service Bus namespace, "
                + $"or set {QueueNames.Connection}__fullyQualifiedNamespace to its host name.");
        }

        try
        {
            return new ServiceBusClient(
                name,
                section["clientId"] is { Length: > 0 } id
                    ? new ManagedIdentityCredential(ManagedIdentityId.FromUserAssignedClientId(id))
                    : new DefaultAzureCredential(),
                options);
        }
        catch (ArgumentException)
        {
            throw new InvalidSettingException(
                $"{QueueNames.Connection}__fullyQualifiedNamespace",
                name,
                "give the host name of a Service Bus namespace, such as mine.servicebus.windows.net.");
        }
    }

    /// <inheritdoc/>
    public async Task SendAsync(string queue, string message, TimeSpan delay, CancellationToken cancellationToken)
    {
        try
        {
            var sender = queue == QueueNames.Urgent ? _urgent : _routine;
            var body = new ServiceBusMessage(message);
            if (delay > TimeSpan.Zero)
            {
                body.ScheduledEnqueueTime = time.GetUtcNow() + delay;
            }

            await sender.SendMessageAsync(body, cancellationToken);
        }
        catch (Exception e) when (e is not OperationCanceledException || !cancellationToken.IsCancellationRequested)
        {
            // Beside its own exceptions the client lets those of sockets, of identities and of a key that is refused through.
            LogNotTaken(logger, e, queue);
            throw new ApiException(
                ApiErrorCode.Unavailable, "The request could not be queued: the Service Bus send failed. Send it again.");
        }
    }

    /// <inheritdoc/>
    public IEnumerable<Job> Jobs() =>
    [
        new("queue-connection", $"Check {QueueNames.Connection}, and the permission to send to queue {QueueNames.Urgent}.", RenewAsync)
        {
            Interval = Renewal,
        },
    ];

    private async Task RenewAsync(JobRun run)
    {
        // Creating a batch opens the link, and compiles the code of a report. The batch is not sent. Until the link is open, which takes
        // an access token, reports use the old one.
        _next ??= client.CreateSender(QueueNames.Urgent);
        using var batch = await _next.CreateMessageBatchAsync(run.Token);
        batch.TryAddMessage(new ServiceBusMessage(FailureMessages.Example()));

        // A sender is closed one interval after its replacement, because a send may be in flight.
        var unused = _previous;
        (_previous, _urgent, _next) = (_urgent, _next, null);
        if (unused is not null)
        {
            await unused.CloseAsync(run.Token);
        }
    }

    // What is wrong may quote the text, which has the key in it.
    private static InvalidSettingException Wrong(string fix) => new(QueueNames.Connection, InvalidSettingException.Hidden, fix);

    [LoggerMessage(Level = LogLevel.Error, Message = "Failed to send a message to queue {Queue}")]
    private static partial void LogNotTaken(ILogger logger, Exception exception, string queue);
}
