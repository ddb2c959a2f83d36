using Baton.Cluster.Tests.Clusters;
using Baton.Core.Metadata;
using Baton.Node.Coordination;
using Baton.Node.Coordination.Store;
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
