using Baton.Core.Http.Routes;
using Baton.Kafka;

namespace Baton.Gateway.Coordination.Transactions;

/// <summary>How a request goes to the transaction coordinator, and how its errors are translated for the client.</summary>
/// <param name="Route">The coordinator's route.</param>
/// <param name="TransactionalId">The id that the request writes under; null for a read.</param>
/// <param name="Failed">The response with one error for the whole request.</param>
/// <param name="ErrorOf">The error in the coordinator's response that may say that the producer is fenced.</param>
internal sealed record TransactionCall<TResponse>(
    HttpRoute Route, string? TransactionalId, Func<KafkaError, TResponse> Failed, Func<TResponse, KafkaError?> ErrorOf)
{
    /// <summary>The first version that knows PRODUCER_FENCED. Earlier ones get INVALID_PRODUCER_EPOCH.</summary>
    public short FencedSince { get; init; } = short.MaxValue;

    public KafkaError WhenTooLarge { get; init; } = KafkaError.PolicyViolation;

    /// <summary>Is called when the coordinator has responded, with the producer's version from before the request.</summary>
    public Action<long>? OnResponse { get; init; }
}
