using Baton.Core.Cluster;

namespace Baton.Node.Cluster;

/// <summary>
/// The seconds after a large failover in which clients have the processors and the storage to themselves. Work that grows with the
/// channels, and that no client waits for, begins when the window has ended. That includes a stopping node's check of its journal.
/// </summary>
internal sealed class TakeoverWindow(TimeProvider time)
{
    private volatile Task _ended = Task.CompletedTask;

    public Task Ended => _ended;

    public bool IsOpen => !_ended.IsCompleted;

    /// <summary>So many channels have got a new leader. A few open no window, and an open one is not extended.</summary>
    public void Begin(int channels)
    {
        if (channels >= LargeFailover.Channels && !IsOpen)
        {
            _ended = Task.Delay(LargeFailover.WindowOf(channels), time);
        }
    }
}
