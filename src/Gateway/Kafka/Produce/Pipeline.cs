using System.Text.Json;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Producers;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Time;
using Baton.Edge.Answers;
using Baton.Edge.Links;
using Baton.Edge.Produce;
using Baton.Gateway.Cluster;
using Baton.Gateway.Failover.Forwarding;
using Baton.Gateway.Metadata;

namespace Baton.Gateway.Kafka.Produce;

/// <summary>The path of one queue's batches to one leader. It ends with a failed attempt, a new leader, or the last response.</summary>
internal sealed class Pipeline : IDisposable
{
    private readonly ILink _link;
    private readonly KnownPartition _partition;
    private readonly Deadline _over;

    // Only Dispose cancels it, so that the link has let go of the batches' bytes when that returns.
    private readonly CancellationTokenSource _withdrawn = new();
    private readonly LeaveWatch _watch;

    public Pipeline(
        ILink link,
        KnownPartition partition,
        RouteEntry to,
        Destination destination,
        RouteTable routes,
        TimeProvider time,
        CancellationToken aborted)
    {
        (_link, _partition, Leader, Destination) = (link, partition, to, destination);
        _over = new Deadline(Timeout.InfiniteTimeSpan, time, aborted);
        _watch = new LeaveWatch(destination, () => routes.Find(partition.Channel), to.Term, _over);
    }

    public RouteEntry Leader { get; }

    public Destination Destination { get; }

    public long TopicId => _partition.TopicId;

    public Task<ReadOnlyMemory<byte>> Send(KafkaStamp? stamp, bool isPipelined, long txnId, ReadOnlyMemory<byte> bytes, BatchSource? sender)
    {
        var header = new BatchHeader(_partition.Channel, Leader.Term, stamp, isPipelined, txnId)
        {
            TopicId = _partition.TopicId,
            Sender = sender,
        };
        return _link.CallAsync(LinkApi.Produce, new FlowRequest(TopicId, ProduceMessages.Write(header, bytes)), _withdrawn.Token);
    }

    /// <summary>Waits for the leader's response, the end of the link or a new term. The pipeline has one timer for all batches.</summary>
    /// <param name="batch">The oldest batch in flight.</param>
    /// <param name="timeLeft">Until its deadline.</param>
    public async ValueTask<BatchOutcome> OutcomeAsync(Task<ReadOnlyMemory<byte>> batch, TimeSpan timeLeft)
    {
        _over.Restart(timeLeft > TimeSpan.Zero ? timeLeft : TimeSpan.Zero);
        await ((Task)batch.WaitAsync(_over.Token)).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        if (batch.IsCompleted)
        {
            return await ReadAsync(batch);
        }

        return _watch.Left
            ? BatchOutcome.Of(RetryReason.RouteChanged, $"node {Leader.NodeId} is no longer the leader")
            : BatchOutcome.Of(RetryReason.HoldOver, $"node {Leader.NodeId} has not responded yet");
    }

    public void Dispose()
    {
        _watch.Dispose();
        _over.Dispose();
        _withdrawn.Cancel();
        _withdrawn.Dispose();
    }

    private async ValueTask<BatchOutcome> ReadAsync(Task<ReadOnlyMemory<byte>> call)
    {
        BatchResponse response;
        try
        {
            response = ProduceMessages.ReadResponse((await call).Span);
        }
        catch (ApiException e)
        {
            response = new BatchResponse(null, Problem.From(e.Error, e.Leader));
        }
        catch (Exception e) when (e is IOException or JsonException)
        {
            return new BatchOutcome(Setback: AttemptFault.Of(e, Leader.NodeId).Setback);
        }

        return response.Problem is not { } problem ? new BatchOutcome(response.Written)
            : Setback.Of(problem.Status, problem, Leader.NodeId) is { } setback ? new BatchOutcome(Setback: setback)
            : new BatchOutcome(Error: Problems.ErrorOf(problem.Status, problem));
    }
}
