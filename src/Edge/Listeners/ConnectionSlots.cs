using Baton.Core.Runtime.Limits;
using Baton.Edge.Limits;
using Microsoft.AspNetCore.Connections;

namespace Baton.Edge.Listeners;

/// <summary>
/// Keeps connections within their limit. There, a new connection replaces the one that has been on offer for longest. Without one it is
/// reset, so that its client tries again, perhaps at another gateway.
/// <code>
/// a connection is   from                             until
/// on offer          its accept, or Offer             Keep; or a new connection replaces it, after the grace period
/// kept              Keep                             Offer
/// gone              its close, or its replacement    Keep and Offer then do nothing
/// </code>
/// </summary>
internal sealed class ConnectionSlots(Func<Limit> currentLimit, LimitMonitor limits, TimeProvider time)
{
    /// <summary>Time for TLS and a login. Without it, the clients of a burst would replace each other and none would get in.</summary>
    private static readonly TimeSpan Grace = TimeSpan.FromSeconds(2);

    private readonly Lock _lock = new();
    private readonly LinkedList<Slot> _offered = [];
    private int _count;

    public int Count => Volatile.Read(ref _count);

    private double Usage => (double)Count / currentLimit().Max;

    /// <summary>Gives a new connection its <see cref="IConnectionSlot"/>. False if there is none, which has been reported.</summary>
    public bool TryAdmit(ConnectionContext connection)
    {
        var limit = currentLimit();
        if (Count < limit.Max || TryMakeRoom(limit))
        {
            Admit(connection);
            return true;
        }

        limits.Rejected(limit, $"all connections are in use; reset a new one from {connection.RemoteEndPoint}");
        return false;
    }

    private void Admit(ConnectionContext connection)
    {
        var slot = new Slot(this, connection);
        Interlocked.Increment(ref _count);
        Offer(slot);
        connection.Features.Set<IConnectionSlot>(slot);
        connection.ConnectionClosed.UnsafeRegister(_ => Release(slot), null);
    }

    private bool TryMakeRoom(Limit limit)
    {
        Slot? oldest;
        lock (_lock)
        {
            oldest = _offered.First?.Value;
            if (oldest is null || time.GetElapsedTime(oldest.OfferedAt) < Grace)
            {
                return false;
            }

            Release(oldest);
        }

        limits.Rejected(limit, $"reset an unused connection from {oldest.Connection.RemoteEndPoint} to make room for a new one");
        oldest.Connection.Abort();
        return true;
    }

    private void Offer(Slot slot)
    {
        lock (_lock)
        {
            if (!slot.IsGone && slot.Node.List is null)
            {
                slot.OfferedAt = time.GetTimestamp();
                _offered.AddLast(slot.Node);
            }
        }
    }

    private void Keep(Slot slot)
    {
        lock (_lock)
        {
            slot.Node.List?.Remove(slot.Node);
        }
    }

    private void Release(Slot slot)
    {
        lock (_lock)
        {
            if (!slot.IsGone)
            {
                slot.IsGone = true;
                slot.Node.List?.Remove(slot.Node);
                Interlocked.Decrement(ref _count);
            }
        }
    }

    // Its state changes under its owner's lock.
    private sealed class Slot(ConnectionSlots slots, ConnectionContext connection) : IConnectionSlot
    {
        public ConnectionContext Connection => connection;

        public LinkedListNode<Slot> Node => field ??= new(this);

        public long OfferedAt { get; set; }

        public bool IsGone { get; set; }

        public double ListenerUsage => slots.Usage;

        public void Keep() => slots.Keep(this);

        public void Offer() => slots.Offer(this);
    }
}
