namespace Baton.Kafka.Messages;

/// <summary>What the superuser may do, as bits of Kafka's numbers for operations.</summary>
public static class AllowedOperations
{
    /// <summary>For who has not asked. A client that has asked takes it for an operation that it does not know, and fails.</summary>
    public const int NotAsked = int.MinValue;

    /// <summary>With a group.</summary>
    public const int OfGroup = Read | Delete | Describe | DescribeConfigs | AlterConfigs;

    /// <summary>With a topic.</summary>
    public const int OfTopic = Read | Write | Create | Delete | Alter | Describe | DescribeConfigs | AlterConfigs;

    /// <summary>With the cluster.</summary>
    public const int OfCluster = Create | Alter | Describe | ClusterAction | DescribeConfigs | AlterConfigs | IdempotentWrite;

    private const int Read = 1 << 3;
    private const int Write = 1 << 4;
    private const int Create = 1 << 5;
    private const int Delete = 1 << 6;
    private const int Alter = 1 << 7;
    private const int Describe = 1 << 8;
    private const int ClusterAction = 1 << 9;
    private const int DescribeConfigs = 1 << 10;
    private const int AlterConfigs = 1 << 11;
    private const int IdempotentWrite = 1 << 12;
}
