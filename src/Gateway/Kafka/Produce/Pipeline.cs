using Baton.Core.Api;
using Baton.Gateway.Forwarding;
using Baton.Gateway.Routing;

namespace Baton.Gateway.Kafka.Produce;

/// <summary>The path of one queue's batches to one leader. It ends with a failed attempt, a new leader, or the last response.</summary>
internal sealed class Pipeline : IDisposable
{
    private readonly NodeStream _stream;
    private readonly string _channel;
    private readonly CancellationTokenSource _over;
    private readonly LeaveWatch _watch;

    public Pipeline(NodeStream stream, string channel, RouteEntry to, Destination destination, RouteTable routes, CancellationToken aborted)
    {
        (_stream, _channel, Leader, Destination) = (stream, channel, to, destination);
        _over = CancellationTokenSource.CreateLinkedTokenSource(aborted);
        _watch = new LeaveWatch(destination, () => routes.Find(channel), to.Term, _over);
    }

    public RouteEntry Leader { get; }

    public Destination Destination { get; }

    public SentBatch Send(KafkaStamp? stamp, bool isPipelined, long txnId, ReadOnlyMemory<byte> bytes) =>
        _stream.Send(_channel, Leader.Term, stamp, isPipelined, txnId, bytes);

    /// <summary>Waits for the outcome of <paramref name="batch"/>. The pipeline has one timer for all its batches.</summary>
    /// <param name="batch">The oldest batch in flight.</param>
    /// <param name="timeout">How long a node may be silent.</param>
    /// <param name="holdLeft">How long the batch may still be held.</param>
    public async ValueTask<BatchOutcome> OutcomeAsync(SentBatch batch, TimeSpan timeout, TimeSpan holdLeft)
    {
        var isCutShort = holdLeft < timeout + BatchSender.Slack;
        _over.CancelAfter(!isCutShort ? timeout + BatchSender.Slack : holdLeft > TimeSpan.Zero ? holdLeft : TimeSpan.Zero);
        await ((Task)batch.Outcome.WaitAsync(_over.Token)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (batch.Outcome.IsCompleted)
        {
            return await batch.Outcome;
        }

        _stream.CloseIfSilentFor(timeout);
        return _watch.Left
            ? BatchOutcome.Of(RetryReason.RouteChanged, $"node {Leader.NodeId} is no longer the leader")
            : BatchOutcome.Of(
                isCutShort ? RetryReason.HoldOver : RetryReason.AttemptTimeout, $"the request to node {Leader.NodeId} timed out");
    }

    public void Dispose()
    {
        _watch.Dispose();
        _over.Dispose();
    }
}
