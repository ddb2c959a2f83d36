using System.Collections;
using System.Reflection;

namespace Baton.TestLibrary;

/// <summary>Keeps every real timer of this process from firing until it is disposed.</summary>
/// <remarks>
/// <see cref="SocketsHttpHandler"/> and Kestrel take no <see cref="TimeProvider"/>. The handler closes idle and broken connections every 15
/// real seconds, which is another virtual instant in each run. No setting stops that, so this uses the runtime's private fields: a timer
/// queue that is marked as scheduled, and is not in the timer thread's list, never runs. A runtime that renames them fails every test here.
/// </remarks>
internal sealed class RealTimers : IDisposable
{
    private const BindingFlags Any = BindingFlags.Public | BindingFlags.NonPublic | BindingFlags.Static | BindingFlags.Instance;

    private static readonly Type TimerQueue = Type.GetType("System.Threading.TimerQueue", throwOnError: true)!;
    private static readonly object[] Queues = (object[])TimerQueue.GetProperty("Instances", Any)!.GetValue(null)!;
    private static readonly Lock TimerThreadLock = (Lock)FieldOf("s_timerEventLock").GetValue(null)!;
    private static readonly FieldInfo ScheduledQueues = FieldOf("s_scheduledTimers");
    private static readonly FieldInfo IsScheduled = FieldOf("_isScheduled");

    private RealTimers()
    {
    }

    public static RealTimers Suspend()
    {
        Unschedule(staysUnscheduled: true);
        return new RealTimers();
    }

    /// <summary>Each queue fires what is due, and schedules itself for the rest.</summary>
    public void Dispose()
    {
        Unschedule(staysUnscheduled: false);
        Array.ForEach(Queues, queue => ThreadPool.UnsafeQueueUserWorkItem((IThreadPoolWorkItem)queue, preferLocal: false));
    }

    private static void Unschedule(bool staysUnscheduled)
    {
        lock (TimerThreadLock)
        {
            ((IList?)ScheduledQueues.GetValue(null))?.Clear();
            Array.ForEach(Queues, queue => IsScheduled.SetValue(queue, staysUnscheduled));
        }
    }

    private static FieldInfo FieldOf(string name) =>
        TimerQueue.GetField(name, Any) ?? throw new MissingFieldException(TimerQueue.Name, name);
}
