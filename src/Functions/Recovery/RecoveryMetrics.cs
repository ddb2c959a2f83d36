using System.Diagnostics.Metrics;
using Baton.Core.Recovery;

namespace Baton.Functions.Recovery;

/// <summary>Counts only what was written to a channel's row, so conflicts and retries add nothing.</summary>
internal static class RecoveryMetrics
{
    private static readonly Meter Meter = new("Baton.Recovery");
    private static readonly Counter<long> Created =
        Meter.CreateCounter<long>("baton_recovery_sessions_created_total", description: "Recovery sessions created.");
    private static readonly Counter<long> Ended =
        Meter.CreateCounter<long>("baton_recovery_sessions_ended_total", description: "Recovery sessions ended, by outcome.");
    private static readonly Histogram<double> Duration = Meter.CreateHistogram<double>(
        "baton_recovery_session_seconds", "s", "Duration of a recovery session, from its first step until it ends by itself.");
    private static readonly Gauge<int> Running =
        Meter.CreateGauge<int>("baton_recovery_sessions_under_way", description: "Running recovery sessions that the last sweep found.");

    /// <summary>Counts the sessions that a row's change has created and ended.</summary>
    public static void Count(IEnumerable<ChannelReplicas> before, IEnumerable<ChannelReplicas> after)
    {
        var was = before.SelectMany(c => c.Senders).ToDictionary(s => s.Replica);
        var now = after.SelectMany(c => c.Senders).ToDictionary(s => s.Replica);
        foreach (var sender in now.Values.Where(s => s.Session is { } made && was.GetValueOrDefault(s.Replica)?.Session?.Id != made.Id))
        {
            Created.Add(1, Tag("kind", RecoveryEvents.Text(sender.Session!.Kind)));
        }

        foreach (var sender in was.Values.Where(s => s.HasActiveSession))
        {
            var then = now.GetValueOrDefault(sender.Replica);
            if (then is not { HasActiveSession: true } || then.Session!.Id != sender.Session!.Id)
            {
                Ended.Add(1, Tag("outcome", Outcome(sender.Session!, then)));
            }
        }
    }

    /// <summary>Records the duration of a session that ended by itself.</summary>
    public static void RecordRun(double milliseconds) => Duration.Record(milliseconds / 1_000);

    public static void RecordUnderWay(int sessions) => Running.Record(sessions);

    private static string Outcome(RecoverySession session, ReplicaSender? then) =>
        then is { Session: null, IsInSync: true } ? "completed"
        : then?.Session is not { EndedBecause: { } reason } ended || ended.Id != session.Id ? "withdrawn" // superseded or removed
        : reason switch
        {
            RecoveryEvents.RunLost => "lost",
            RecoveryEvents.Cancelled or RecoveryEvents.EndpointChanged or RecoveryEvents.SenderStopped => "withdrawn",
            RecoveryEvents.GapExceedsRetention or RecoveryEvents.RetentionReleased => "escalated",
            _ when reason.StartsWith("budget_", StringComparison.Ordinal) => "escalated",
            _ when reason.StartsWith("epoch_", StringComparison.Ordinal) => "withdrawn",
            _ => "failed",
        };

    private static KeyValuePair<string, object?> Tag(string name, string value) => new(name, value);
}
