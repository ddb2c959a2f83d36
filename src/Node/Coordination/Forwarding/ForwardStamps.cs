using Baton.Core.Runtime;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Time;
using Baton.Edge.Producers;
using Baton.Node.Runtime;

namespace Baton.Node.Coordination.Forwarding;

/// <summary>Producers of this node's own, for what it sends on for clients that gave no stamp: sent again, because nobody knows whether it arrived, it is answered as the first time.</summary>
internal sealed class ForwardStamps(TimeProvider time, IdSource ids)
{
    /// <summary>Requests without a stamp that are sent on at the same time; more wait for one of them.</summary>
    private const int MaxProducers = 1_024;

    private readonly ProducerPool _pool = new(new ProducerIds("fw", ids), MaxProducers);

    /// <summary>A stamp for one request; disposing of it gives its producer back.</summary>
    /// <exception cref="ApiException">Overloaded: none was given back in time.</exception>
    public async ValueTask<PooledProducer> TakeAsync(TimeLimit limit, CancellationToken aborted)
    {
        if (_pool.TryTake() is { } free)
        {
            return free;
        }

        using var end = new Deadline(limit.Left, time, aborted);
        try
        {
            return await _pool.TakeAsync(end.Token);
        }
        catch (OperationCanceledException) when (!aborted.IsCancellationRequested)
        {
            var why = $"this node has reached its limit of {MaxProducers} forwarded requests in flight";
            throw new ApiException(ApiErrorCode.Overloaded, why) { RetryAfterSeconds = 1 };
        }
    }
}
