using Baton.Core.Metadata;

namespace Baton.Core.Restore;

/// <summary>What a point-in-time restore copies. The new topic names it while it is <see cref="TopicLifecycle.Restoring"/>.</summary>
/// <param name="Logs">The source's logs. Their leaders keep what the restore needs while that topic is unfinished.</param>
/// <param name="At">The time, in whole milliseconds.</param>
public sealed record RestoreSource(TopicLogs Logs, DateTimeOffset At);
