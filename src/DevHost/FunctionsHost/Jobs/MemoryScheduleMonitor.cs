using System.Collections.Concurrent;
using Microsoft.Azure.WebJobs.Extensions.Timers;

namespace Baton.DevHost.FunctionsHost.Jobs;

/// <summary>
/// When this host's timers last ran. The SDK's default keeps that in files that all hosts of the machine share, and throws if the
/// current folder is named <c>jobs</c>.
/// </summary>
internal sealed class MemoryScheduleMonitor : ScheduleMonitor
{
    private readonly ConcurrentDictionary<string, ScheduleStatus> _timers = new(StringComparer.Ordinal);

    public override Task<ScheduleStatus?> GetStatusAsync(string timerName) => Task.FromResult(_timers.GetValueOrDefault(timerName));

    public override Task UpdateStatusAsync(string timerName, ScheduleStatus status)
    {
        _timers[timerName] = status;
        return Task.CompletedTask;
    }
}
