using Baton.Core.Monitoring.Status;
using Microsoft.Extensions.Logging;

namespace Baton.Edge.Jobs;

/// <summary>Logs a job's failures: when they begin, when they have outlasted its grace, and when their reason changes.</summary>
internal sealed partial class JobLog(Job job, TimeProvider time, ILogger log)
{
    /// <summary>Reasons may differ in an offset or a blob's name at each retry.</summary>
    private static readonly TimeSpan ReasonInterval = TimeSpan.FromSeconds(10);

    private long? _failingSince;
    private (LogLevel Level, string? Reason, long At) _logged;

    public void Failed(string reason, Exception? failure)
    {
        var now = time.GetTimestamp();
        _failingSince ??= now;
        var level = failure is not null && JobHealth.IsBug(failure) ? LogLevel.Error
            : time.GetElapsedTime(_failingSince.Value, now) >= job.Grace ? LogLevel.Warning
            : LogLevel.Information;
        if (level <= _logged.Level && (reason == _logged.Reason || time.GetElapsedTime(_logged.At, now) < ReasonInterval))
        {
            return;
        }

        _logged = (level, reason, now);
        if (level == LogLevel.Information)
        {
            LogRetrying(log, job.Name, reason);
        }
        else
        {
            LogFailing(log, level, level == LogLevel.Error ? failure : null, job.Name, reason, job.Fix);
        }
    }

    public void GaveUp(string reason) => LogGaveUp(log, job.Name, reason, job.Fix);

    public void FailedToStop(Exception failure) => LogFailedToStop(log, failure, job.Name);

    public void Succeeded()
    {
        if (_logged.Level >= LogLevel.Warning)
        {
            LogRecovered(log, job.Name);
        }

        (_failingSince, _logged) = (null, default);
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "Job {Job} failed, retrying: {Reason}")]
    private static partial void LogRetrying(ILogger log, string job, string reason);

    [LoggerMessage(Message = "Job {Job} is failing: {Reason}. {Fix}")]
    private static partial void LogFailing(ILogger log, LogLevel level, Exception? exception, string job, string reason, string fix);

    [LoggerMessage(Level = LogLevel.Critical, Message = "Job {Job} has stopped: {Reason}. {Fix}")]
    private static partial void LogGaveUp(ILogger log, string job, string reason, string fix);

    [LoggerMessage(Level = LogLevel.Error, Message = "Job {Job} failed while stopping; the shutdown goes on")]
    private static partial void LogFailedToStop(ILogger log, Exception exception, string job);

    [LoggerMessage(Level = LogLevel.Information, Message = "Job {Job} is no longer failing")]
    private static partial void LogRecovered(ILogger log, string job);
}
