using Baton.Core.Fairness;
using Baton.Core.Limits;
using Baton.Edge.Limits;
using Baton.Gateway.Kafka.Connections;
using Baton.Kafka.Messages;
using Microsoft.Extensions.Options;

namespace Baton.Gateway.Kafka.Produce;

/// <summary>
/// Bounds the batches that a gateway has in flight. A connection whose request waits here is not read, so the backlog stays at the clients.
/// </summary>
/// <remarks>
/// <code>
/// a waiting request   with acks=0           otherwise
/// is admitted         starts                starts, and so does its timeout, as on a Kafka broker
/// loses its client    goes on waiting       is dropped
/// outlasts a timeout  ends the connection   gets REQUEST_TIMED_OUT, and nothing of it is sent
/// </code>
/// </remarks>
internal sealed class ProduceAdmission(PartitionOutages outages, IOptions<KafkaSettings> settings, TimeProvider time)
{
    private const string FewerBatches =
        "Raise the producers' linger.ms, so that they send fewer and larger batches. If the gateways' CPU is busy, add gateways; "
        + "if gateways and nodes are idle, raise Kafka:MaxBatchesInFlight.";

    private const string FewerBytes =
        "A bulk load needs no action: it only takes longer. If it lasts, compress, or add nodes or gateways; "
        + "`baton doctor` compares the load with the cluster's size. If both are idle, raise Kafka:MaxBatchBytesInFlight.";

    private readonly Lock _lock = new();
    private readonly AdmissionQueue<Ticket> _queue = new(new(settings.Value.MaxBatchesInFlight, settings.Value.MaxBatchBytesInFlight));
    private readonly HashSet<Ticket> _admitted = [];
    private readonly WaitMeter _batchWaits = new(time);
    private readonly WaitMeter _byteWaits = new(time);

    /// <summary>Shows both budgets in the metrics and the status.</summary>
    public void ReportTo(OverloadMonitor monitor)
    {
        monitor.Track(
            new Limit("batches_in_flight", settings.Value.MaxBatchesInFlight, FewerBatches),
            "producers wait, because they send more batches than the cluster writes",
            () => _queue.InFlight.Batches,
            _batchWaits,
            IsFilledByOutage);
        monitor.Track(
            new Limit("batch_bytes_in_flight", settings.Value.MaxBatchBytesInFlight, FewerBytes),
            "producers wait, because they send more bytes than the cluster writes",
            () => _queue.InFlight.Bytes,
            _byteWaits,
            IsFilledByOutage);
    }

    /// <summary>Whether requests with a batch for an unavailable partition hold more than half of either budget.</summary>
    public bool IsFilledByOutage()
    {
        List<Ticket> admitted;
        lock (_lock)
        {
            admitted = [.. _admitted];
        }

        var held = admitted.FindAll(
            ticket => ticket.Request.Topics.Any(t => t.Partitions.Any(p => outages.IsUnavailable(t.Name, p.Index))));
        return held.Sum(ticket => ticket.Cost.Batches) > settings.Value.MaxBatchesInFlight / 2
            || held.Sum(ticket => ticket.Cost.Bytes) > settings.Value.MaxBatchBytesInFlight / 2;
    }

    /// <summary>Waits until the request may start, and sets its <see cref="KafkaCall.ProduceTimeout"/>.</summary>
    /// <returns>What to dispose of when its batches have ended; null if it has timed out.</returns>
    /// <exception cref="OperationCanceledException">Its client has gone.</exception>
    public async ValueTask<IDisposable?> AdmitAsync(ProduceRequest request, KafkaCall call)
    {
        var gone = request.Acks == 0 ? CancellationToken.None : call.Aborted;
        gone.ThrowIfCancellationRequested();
        var timeout = QueueRules.TimeoutOf(request.Acks, request.TimeoutMs);
        var timeLeft = timeout - call.WaitedForMemory;
        if (timeLeft <= TimeSpan.Zero)
        {
            return null;
        }

        var ticket = TicketFor(request);
        if (Enqueue(ticket) is { } waits)
        {
            waits.Enter();
            await ticket.Admitted.Task.WaitAsync(timeLeft, time, gone).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            waits.Leave();
            await call.Client.CheckConnectionAsync();
            if (gone.IsCancellationRequested || !ticket.Admitted.Task.IsCompleted)
            {
                ticket.Dispose();
                gone.ThrowIfCancellationRequested();
                return null;
            }
        }

        call.ProduceTimeout = timeout;
        return ticket;
    }

    // A request for several topics counts towards the one for which it has most bytes.
    private Ticket TicketFor(ProduceRequest request)
    {
        var cost = new WriteCost(Math.Max(1, request.Topics.Sum(topic => topic.Partitions.Count)), request.Topics.Sum(BytesOf));
        return new Ticket(this, request, request.Topics.MaxBy(BytesOf)?.Name ?? "", cost);

        static long BytesOf(ProduceTopic topic) => topic.Partitions.Sum(partition => partition.Records?.Length ?? 0L);
    }

    /// <summary>Null if it is admitted at once; otherwise the meter of the budget that is full.</summary>
    private WaitMeter? Enqueue(Ticket ticket)
    {
        lock (_lock)
        {
            ticket.Id = _queue.Enqueue(ticket, ticket.Topic, ticket.Cost);
            AdmitWaiting();
            if (ticket.Admitted.Task.IsCompleted)
            {
                return null;
            }

            return _queue.InFlight.Batches >= settings.Value.MaxBatchesInFlight ? _batchWaits : _byteWaits;
        }
    }

    private void End(Ticket ticket)
    {
        lock (_lock)
        {
            if (_admitted.Remove(ticket))
            {
                _queue.Release(ticket.Topic, ticket.Cost);
                AdmitWaiting();
            }
            else
            {
                _queue.Withdraw(ticket, ticket.Topic, ticket.Cost, ticket.Id);
            }
        }
    }

    private void AdmitWaiting()
    {
        while (_queue.TryAdmit(out var next))
        {
            _admitted.Add(next);
            next.Admitted.SetResult();
        }
    }

    private sealed class Ticket(ProduceAdmission admission, ProduceRequest request, string topic, WriteCost cost) : IDisposable
    {
        public ProduceRequest Request => request;

        public string Topic => topic;

        public WriteCost Cost => cost;

        public long Id { get; set; }

        public TaskCompletionSource Admitted { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public void Dispose() => admission.End(this);
    }
}
