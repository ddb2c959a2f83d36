namespace Baton.Testing;

/// <summary>How to start a <see cref="BatonCluster"/>.</summary>
public record BatonOptions
{
    /// <summary>The number of nodes in a cluster, 1 to 16. A failover needs at least the default of 2.</summary>
    public int Nodes { get; init; } = 2;

    /// <summary>How long the start may take. The default of five minutes allows for the first download of the storage emulator.</summary>
    public TimeSpan StartTimeout { get; init; } = TimeSpan.FromMinutes(5);

    /// <summary>
    /// The path of <c>baton</c> or <c>baton.dll</c>. By default it is the first of: the variable <c>BATON_TOOL</c>, the tool of a manifest,
    /// <c>baton</c> on the PATH, and the global tool.
    /// </summary>
    public string? ToolPath { get; init; }

    /// <summary>Further arguments of <c>baton local</c>, such as <c>["--kafka-port", "9092"]</c>.</summary>
    public IReadOnlyList<string> Arguments { get; init; } = [];

    /// <summary>Variables for Baton on top of the inherited ones, such as the setting <c>Metadata__DefaultPartitions</c>.</summary>
    public IDictionary<string, string> Environment { get; } = new Dictionary<string, string>(StringComparer.Ordinal);

    /// <summary>Receives the tool's progress and errors, line by line, on another thread. It must not throw.</summary>
    public Action<string>? Log { get; init; }
}

/// <summary>How to start a <see cref="BatonPair"/>.</summary>
public sealed record BatonPairOptions : BatonOptions
{
    /// <summary>
    /// Acknowledges a write only when both clusters have it, so a promotion loses nothing, and writes wait while the link is cut.
    /// By default mirroring is asynchronous.
    /// </summary>
    public bool RpoZero { get; init; }
}
