using Baton.Core.Api;
using Baton.Core.Metadata;
using Baton.Core.Mirror;

namespace Baton.Gateway.Kafka.Topics;

/// <summary>The cluster's catalogue.</summary>
internal sealed class Catalogue(LeaderCalls leader)
{
    /// <summary>What is at <paramref name="path"/>; null where nothing is.</summary>
    /// <exception cref="ApiException">No answer in time, or a refusal.</exception>
    public Task<MetadataAnswer?> ReadAsync(string path, QueryString query, CancellationToken ct) =>
        leader.GetAsync<MetadataAnswer>(null, path, query, ct);

    /// <summary>Changes the catalogue.</summary>
    /// <exception cref="ApiException">As above.</exception>
    public Task<MetadataCommandsResponse> WriteAsync(MetadataCommand command, CancellationToken ct) =>
        leader.PostAsync<MetadataCommandsResponse>(null, "/metadata/commands", new MetadataCommandsRequest([command]), isAppend: true, ct);

    /// <summary>Has this secondary's primary create a topic, unless it has it.</summary>
    /// <exception cref="ApiException">As above.</exception>
    public Task CreateAtPrimaryAsync(WantedTopicRequest topic, CancellationToken ct) =>
        leader.PostAsync<WantedTopicRequest>(null, "/metadata/wanted-topics", topic, isAppend: false, ct);
}
