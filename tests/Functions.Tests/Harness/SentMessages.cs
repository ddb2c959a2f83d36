using System.Collections.Concurrent;
using System.Text.Json;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Edge.Queues;

namespace Baton.Functions.Tests.Harness;

/// <summary>Queues that keep what HTTP functions put into them, in order.</summary>
internal sealed class SentMessages : IMessageQueues
{
    private readonly ConcurrentQueue<(string Queue, string Text, TimeSpan Delay)> _sent = new();

    /// <summary>While set, no queue takes anything.</summary>
    public bool Away { get; set; }

    /// <summary>What each message waits for before a queue takes it.</summary>
    public Task Held { get; set; } = Task.CompletedTask;

    /// <inheritdoc/>
    public async Task SendAsync(string queue, string message, TimeSpan delay, CancellationToken cancellationToken)
    {
        if (Away)
        {
            throw new ApiException(ApiErrorCode.Unavailable, "The queue is away.");
        }

        await Held;
        _sent.Enqueue((queue, message, delay));
    }

    /// <summary>The texts that a queue has got.</summary>
    public IReadOnlyList<string> In(string queue) => [.. _sent.Where(s => s.Queue == queue).Select(s => s.Text)];

    /// <summary>The same with how long each is held back.</summary>
    public IReadOnlyList<(string Text, TimeSpan Delay)> ScheduledIn(string queue) =>
        [.. _sent.Where(s => s.Queue == queue).Select(s => (s.Text, s.Delay))];

    /// <summary>The last message of a queue; null where there is none.</summary>
    public T? LastIn<T>(string queue)
        where T : class => In(queue) is [.., var last] ? JsonSerializer.Deserialize<T>(last, BatonJson.Options) : null;
}
