using Baton.Core.Cluster.Hooks;
using Baton.Core.Http.Messages;
using Baton.Functions.Runtime.Messaging;
using Baton.Functions.Tests.Cluster.Operations;
using Baton.Functions.Tests.Failover;
using Baton.Functions.Tests.Harness;
using Baton.Functions.Tests.Recovery;

namespace Baton.Functions.Tests.Monitoring;

/// <summary>A control plane with hooks, and the queue that the tests play for it.</summary>
internal static class HookScene
{
    public static Task<ControlPlane> StartAsync(
        string account, string? url, string? vetoUrl = null, params (string Name, string Value)[] more) =>
        ControlPlane.StartAsync(
            account,
            [("Hooks:Url", url ?? ""), ("Hooks:VetoUrl", vetoUrl ?? ""), ("Hooks:Secret", HookReceiver.Secret), .. more]);

    /// <summary>The messages that ask for webhooks to be delivered.</summary>
    public static IReadOnlyList<(string Text, TimeSpan Delay)> Wakes(this ControlPlane plane) =>
        [.. plane.Sent.ScheduledIn(QueueNames.Routine).Where(m => UrgentQueue.Routine(m.Text) is RoutineMessage.Hooks)];

    /// <summary>The last of these comes when it is due.</summary>
    public static async Task TurnAsync(this ControlPlane plane)
    {
        var (text, delay) = plane.Wakes()[^1];
        await TestMachine.AdvanceAsync(delay);
        await plane.AskAsync(text);
    }

    /// <summary>The timer, five minutes later.</summary>
    public static async Task FiveMinutesLaterAsync(this ControlPlane plane)
    {
        await TestMachine.AdvanceAsync(TimeSpan.FromMinutes(5));
        await plane.BackstopAsync();
    }

    /// <summary>The time until the next try, as the queue is told it.</summary>
    public static TimeSpan After(int tries) => HookTries.PauseAfter(tries) + TimeSpan.FromSeconds(1);
}
