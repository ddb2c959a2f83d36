using Baton.Core.Http.Messages;
using Baton.Core.Monitoring.Audit;
using Baton.Core.Runtime.Errors;

namespace Baton.Node.Coordination.KafkaApis;

/// <summary>What the gateway says of a Kafka request beside its body. Each route fills in what its handler needs.</summary>
internal sealed record RequestContext
{
    public static RequestContext None { get; } = new();

    /// <summary>The gateway's producer id and sequence for a write, so that a retry gets the first response.</summary>
    public ProducerStamp? Producer { get; init; }

    /// <summary>Who deletes a group, or writes its offsets.</summary>
    public Author? Author { get; init; }

    public string ClientId { get; init; } = "";

    public string ClientHost { get; init; } = "";

    /// <summary>The client joins a second time, with the member id that it is given (KIP-394).</summary>
    public bool RequiresMemberId { get; init; }

    /// <summary>The client can lead a group without computing its assignment (KIP-814).</summary>
    public bool CanSkipAssignment { get; init; }

    /// <summary>The client wants what a secondary or a read-only copy has, and not the primary's.</summary>
    public bool ReadsCopy { get; init; }

    /// <summary>Whose ACLs decide which topics a member's pattern matches.</summary>
    public IReadOnlyList<string> Principals { get; init; } = [];

    /// <summary>The version of the transactional producer when its request reached the gateway. It fences a late request.</summary>
    public long SeenVersion { get; init; }
}

/// <summary>
/// One Kafka API that the coordinator serves. A handler has no state: that belongs to the term's <see cref="Coordinator"/>.
/// </summary>
internal interface IKafkaHandler<in TRequest>
{
    /// <summary>Null if the cluster's role allows the request. Unless a handler says otherwise, only a primary's does.</summary>
    public ValueTask<ApiError?> CheckRoleAsync(Coordinator coordinator, TRequest request, CancellationToken ct) =>
        new(coordinator.Store.CheckRole());

    /// <summary>Returns Kafka's response. Kafka's own errors are in it.</summary>
    /// <exception cref="ApiException">NotLeader or Unavailable: the gateway retries.</exception>
    public Task<object> HandleAsync(Coordinator coordinator, TRequest request, RequestContext context, CancellationToken ct);
}

/// <summary>An API that only reports state, which a secondary has too.</summary>
internal interface IReportHandler<in TRequest> : IKafkaHandler<TRequest>
{
    ValueTask<ApiError?> IKafkaHandler<TRequest>.CheckRoleAsync(Coordinator coordinator, TRequest request, CancellationToken ct) => default;
}

/// <summary>An API of transactional producers, which also waits for the recovery after a promotion.</summary>
internal interface IProducerHandler<in TRequest> : IKafkaHandler<TRequest>
{
    ValueTask<ApiError?> IKafkaHandler<TRequest>.CheckRoleAsync(Coordinator coordinator, TRequest request, CancellationToken ct) =>
        coordinator.Transactions.CheckAsync(ct);
}
