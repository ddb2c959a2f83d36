using System.Collections.Concurrent;
using System.Text.Json;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Edge.Queues;

namespace Baton.Node.Tests.Harness;

/// <summary>Queues that deliver nothing, and list the failure reports that were sent to them.</summary>
internal sealed class UrgentQueue : IMessageQueues
{
    /// <summary>In the order of their arrival, with those whose send failed.</summary>
    public ConcurrentQueue<UrgentFailoverMessage> Reports { get; } = new();

    /// <summary>While true, every send fails.</summary>
    public bool IsDown { get; set; }

    public Task SendAsync(string queue, string message, TimeSpan delay, CancellationToken cancellationToken)
    {
        var fails = IsDown;
        if (queue == QueueNames.Urgent)
        {
            Reports.Enqueue(JsonSerializer.Deserialize<UrgentFailoverMessage>(message, BatonJson.Options)!);
        }

        return fails ? Task.FromException(new ApiException(ApiErrorCode.Unavailable, "the queue is down")) : Task.CompletedTask;
    }
}
