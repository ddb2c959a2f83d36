using Baton.Core.Http.Messages;
using Baton.Functions.Runtime.Messaging;
using Baton.Functions.Tests.Failover;
using Baton.Functions.Tests.Harness;
using Baton.Functions.Tests.Recovery;
using Microsoft.Azure.Functions.Worker;

namespace Baton.Functions.Tests.Cluster.Operations;

/// <summary>The sweeps that the control plane asks itself for, and the timer behind them.</summary>
internal static class SweepScene
{
    /// <summary>The messages that ask for one, with the time until each is due.</summary>
    public static List<(string Text, TimeSpan Delay)> Sweeps(this ControlPlane plane) =>
        [.. plane.Sent.ScheduledIn(QueueNames.Routine).Where(m => UrgentQueue.Routine(m.Text) is RoutineMessage.Sweep)];

    /// <summary>The last message that was sent comes when it is due.</summary>
    public static async Task NextSweepAsync(this ControlPlane plane)
    {
        var (text, delay) = plane.Sweeps()[^1];
        await TestMachine.AdvanceAsync(delay);
        await plane.AskAsync(text);
    }

    /// <summary>The timer.</summary>
    public static Task BackstopAsync(this ControlPlane plane) => plane.RunAsync<Backstop, bool>(async f =>
    {
        await f.RunAsync(new TimerInfo(), plane.Engine, default);
        return true;
    });
}
