using Baton.Cli.Catalogue;
using Baton.Cli.Clusters;
using Baton.Cli.Text;
using Baton.Core.Api;
using Baton.Core.Topics;

namespace Baton.Cli.Topics;

/// <summary>Topics as the metadata has them.</summary>
/// <param name="Topics">By name.</param>
/// <param name="Defaults">The cluster's defaults; null where it runs an earlier version, which applies no topic configs.</param>
internal sealed record TopicListing(IReadOnlyList<TopicView> Topics, TopicDefaults? Defaults)
{
    /// <summary>All topics.</summary>
    public static async Task<TopicListing> ReadAsync(ClusterApi cluster, CancellationToken cancellationToken)
    {
        TopicDefaults? defaults = null;
        var topics = await MetadataClient.AllAsync(
            cluster,
            "topics",
            page =>
            {
                defaults = page.Defaults;
                return page.Topics;
            },
            cancellationToken);
        return new(topics, defaults);
    }

    /// <summary>One topic, by Baton's name or by Kafka's.</summary>
    /// <exception cref="RefusedException">There is none.</exception>
    public static async Task<TopicListing> ReadAsync(ClusterApi cluster, string name, CancellationToken cancellationToken)
    {
        var response = await MetadataClient.AskAsync(cluster, $"topics/{Uri.EscapeDataString(name)}", cancellationToken);
        return new([response.Topic ?? throw new RefusedException($"there is no topic '{Printable.Plain(name)}'.")], response.Defaults);
    }
}
