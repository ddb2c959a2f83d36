using System.Diagnostics;
using Baton.Core.Log.Wal;
using Baton.Core.Pairs.Configuration;
using Baton.Edge.Telemetry;

namespace Baton.Node.Log.Channels;

/// <summary>The metrics, log lines and failover span of a led channel's appends.</summary>
internal sealed partial class ChannelTelemetry(string channel, long term, ChannelDependencies shared) : IChannelObserver
{
    /// <summary>A later first append did not wait for the failover, and is not traced.</summary>
    private static readonly TimeSpan FirstAppendWithin = TimeSpan.FromSeconds(30);

    /// <summary>The span of the channel's opening, until the first append; null if it is not traced.</summary>
    private Activity? _opening = FailoverTrace.Current;

    public void OnApplied(in AppliedRecord applied)
    {
        if (applied.Record.Type != WalRecordType.AlterReplicateConfig
            || applied.Outcome.Ack?.Message.AlterReplicateConfig is not { } change)
        {
            return;
        }

        var (broadcastId, rolledBack) = (applied.Record.BroadcastId, applied.Outcome.RolledBackTxnIds);
        LogConfiguration(shared.Logger, channel, term, broadcastId, change.Forced, change.Ignored, applied.Machine.Role, rolledBack.Count);
        foreach (var txnId in rolledBack)
        {
            LogRolledBack(shared.Logger, channel, txnId, broadcastId, change.Forced);
        }

        if (change.Forced && rolledBack.Count > 0)
        {
            shared.Metrics.TransactionsRolledBack(channel, rolledBack.Count);
        }
    }

    public void OnDurable(in DurableAppend append)
    {
        shared.Metrics.Appended(channel, append.Count, shared.Time.GetElapsedTime(append.StartedAt));
        if (_opening is not null && Interlocked.Exchange(ref _opening, null) is { } opening
            && FailoverTrace.Now.UtcDateTime - opening.StartTimeUtc < FirstAppendWithin)
        {
            FailoverTrace.Add("FirstAppend", opening.Id, FailoverTrace.Now, shared.Time.GetElapsedTime(append.StartedAt));
        }
    }

    public void OnEnded(LeadershipEnd reason) => shared.Metrics.LeadershipEnded(reason switch
    {
        LeadershipEnd.Closed => "closed",
        LeadershipEnd.Fenced => "fenced",
        _ => "faulted",
    });

    [LoggerMessage(
        Level = LogLevel.Information,
        Message = "Channel {Channel} (term {Term}) received a replicate configuration in broadcast {BroadcastId}: "
            + "forceUpdate={forceUpdate} ignored={Ignored}; role {Role}, {RolledBack} transactions rolled back")]
    private static partial void LogConfiguration(
        ILogger log, string channel, long term, long broadcastId, bool forceUpdate, bool ignored, ClusterRole role, int rolledBack);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Channel {Channel} rolled back transaction {TxnId} by broadcast {BroadcastId}: forceUpdate={forceUpdate}")]
    private static partial void LogRolledBack(ILogger log, string channel, long txnId, long broadcastId, bool forceUpdate);
}
