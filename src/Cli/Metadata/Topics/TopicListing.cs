using Baton.Cli.Access.Login;
using Baton.Cli.Runtime.Connections;
using Baton.Core.Access;
using Baton.Core.Http.Routes;
using Baton.Core.Metadata;
using Baton.Core.Metadata.Topics;
using Baton.Core.Runtime.Errors;

namespace Baton.Cli.Metadata.Topics;

/// <summary>Topics as the metadata has them.</summary>
/// <param name="Topics">By name.</param>
/// <param name="Defaults">The cluster's defaults.</param>
internal sealed record TopicListing(IReadOnlyList<TopicView> Topics, TopicDefaults Defaults)
{
    /// <summary>All topics.</summary>
    public static async Task<TopicListing> ReadAsync(ClusterApi cluster, CancellationToken cancellationToken)
    {
        TopicDefaults? defaults = null;
        var topics = await MetadataClient.AllAsync(
            cluster,
            MetadataRoutes.ListTopics,
            page =>
            {
                defaults = page.Defaults;
                return page.Topics;
            },
            cancellationToken);
        return Of(topics, defaults);
    }

    /// <summary>One topic, as <see cref="FindAsync"/>.</summary>
    /// <exception cref="RefusedException">There is none.</exception>
    public static async Task<TopicListing> ReadAsync(ClusterApi cluster, string name, CancellationToken ct) =>
        await FindAsync(cluster, name, ct)
        ?? throw ResourceCommand.NotFound("topic", name, (await ReadAsync(cluster, ct)).Topics.Select(KafkaNames.Of));

    /// <summary>The topic of that Kafka name, or else of that stored name; null if there is none.</summary>
    public static async Task<TopicListing?> FindAsync(ClusterApi cluster, string name, CancellationToken ct)
    {
        if (!KafkaNames.IsValid(name))
        {
            return null;
        }

        try
        {
            return await FindStoredAsync(cluster, KafkaNames.TopicOf(name), ct)
                ?? (KafkaNames.IsHidden(name) ? await FindStoredAsync(cluster, name, ct) : null);
        }
        catch (RefusedException e) when (e.Code == nameof(ApiErrorCode.Forbidden) && KafkaNames.TopicOf(name) != name)
        {
            await CommandRights.RequireDescribeAsync(cluster, AclResource.Topic, name, ct);
            return null;
        }
        catch (RefusedException e)
        {
            throw e.WithName(KafkaNames.TopicOf(name), name);
        }
    }

    /// <summary>The topic of that stored name; null if there is none.</summary>
    public static async Task<TopicListing?> FindStoredAsync(ClusterApi cluster, string name, CancellationToken ct)
    {
        try
        {
            var response = await MetadataClient.AskAsync(cluster, MetadataRoutes.ReadTopic.At(name), ct);
            return response.Topic is { } topic ? Of([topic], response.Defaults) : null;
        }
        catch (RefusedException e) when (e.Code == nameof(ApiErrorCode.NotFound))
        {
            return null;
        }
    }

    private static TopicListing Of(IReadOnlyList<TopicView> topics, TopicDefaults? defaults) => new(
        topics, defaults ?? throw new CannotLookException("The cluster is too old for this baton.", "Upgrade it, or use its own baton."));
}
