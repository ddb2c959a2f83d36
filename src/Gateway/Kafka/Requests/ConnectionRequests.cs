using Baton.Core.Runtime;
using Baton.Gateway.Kafka.Produce;

namespace Baton.Gateway.Kafka.Requests;

/// <summary>The requests in flight of one connection.</summary>
internal sealed class ConnectionRequests(IdSource ids, ConnectionThrottle throttle)
{
    /// <summary>Their quotas.</summary>
    public ConnectionThrottle Throttle => throttle;

    /// <summary>The order in which they take effect.</summary>
    public RequestOrder Order { get; } = new();

    /// <summary>Their batches.</summary>
    public PartitionQueues Queues { get; } = new(ids);

    /// <summary>Completes when the last Produce has its place in the <see cref="Order"/>. The connection is not read until then.</summary>
    public Task Admission { get; set; } = Task.CompletedTask;
}
