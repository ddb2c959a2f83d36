namespace Baton.Cluster.Tests.Harness.Runtime;

/// <summary>What Baton promises its users.</summary>
internal enum Promise
{
    /// <summary>What was acknowledged or read is there, in the topic that it was sent to.</summary>
    NothingLost,

    /// <summary>Nobody reads what was not sent so, what was denied or deleted, or what belongs to a transaction without a commit.</summary>
    NothingExposed,

    /// <summary>A transaction is there in all its partitions, or in none.</summary>
    WholeTransactions,

    /// <summary>A group has the offsets that it committed last.</summary>
    CommittedOffsets,

    /// <summary>A group gets every message that it has not processed, also with <c>auto.offset.reset=latest</c>.</summary>
    GroupsSkipNothing,

    /// <summary>A producer or a group member that was replaced can neither write nor commit.</summary>
    ZombiesAreFenced,

    /// <summary>Messages are there once and in order. Only a fault excuses an exception, and only for a plain producer.</summary>
    OnceInOrder,

    /// <summary>An offset means one message, to every client and in both clusters.</summary>
    OneMessagePerOffset,

    /// <summary>At most one cluster acknowledges.</summary>
    OnePrimary,

    /// <summary>Wherever a client starts, it gets all partitions, and an end offset beyond all that was acknowledged before.</summary>
    Barrier,

    /// <summary>While a partition's writes and fetches succeed, a consumer can start at its end.</summary>
    NewConsumersStart,

    /// <summary>Once faults stop, applications go on, the pair is protected again, and status says that all is well.</summary>
    Recovers,

    /// <summary>Slow storage causes no failover and no promotion.</summary>
    SlowIsNotDead,

    /// <summary>No connection error restarts a framework's consumer, unless a gateway or a region has failed or the roles change.</summary>
    NoClientError,

    /// <summary>While an application is stuck, status does not say that all is well.</summary>
    HonestStatus,

    /// <summary>A user logs in with the present password, and with no other.</summary>
    PresentPasswords,

    /// <summary>Every gateway of both regions applies the quotas.</summary>
    PresentQuotas,

    /// <summary>A user may do what the present ACLs allow, and nothing else.</summary>
    PresentRights,

    /// <summary>A rolling restart of static members moves no partition.</summary>
    StaticMembership,

    /// <summary>A standby has the state that a restore from the log's records gives.</summary>
    TrueStandby,

    /// <summary>No process throws an exception that only a bug explains.</summary>
    NoCrash,
}

/// <summary>A promise was broken.</summary>
internal sealed class ViolationException(Promise promise, string detail) : Exception($"{promise}: {detail}")
{
    public Promise Promise => promise;
}
