using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Core.Metadata;
using Baton.Node.Coordination;
using Baton.Node.Metadata.Store;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Cluster.Tests.Kafka;

/// <summary>Metadata as an earlier release has left it.</summary>
internal static class EarlierRelease
{
    /// <summary>Writes commands at the metadata leader, past the checks that its API has gained since.</summary>
    public static Task StoreAsync(Server leader, params MetadataCommand[] commands) =>
        leader.Services.GetRequiredService<Coordinators>().Require().Store
            .WriteAsync(MetadataWrite.Of(commands) with { Level = WriteLevel.Durable }, default);
}
