namespace Baton.Node.Cluster.Leadership;

/// <content>What it says to whoever runs it.</content>
internal sealed partial class Membership
{
    // Whoever starts nodes as child processes waits for this line.
    [LoggerMessage(Level = LogLevel.Information, Message = "Baton node listening on {Address}")]
    private static partial void LogListening(ILogger log, Uri address);

    [LoggerMessage(Level = LogLevel.Information, Message = "Node {NodeId} joined as incarnation {Incarnation} with {Assignments} assignments")]
    private static partial void LogJoined(ILogger log, string nodeId, long incarnation, int assignments);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Node {NodeId} could not join: {Reason}; retrying in {DelayMs} ms")]
    private static partial void LogJoinFailed(ILogger log, string nodeId, string reason, int delayMs);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Node {NodeId} is closing its channels and rejoining: {Reason}")]
    private static partial void LogRejoining(ILogger log, string nodeId, string reason);

    [LoggerMessage(
        Level = LogLevel.Critical,
        Message = "Node {NodeId} is exiting: it has lost all of its channels, and no join or heartbeat has succeeded for {SilentMs} ms "
            + "(Node:RejoinTimeoutMs is {RejoinTimeoutMs}); last error: {Reason}. Exit code {ExitCode}")]
    private static partial void LogLost(ILogger log, string nodeId, long silentMs, int rejoinTimeoutMs, string reason, int exitCode);

    [LoggerMessage(
        Level = LogLevel.Critical,
        Message = "Node {NodeId} is exiting: another process has its id ({Answer}). This process listens on {Address}. "
            + "A restart fails the same way while the other process runs. Exit code {ExitCode}")]
    private static partial void LogIdInUse(ILogger log, string nodeId, string answer, Uri address, int exitCode);

    [LoggerMessage(Level = LogLevel.Warning, Message = "Heartbeat of node {NodeId} failed: {Reason}")]
    private static partial void LogBeatFailed(ILogger log, string nodeId, string reason);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "A heartbeat is {LateMs} ms late, which may cause a failover. The previous one waited {StorageMs} ms for storage, "
            + "garbage collection took {GcMs} ms, and {WorkItems} work items are queued")]
    private static partial void LogLate(ILogger log, long lateMs, long storageMs, long gcMs, long workItems);

    [LoggerMessage(
        Level = LogLevel.Critical,
        Message = "Node {NodeId} is exiting: an operator removed it from the cluster ({Answer}). "
            + "It hands over its channels and does not rejoin; after a restart it joins as a new node. Exit code {ExitCode}")]
    private static partial void LogRemoved(ILogger log, string nodeId, string answer, int exitCode);
}
