using Baton.Functions.Hosting;

namespace Baton.Functions.Topology;

/// <summary>How this cluster behaves as a source.</summary>
/// <param name="RefuseWritesWhenSuperseded">
/// Whether it refuses writes once it learns that another cluster was promoted in its place. The value at that moment stays in effect.
/// </param>
internal sealed record ReplicationOptions(bool RefuseWritesWhenSuperseded = true)
{
    public static ReplicationOptions From(IConfiguration configuration) =>
        new(configuration.Switch("Replication:RefuseWritesWhenSuperseded", byDefault: true));
}
