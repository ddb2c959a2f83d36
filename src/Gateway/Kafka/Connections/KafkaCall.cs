using Baton.Kafka.Messages;

namespace Baton.Gateway.Kafka.Connections;

/// <summary>One request of a client, from its arrival until its answer has been sent.</summary>
/// <param name="header">What stood in front of it.</param>
/// <param name="client">Who sent it.</param>
/// <param name="buffer">Its bytes.</param>
/// <param name="aborted">The client has gone.</param>
internal sealed class KafkaCall(RequestHeader header, KafkaClient client, RequestBuffer buffer, CancellationToken aborted) : IDisposable
{
    private readonly List<IDisposable> _kept = [buffer];
    private readonly TaskCompletionSource _hurried = new(TaskCreationOptions.RunContinuationsAsynchronously);
    private TaskCompletionSource? _ended;

    public RequestHeader Header => header;

    public KafkaClient Client => client;

    public CancellationToken Aborted => aborted;

    /// <summary>See <see cref="RequestBuffer.Waited"/>.</summary>
    public TimeSpan WaitedForMemory { get; init; }

    /// <summary>
    /// How long its handler may wait for whatever the client has asked it to: see <see cref="KafkaSettings.MaxWait"/>. Time behind earlier
    /// requests does not count, because their responses end the silence.
    /// </summary>
    public TimeSpan MaxWait { get; init; }

    /// <summary>How long the batches of a Produce may wait; zero unless it was admitted.</summary>
    public TimeSpan ProduceTimeout { get; set; }

    /// <summary>A quota allows this Fetch fewer bytes than its client does.</summary>
    public bool IsCutByQuota { get; set; }

    /// <summary>The answer; nothing where the client wants none.</summary>
    public IReadOnlyList<ReadOnlyMemory<byte>> Answer { get; set; } = [];

    /// <summary>Completes when a later request of the connection waits for this one. A long poll then ends early.</summary>
    public Task Hurried => _hurried.Task;

    /// <summary>Completes <see cref="Hurried"/>.</summary>
    public void Hurry() => _hurried.TrySetResult();

    /// <summary>Completes when the response has been sent or dropped. Take it before the request starts.</summary>
    public Task Ended => (_ended ??= new(TaskCreationOptions.RunContinuationsAsynchronously)).Task;

    /// <summary>Disposes of <paramref name="used"/> when the answer, which has parts of it, has been sent.</summary>
    public void Keep(IDisposable used) => _kept.Add(used);

    public void Dispose()
    {
        // The connection refers to its last call until the next request.
        Answer = [];
        _kept.ForEach(k => k.Dispose());
        _kept.Clear();
        _ended?.TrySetResult();
    }
}
