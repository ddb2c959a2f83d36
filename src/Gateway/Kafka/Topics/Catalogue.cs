using Baton.Core.Api;
using Baton.Core.Metadata;
using Baton.Core.Mirror;
using Baton.Core.Topics;

namespace Baton.Gateway.Kafka.Topics;

/// <summary>The cluster's catalogue.</summary>
internal sealed class Catalogue(LeaderCalls leader)
{
    /// <summary>What topics get where they have no value of their own, as of the last read of a topic.</summary>
    public TopicDefaults Defaults { get; private set; } = TopicDefaults.Standard;

    /// <summary>What is at <paramref name="path"/>; null where nothing is.</summary>
    /// <exception cref="ApiException">No answer in time, or a refusal.</exception>
    public async Task<MetadataAnswer?> ReadAsync(string path, QueryString query, CancellationToken ct)
    {
        var response = await leader.GetAsync<MetadataAnswer>(null, path, query, ct);
        Defaults = response?.Defaults ?? Defaults;
        return response;
    }

    /// <summary>Changes the catalogue.</summary>
    /// <exception cref="ApiException">As above.</exception>
    public Task<MetadataCommandsResponse> WriteAsync(MetadataCommand command, CancellationToken ct) =>
        leader.PostAsync<MetadataCommandsResponse>(null, "/metadata/commands", new MetadataCommandsRequest([command]), isAppend: true, ct);

    /// <summary>Has this secondary's primary create a topic, unless it has it.</summary>
    /// <exception cref="ApiException">As above.</exception>
    public Task CreateAtPrimaryAsync(WantedTopicRequest topic, CancellationToken ct) =>
        leader.PostAsync<WantedTopicRequest>(null, "/metadata/wanted-topics", topic, isAppend: false, ct);
}
