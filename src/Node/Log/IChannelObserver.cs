using System.Runtime.InteropServices;
using Baton.Core.Log.Channels;
using Baton.Core.Log.Retention;
using Baton.Core.Log.Wal;

namespace Baton.Node.Log;

/// <summary>A record that the log has queued and <paramref name="Machine"/> has applied. It may not be durable yet.</summary>
internal readonly record struct AppliedRecord(long Lsn, WalRecord Record, Applied Outcome, Task Durable, ChannelMachine Machine);

/// <summary>An append that has become durable. So has every append before it.</summary>
/// <param name="FirstLsn">Its first LSN.</param>
/// <param name="LastLsn">Its last LSN.</param>
/// <param name="Count">Its LSNs, without gaps and holes.</param>
/// <param name="StartedAt">When it was queued, as a timestamp of the clock.</param>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct DurableAppend(long FirstLsn, long LastLsn, int Count, long StartedAt);

/// <summary>How a feature follows a <see cref="ChannelLog"/>, which knows none of them. An observer must not block.</summary>
internal interface IChannelObserver
{
    /// <summary>Called for each record, in log order, under the log's lock.</summary>
    public void OnApplied(in AppliedRecord applied)
    {
    }

    /// <summary>Called after the last record of an append, still under the lock.</summary>
    public void OnAppended(IReadOnlyList<WalRecord> records)
    {
    }

    /// <summary>Called before the append's response, usually on the writer's loop. Calls may overlap, in any order.</summary>
    public void OnDurable(in DurableAppend append)
    {
    }

    /// <summary>Called once, when the leadership ends.</summary>
    public void OnEnded(LeadershipEnd reason)
    {
    }

    /// <summary>What cleanup must keep for this observer.</summary>
    public IEnumerable<ErasureHold> Holds() => [];
}
