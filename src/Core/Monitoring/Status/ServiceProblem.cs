using Baton.Core.Metadata;

namespace Baton.Core.Monitoring.Status;

/// <summary>Something that a node or gateway knows it cannot serve now.</summary>
/// <param name="Kind">
/// channel, group, limit, capacity, overloaded, storage, node, queue, job, import, restore, transaction, or pending for what is normal for
/// some seconds. It is text, so that a reader can show a kind of a later version.
/// </param>
/// <param name="Subject">The channel, topic, group, transaction, limit, node, gateway, queue or storage service.</param>
/// <param name="Cause">What fails and why, as a sentence that names the subject.</param>
/// <param name="Fix">The operator's next step, as a sentence.</param>
public sealed record ServiceProblem(string Kind, string Subject, string Cause, string Fix)
{
    /// <summary>A channel cannot be written or read.</summary>
    public const string Channel = "channel";

    /// <summary>A consumer group cannot form.</summary>
    public const string Group = "group";

    /// <summary>An open transaction has long kept committed messages from consumers.</summary>
    public const string Transaction = "transaction";

    /// <summary>A table is full, or a limit rejects requests.</summary>
    public const string Limit = "limit";

    /// <summary>A table is nearly full. Clients are still served.</summary>
    public const string Capacity = "capacity";

    /// <summary>Clients ask for more than a node or gateway carries, and are slowed down.</summary>
    public const string Overloaded = "overloaded";

    /// <summary>The storage account throttles or fails.</summary>
    public const string Storage = "storage";

    /// <summary>A node that has not been failed over does not respond, or a node's version is too old.</summary>
    public const string Node = "node";

    /// <summary>A queue of the control plane takes no messages, or they are not consumed.</summary>
    public const string Queue = "queue";

    /// <summary>An import cannot continue, and its topic stays read-only.</summary>
    public const string Import = "import";

    /// <summary>A point-in-time restore cannot continue until its command is repeated.</summary>
    public const string Restore = "restore";

    /// <summary>Background work keeps failing or hangs. Clients may still be served.</summary>
    public const string Job = "job";

    /// <summary>Normal for some seconds after a topic's creation or a node's failure, and a problem only if it stays.</summary>
    public const string Pending = "pending";

    private const string RunRepair = "Run `baton repair";

    /// <summary>The fix for a damaged log: of one partition, or with null of all.</summary>
    public static string RepairFix(string? partition) => partition is null ? $"{RunRepair}`." : $"{RunRepair} {partition}`.";

    /// <summary>Whether its fix is a <see cref="RepairFix"/>.</summary>
    public bool IsDamage() => Kind == Channel && Fix.StartsWith(RunRepair, StringComparison.Ordinal);

    /// <summary>The same with Kafka's names in its sentences. The subject keeps its stored name.</summary>
    public ServiceProblem Rewrite(KafkaText text)
    {
        ArgumentNullException.ThrowIfNull(text);
        return this with { Cause = text.WithPartitions(Cause), Fix = text.WithNames(Fix) };
    }
}
