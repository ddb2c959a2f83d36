using Baton.Core.Log.Fairness;
using Baton.Core.Runtime.Time;

namespace Baton.Node.Pairs.Protection;

/// <summary>What a batch asks of the secondaries.</summary>
/// <param name="Producer">Whose share it takes.</param>
/// <param name="Bytes">Its size.</param>
/// <param name="DueAt">When its request times out, on the node's clock; null if that is not known.</param>
/// <param name="IsRepeat">Is asked under the log's lock. The retry of a stored batch needs no room.</param>
internal sealed record MirrorLoad(long Producer, int Bytes, TimeSpan? DueAt, Func<Moment, bool> IsRepeat);

/// <summary>
/// Holds a node's batches with RPO 0 back while the <see cref="ConfirmationWindow"/> is full. One that times out here was not written.
/// The node's memory for requests bounds those that wait.
/// <para>
/// A producer is its producer id, or without idempotence its connection. A topic's HTTP writes count as one producer, and have no deadline.
/// Imports and appends to a channel are not counted. The speed is that of the last seconds, so batches that are already written can still
/// time out when a secondary slows down suddenly.
/// </para>
/// </summary>
/// <remarks>
/// <code>
/// a ticket is   until
/// waiting       a release makes room, or its request ends
/// admitted      its batch has arrived at the secondaries, one of them is away, or its request ends
/// </code>
/// </remarks>
internal sealed class MirrorAdmission(TimeProvider time)
{
    private readonly Lock _gate = new();
    private readonly ConfirmationWindow _window = new();
    private readonly List<Ticket> _waiting = [];

    /// <summary>Admits a batch for the partition of <paramref name="secondaries"/>, or queues it.</summary>
    public Ticket Enter(MirrorLoad load, SecondaryProgress secondaries)
    {
        var ticket = new Ticket(this, load, secondaries);
        lock (_gate)
        {
            if (!TryAdmit(ticket, time.GetElapsedTime(0)))
            {
                _waiting.Add(ticket);
            }
        }

        return ticket;
    }

    /// <summary>Whether the ticket is admitted within <paramref name="timeout"/>.</summary>
    public async Task<bool> WaitAsync(Ticket ticket, TimeSpan timeout, CancellationToken ct)
    {
        await ticket.Admitted.Task.WaitAsync(timeout, time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        ct.ThrowIfCancellationRequested();
        return ticket.IsAdmitted;
    }

    private void Release(Ticket ticket, bool isConfirmed)
    {
        lock (_gate)
        {
            if (ticket.HasEnded)
            {
                return;
            }

            ticket.HasEnded = true;
            if (!ticket.IsAdmitted)
            {
                _waiting.Remove(ticket);
                return;
            }

            var now = time.GetElapsedTime(0);
            _window.Release(ticket.Load.Producer, ticket.Load.Bytes, isConfirmed, now);

            // When a share is smaller than a batch, the producers take turns.
            _waiting.RemoveAll(next => !_window.Holds(next.Load.Producer) && TryAdmit(next, now));
            _waiting.RemoveAll(next => TryAdmit(next, now));
        }
    }

    private bool TryAdmit(Ticket ticket, TimeSpan now) =>
        _window.TryAdmit(ticket.Load.Producer, ticket.Load.Bytes, ticket.Load.DueAt, now) && ticket.Admitted.TrySetResult();

    /// <summary>A batch's place in the queue, and then in the window.</summary>
    internal sealed class Ticket(MirrorAdmission admission, MirrorLoad load, SecondaryProgress secondaries) : IDisposable
    {
        private long? _lastLsn;

        public MirrorLoad Load => load;

        public TaskCompletionSource Admitted { get; } = new(TaskCreationOptions.RunContinuationsAsynchronously);

        public bool IsAdmitted => Admitted.Task.IsCompleted;

        public bool HasEnded { get; set; }

        private bool HasArrived => secondaries.AckedLsn >= _lastLsn;

        /// <summary>The batch ends at <paramref name="lastLsn"/>; null if it has added nothing to the log.</summary>
        public void Written(long? lastLsn)
        {
            _lastLsn = lastLsn;
            if (lastLsn is null)
            {
                Dispose();
            }
        }

        /// <summary>A batch that waits for the cut, or for a secondary that is away, must not hold up other partitions.</summary>
        public void EndUnlessInFlight()
        {
            if (HasArrived || !secondaries.AreAllHeard)
            {
                Dispose();
            }
        }

        public void Dispose() => admission.Release(this, HasArrived);
    }
}
