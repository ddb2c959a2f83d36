using Baton.Core.Api;
using Baton.Core.Metadata;
using Baton.Core.Replication;
using Baton.Node.Cluster;
using Baton.Node.Runtime.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Node.Coordination.Topics;

/// <summary>Applies <see cref="SecondaryTopics"/>. Deletions are rare and final, so each one reads the stored configuration.</summary>
internal sealed class SecondaryTopicGuard(ICluster cluster, IOptions<ClusterSettings> settings)
{
    /// <summary>Returns where a client may delete these topics, or records of them.</summary>
    /// <exception cref="ApiException">ReplicateViolation; or Unavailable where the configuration cannot be read.</exception>
    public async Task CheckDeleteAsync(IReadOnlyCollection<TopicState> topics, CancellationToken ct)
    {
        if (topics.Count == 0)
        {
            return;
        }

        ReplicateConfiguration? configuration;
        try
        {
            configuration = await cluster.ReplicateConfigurationAsync(ct);
        }
        catch (ControlPlaneException e)
        {
            throw new ApiException(
                ApiErrorCode.Unavailable, $"nothing was deleted: cannot read the replicate configuration: {e.Message}")
            {
                RetryAfterSeconds = 1,
            };
        }

        foreach (var topic in topics)
        {
            if (SecondaryTopics.CheckDelete(configuration, settings.Value.Id, topic) is { } error)
            {
                throw error.ToException();
            }
        }
    }
}
