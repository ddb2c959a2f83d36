using Baton.Core.Http.Routes;
using Baton.Core.Metadata;
using Baton.Core.Metadata.Topics;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Runtime.Errors;
using Baton.Gateway.Failover.Forwarding;

namespace Baton.Gateway.Metadata;

/// <summary>The cluster's catalogue.</summary>
internal sealed class Catalogue(LeaderCalls leader)
{
    /// <summary>A node waits this long by default for the leaders of new partitions: <c>Metadata:ForwardTimeoutMs</c>.</summary>
    private static readonly TimeSpan Placement = TimeSpan.FromSeconds(10);

    /// <summary>The same calls, each held for <paramref name="hold"/> instead of <c>Gateway:HoldMs</c>.</summary>
    public Catalogue Within(TimeSpan hold) => new(leader.Within(hold, Placement));

    /// <summary>Spares a caller that can do without the metadata a hold that has already failed.</summary>
    /// <exception cref="ApiException">The metadata leader is known not to respond.</exception>
    public void ThrowIfUnavailable()
    {
        if (leader.IsMetadataUnavailable)
        {
            throw new ApiException(ApiErrorCode.Unavailable, "the metadata leader has not responded for Gateway:HoldMs");
        }
    }

    /// <summary>What is at <paramref name="route"/>; null where nothing is.</summary>
    /// <exception cref="ApiException">No answer in time, or a refusal.</exception>
    public Task<MetadataAnswer?> ReadAsync(HttpRoute<MetadataAnswer> route, QueryString query, CancellationToken ct) =>
        leader.GetAsync(null, route, query, ct);

    /// <summary>The topic that Kafka clients call <paramref name="name"/>, as it is now; null where there is none.</summary>
    /// <exception cref="ApiException">As above.</exception>
    public async Task<(TopicView View, TopicDefaults Defaults)?> FindAsync(string name, CancellationToken ct)
    {
        if (!KafkaNames.IsValid(name))
        {
            return null;
        }

        var route = MetadataRoutes.ReadTopic.At(KafkaNames.TopicOf(name));
        var response = await ReadAsync(route, QueryString.Empty, ct);
        return response is { Topic: { } view } ? (view, response.Defaults ?? TopicDefaults.Standard) : null;
    }

    /// <summary>What topics get where they have no value of their own.</summary>
    /// <exception cref="ApiException">As above.</exception>
    public async Task<TopicDefaults> DefaultsAsync(CancellationToken ct) => (await SettingsAsync(ct)).Topics;

    /// <summary>The metadata leader's settings. They come with the empty page behind the last topic.</summary>
    /// <exception cref="ApiException">As above.</exception>
    public async Task<(TopicDefaults Topics, BrokerSettings? Broker)> SettingsAsync(CancellationToken ct)
    {
        var page = await EmptyPageAsync(ct);
        return (page?.Defaults ?? TopicDefaults.Standard, page?.Broker);
    }

    /// <summary>Changes the catalogue.</summary>
    /// <exception cref="ApiException">As above.</exception>
    public Task<MetadataCommandsResponse> WriteAsync(MetadataCommand command, CancellationToken ct) => WriteAsync([command], ct);

    /// <summary>Makes all of the changes, or none.</summary>
    /// <exception cref="ApiException">As above.</exception>
    public Task<MetadataCommandsResponse> WriteAsync(IReadOnlyList<MetadataCommand> commands, CancellationToken ct) =>
        leader.PostAsync(null, MetadataRoutes.WriteCatalogue.Sending(new MetadataCommandsRequest(commands)), isAppend: true, ct);

    /// <summary>Has this secondary's primary create a topic, unless it has it.</summary>
    /// <exception cref="ApiException">As above.</exception>
    public Task CreateAtPrimaryAsync(WantedTopicRequest topic, CancellationToken ct) =>
        leader.PostAsync(null, MetadataRoutes.WantTopic.Sending(topic), isAppend: false, ct);

    /// <summary>The primary's topics with these Kafka names, or all without a name; null if this cluster cannot ask it.</summary>
    /// <exception cref="ApiException">As above.</exception>
    public Task<PrimaryTopics?> ReadAtPrimaryAsync(IEnumerable<string> names, CancellationToken ct)
    {
        var stored = string.Join(',', names.Select(KafkaNames.TopicOf));
        return leader.GetAsync(null, MetadataRoutes.GetPrimaryTopics, QueryString.Create("names", stored), ct);
    }

    /// <summary>The page behind the last topic, which has only the metadata's positions and settings.</summary>
    /// <exception cref="ApiException">As above.</exception>
    public Task<MetadataAnswer?> EmptyPageAsync(CancellationToken ct) =>
        ReadAsync(MetadataRoutes.ListTopics, QueryString.Create("after", "~"), ct);
}
