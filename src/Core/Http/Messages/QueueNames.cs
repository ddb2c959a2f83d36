namespace Baton.Core.Http.Messages;

/// <summary>The queues of failover and reconciliation. Two, so that no amount of routine work stands before an urgent message.</summary>
public static class QueueNames
{
    /// <summary>Setting that holds the Service Bus connection.</summary>
    public const string Connection = "ServiceBusConnection";

    /// <summary>Nodes that are gone: <see cref="UrgentFailoverMessage"/>.</summary>
    public const string Urgent = "urgent-failover";

    /// <summary>Messages on <see cref="Urgent"/> that nobody can act on.</summary>
    public const string UrgentDeadLetter = "urgent-failover-deadletter";

    /// <summary>Everything that may wait: <see cref="RoutineReconcileMessage"/>.</summary>
    public const string Routine = "routine-reconcile";

    /// <summary>Messages on <see cref="Routine"/> that nobody can act on.</summary>
    public const string RoutineDeadLetter = "routine-reconcile-deadletter";
}
