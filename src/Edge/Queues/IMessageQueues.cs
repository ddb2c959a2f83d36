using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;

namespace Baton.Edge.Queues;

/// <summary>Puts messages into the queues of <see cref="QueueNames"/>.</summary>
public interface IMessageQueues
{
    /// <summary>Returns when the queue has the message.</summary>
    /// <param name="queue">One of <see cref="QueueNames"/>.</param>
    /// <param name="message">The message, as JSON.</param>
    /// <param name="delay">How long nobody gets it.</param>
    /// <param name="cancellationToken">Gives up.</param>
    /// <exception cref="ApiException"><see cref="ApiErrorCode.Unavailable"/>: it may not have it.</exception>
    public Task SendAsync(string queue, string message, TimeSpan delay, CancellationToken cancellationToken);

    /// <summary>The same for a message that somebody gets at once.</summary>
    public Task SendAsync(string queue, string message, CancellationToken cancellationToken) =>
        SendAsync(queue, message, TimeSpan.Zero, cancellationToken);
}
