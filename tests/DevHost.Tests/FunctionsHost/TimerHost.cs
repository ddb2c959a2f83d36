using System.Runtime.CompilerServices;
using Baton.DevHost.Clusters;
using Baton.DevHost.FunctionsHost;
using Microsoft.Azure.WebJobs;
using Microsoft.Azure.WebJobs.Extensions.Timers;
using Microsoft.Extensions.Logging.Abstractions;
using Host = Baton.DevHost.FunctionsHost.FunctionsHost;

namespace Baton.DevHost.Tests.FunctionsHost;

/// <summary>The real control plane without nodes, whose timer a test runs.</summary>
internal static class TimerHost
{
    public static Task<Host> StartAsync(string account, TestQueues queues, params (string, string)[] settings) => Host.StartAsync(
        new FunctionsHostOptions
        {
            App = BuiltApps.FunctionApp,
            StorageConnectionString = account,
            ServiceBusConnectionString = queues.ConnectionString,
            Keys = HostUnderTest.Keys,
            AppSettings = new Dictionary<string, string>(settings.ToDictionary(StringComparer.Ordinal), StringComparer.Ordinal)
            {
                ["Cluster__Id"] = "a",
                ["Cluster__Secret"] = "control-secret-of-the-tests",
                ["Storage__ConnectionString"] = account,
                ["ServiceBusConnection"] = queues.ConnectionString,
                ["Placement__AutoRebalance"] = "false",
            },
        },
        NullLoggerFactory.Instance,
        CancellationToken.None);

    // The host has no API to run a timer before its time.
    public static Task RunTimerAsync(Host host) => JobsOf(host)!.CallAsync(
        "Backstop",
        new Dictionary<string, object>(StringComparer.Ordinal)
        {
            ["timer"] = new TimerInfo(new ConstantSchedule(TimeSpan.FromMinutes(5)), new ScheduleStatus()),
        });

    [UnsafeAccessor(UnsafeAccessorKind.Field, Name = "_jobs")]
    private static extern ref IJobHost? JobsOf(Host host);
}
