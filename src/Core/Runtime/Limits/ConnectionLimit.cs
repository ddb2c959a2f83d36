namespace Baton.Core.Runtime.Limits;

/// <summary>How many connections a listener may have: its setting, or fewer if the process has too few file descriptors.</summary>
/// <param name="Configured">The limit by the setting alone.</param>
/// <param name="Setting">The setting's name.</param>
/// <param name="DescriptorsEach">File descriptors that one connection may need.</param>
public sealed record ConnectionLimit(Limit Configured, string Setting, int DescriptorsEach)
{
    /// <summary>The default of each setting.</summary>
    public const int DefaultMax = 50_000;

    /// <summary>An idle node has about 300 descriptors open, most of them for its assemblies.</summary>
    private const int MinReserved = 384;

    /// <summary>A process with next to no descriptors still tries to serve.</summary>
    private const int MinShared = 64;

    /// <summary>A gateway's Kafka listener. Its clients share one link to each node.</summary>
    public static ConnectionLimit OfKafka(int max) => new(
        new Limit("kafka_connections", max, "Close leaked connections, add gateways, or raise Kafka:MaxConnections."),
        "Kafka:MaxConnections",
        DescriptorsEach: 1);

    /// <summary>A gateway's HTTP listener. Each request in flight has a second connection, to a node.</summary>
    public static ConnectionLimit OfGateway(int max) => new(
        new Limit("gateway_connections", max, "Close leaked connections, add gateways, or raise Gateway:MaxConnections."),
        "Gateway:MaxConnections",
        DescriptorsEach: 2);

    /// <summary>A node's listener.</summary>
    public static ConnectionLimit OfNode(int max) => new(
        new Limit("node_connections", max, "Close leaked connections, add nodes, or raise Node:MaxConnections."),
        "Node:MaxConnections",
        DescriptorsEach: 1);

    /// <summary>
    /// The limit in force. The process keeps a quarter of its descriptors for itself. Its listeners share the rest, and each leaves the
    /// other an eighth of that, so that leaked Kafka connections cannot keep out a health probe.
    /// </summary>
    /// <param name="descriptors">How many files the process may open.</param>
    /// <param name="usedByOther">Descriptors of the other listener's connections; null if the process has only this listener.</param>
    public Limit Within(long descriptors, long? usedByOther)
    {
        var shared = Math.Max(MinShared, descriptors - Math.Max(MinReserved, descriptors / 4));
        var guaranteed = shared / 8;
        var own = usedByOther is { } used ? Math.Clamp(shared - used, guaranteed, shared - guaranteed) : shared;
        if (own / DescriptorsEach >= Configured.Max)
        {
            return Configured;
        }

        var fix = FormattableString.Invariant(
            $"Close leaked connections, or raise the process's {descriptors:N0} file descriptors (ulimit -n), too few for {Setting}.");
        return Configured with { Max = own / DescriptorsEach, Fix = fix };
    }
}
