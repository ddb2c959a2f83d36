using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;
using Baton.Gateway.Cluster;

namespace Baton.Gateway.Kafka.Produce;

/// <summary>How one attempt to append a batch ended. One of the three is set.</summary>
/// <param name="Written">The batch is durable.</param>
/// <param name="Error">The leader rejected it.</param>
/// <param name="Setback">No leader responded.</param>
internal sealed record BatchOutcome(AppendResponse? Written = null, ApiError? Error = null, Setback? Setback = null)
{
    public static BatchOutcome Of(RetryReason reason, string detail) => new(Setback: new Setback(reason, detail, null));
}
