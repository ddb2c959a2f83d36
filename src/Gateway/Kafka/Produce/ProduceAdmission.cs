using Baton.Core.Log.Fairness;
using Baton.Core.Runtime.Limits;
using Baton.Edge.Limits;
using Baton.Gateway.Kafka.Connections;
using Baton.Gateway.Runtime;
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
/// Both waits together end with the call's <see cref="KafkaCall.MaxWait"/>.
/// Requests that an outage holds cost only memory, and have a second budget of the same size. Waiting requests keep the two sorted:
/// <code>
/// a request     changes its budget
/// that waits    whenever an outage of its partitions begins or ends
/// in flight     to the second, if an outage holds it and there is room; never back
/// </code>
/// </remarks>
internal sealed class ProduceAdmission(
    PartitionOutages outages, IOptions<KafkaSettings> settings, IOptions<GatewaySettings> gateway, TimeProvider time)
{
    private const string FewerBatches =
        "Raise the producers' linger.ms, so that they send fewer and larger batches. If the gateways' CPU is busy, add gateways; "
        + "if gateways and nodes are idle, raise Kafka:MaxBatchesInFlight.";

    private const string FewerBytes =
        "A bulk load needs no action: it only takes longer. If it lasts, compress, or add nodes or gateways; "
        + "`baton doctor` compares the load with the cluster's size. If both are idle, raise Kafka:MaxBatchBytesInFlight.";

    private static readonly TimeSpan SortEvery = TimeSpan.FromMilliseconds(250);

    private readonly Lock _lock = new();
    private readonly AdmissionQueue<Ticket> _queue = new(new(settings.Value.MaxBatchesInFlight, settings.Value.MaxBatchBytesInFlight));
    private readonly AdmissionQueue<Ticket> _held = new(new(settings.Value.MaxBatchesInFlight, settings.Value.MaxBatchBytesInFlight));
    private readonly HashSet<Ticket> _admitted = [];
    private readonly ByteShares<long> _producers = new();
    private readonly WaitMeter _batchWaits = new(time);
    private readonly WaitMeter _byteWaits = new(time);
    private long _sortedAt = time.GetTimestamp();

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
            ticket => ticket.Queue == _held || PartitionsOf(ticket).Any(p => outages.IsUnavailable(p.Topic, p.Index)));
        return held.Sum(ticket => ticket.Cost.Batches) > settings.Value.MaxBatchesInFlight / 2
            || held.Sum(ticket => ticket.Cost.Bytes) > settings.Value.MaxBatchBytesInFlight / 2;
    }

    /// <summary>Waits until the request may start, and sets its <see cref="KafkaCall.ProduceTimeout"/>.</summary>
    /// <returns>What to dispose of when its batches have ended; null if it has timed out.</returns>
    /// <exception cref="OperationCanceledException">Its client has gone.</exception>
    public async ValueTask<IDisposable?> AdmitAsync(ProduceRequest request, KafkaCall call, PartitionQueues connection)
    {
        var gone = request.Acks == 0 ? CancellationToken.None : call.Aborted;
        gone.ThrowIfCancellationRequested();
        var timeout = QueueRules.TimeoutOf(request.Acks, request.TimeoutMs);
        var timeLeft = timeout - call.WaitedForMemory;
        if (timeLeft <= TimeSpan.Zero)
        {
            return null;
        }

        var ticket = TicketFor(request, call.Client, connection);
        if (Enqueue(ticket) is { } waits)
        {
            waits.Enter();
            await WaitAsync(ticket, timeLeft < call.MaxWait ? timeLeft : call.MaxWait, gone);
            waits.Leave();
            await call.Client.CheckConnectionAsync();
            if (gone.IsCancellationRequested || !ticket.Admitted.Task.IsCompleted)
            {
                ticket.Dispose();
                gone.ThrowIfCancellationRequested();
                return null;
            }
        }

        call.ProduceTimeout = QueueRules.TimeoutWithin(timeout, call.MaxWait - time.GetElapsedTime(ticket.ArrivedAt));
        return ticket;
    }

    private static IEnumerable<(string Topic, int Index)> PartitionsOf(Ticket ticket) =>
        ticket.Request.Topics.SelectMany(topic => topic.Partitions, (topic, partition) => (topic.Name, partition.Index));

    // A request for several topics counts towards the one for which it has most bytes.
    private Ticket TicketFor(ProduceRequest request, KafkaClient client, PartitionQueues connection)
    {
        var cost = new WriteCost(Math.Max(1, request.Topics.Sum(topic => topic.Partitions.Count)), request.Topics.Sum(BytesOf));
        return new Ticket(this, request, request.Topics.MaxBy(BytesOf)?.Name ?? "", cost)
        {
            Queue = _queue,
            Connection = connection,
            ArrivedAt = time.GetTimestamp(),
            Producer = connection.ProducerOf(request.Topics is [{ Partitions: [{ Records: { } first }, ..] }, ..] ? first.Span : []),
            MayFailEarly = QueueRules.MayFailEarly(request.Acks != 0, !client.ProducesWithoutIdempotence, cost.Batches > 1, client.Quirks),
        };

        static long BytesOf(ProduceTopic topic) => topic.Partitions.Sum(partition => partition.Records?.Length ?? 0L);
    }

    // A batch that will fail at once must not wait behind held ones: its connection has healthy partitions too.
    private AdmissionQueue<Ticket> QueueFor(Ticket ticket)
    {
        return PartitionsOf(ticket).Any(p => outages.IsRefusing(p.Topic, p.Index) && !FailsAtOnce(p.Topic, p.Index)) ? _held : _queue;

        bool FailsAtOnce(string topic, int partition) => ticket.MayFailEarly && outages.Since(topic, partition) is { } since
            && outages.DelaysOthers(ticket.Connection, topic, partition, since);
    }

    /// <summary>Null if it is admitted at once; otherwise the meter of the budget that is full.</summary>
    private WaitMeter? Enqueue(Ticket ticket)
    {
        var queue = QueueFor(ticket);
        lock (_lock)
        {
            if (queue == _queue && queue.TryAdmitLight(ticket.Topic, ticket.Cost, _producers, ticket.Producer))
            {
                Start(ticket);
                return null;
            }

            Place(ticket, queue);
            if (ticket.Admitted.Task.IsCompleted)
            {
                return null;
            }

            return queue.InFlight.Batches >= settings.Value.MaxBatchesInFlight ? _batchWaits : _byteWaits;
        }
    }

    private async Task WaitAsync(Ticket ticket, TimeSpan timeout, CancellationToken gone)
    {
        var began = time.GetTimestamp();
        while (!ticket.Admitted.Task.IsCompleted && !gone.IsCancellationRequested
            && timeout - time.GetElapsedTime(began) is { TotalMilliseconds: >= 1 } left)
        {
            SortWaiting(ticket);
            SortAdmitted();
            await ticket.Admitted.Task.WaitAsync(left < SortEvery ? left : SortEvery, time, gone)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        }
    }

    private void SortWaiting(Ticket ticket)
    {
        var queue = QueueFor(ticket);
        lock (_lock)
        {
            if (ticket.Admitted.Task.IsCompleted)
            {
                return;
            }

            if (queue != ticket.Queue)
            {
                ticket.Queue.Withdraw(ticket, ticket.Topic, ticket.Cost, ticket.Id);
                Place(ticket, queue);
            }
        }

        if (queue == _held && time.GetElapsedTime(ticket.PlacedAt) >= gateway.Value.StallTimeout())
        {
            // Perhaps no batch is in flight to these partitions. Then only a probe notices their return.
            foreach (var (topic, index) in PartitionsOf(ticket).Where(p => outages.IsRefusing(p.Topic, p.Index)))
            {
                outages.Begin(topic, index);
            }
        }
    }

    private void SortAdmitted()
    {
        List<Ticket> tickets;
        lock (_lock)
        {
            if (time.GetElapsedTime(_sortedAt) < SortEvery)
            {
                return;
            }

            _sortedAt = time.GetTimestamp();
            tickets = [.. _admitted.Where(ticket => ticket.Queue == _queue)];
        }

        tickets.RemoveAll(ticket => QueueFor(ticket) == _queue);
        lock (_lock)
        {
            foreach (var ticket in tickets)
            {
                if (ticket.Queue == _queue && _admitted.Contains(ticket) && _held.TryAdopt(ticket.Topic, ticket.Cost))
                {
                    _queue.Release(ticket.Topic, ticket.Cost);
                    ticket.Queue = _held;
                }
            }

            AdmitWaiting(_queue);
        }
    }

    private void End(Ticket ticket)
    {
        ticket.Connection.Spread.OnRequestEnded(time.GetElapsedTime(ticket.ArrivedAt));
        lock (_lock)
        {
            if (_admitted.Remove(ticket))
            {
                _producers.Add(ticket.Producer, -ticket.Cost.Bytes);
                ticket.Queue.Release(ticket.Topic, ticket.Cost);
                AdmitWaiting(ticket.Queue);
            }
            else
            {
                ticket.Queue.Withdraw(ticket, ticket.Topic, ticket.Cost, ticket.Id);
            }
        }
    }

    private void Place(Ticket ticket, AdmissionQueue<Ticket> queue)
    {
        (ticket.Queue, ticket.Id, ticket.PlacedAt) = (queue, queue.Enqueue(ticket, ticket.Topic, ticket.Cost), time.GetTimestamp());
        AdmitWaiting(queue);
    }

    private void AdmitWaiting(AdmissionQueue<Ticket> queue)
    {
        while (queue.TryAdmit(out var next))
        {
            Start(next);
        }
    }

    private void Start(Ticket ticket)
    {
        _admitted.Add(ticket);
        _producers.Add(ticket.Producer, ticket.Cost.Bytes);
        ticket.Admitted.SetResult();
    }

    private sealed class Ticket(ProduceAdmission admission, ProduceRequest request, string topic, WriteCost cost) : IDisposable
    {
        public ProduceRequest Request => request;

        public string Topic => topic;

        public WriteCost Cost => cost;

        public required PartitionQueues Connection { get; init; }

        public required long ArrivedAt { get; init; }

        public required long Producer { get; init; }

        public bool MayFailEarly { get; init; }

        /// <summary>Where it waits, or counts as in flight. It changes under the lock.</summary>
        public required AdmissionQueue<Ticket> Queue { get; set; }

        public long PlacedAt { get; set; }

        public long Id { get; set; }

        public TaskCompletionSource Admitted { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public void Dispose() => admission.End(this);
    }
}
