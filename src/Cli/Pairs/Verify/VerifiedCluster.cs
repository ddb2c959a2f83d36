using Baton.Cli.Metadata;
using Baton.Cli.Metadata.Topics;
using Baton.Cli.Runtime.Connections;
using Baton.Core.Access;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Status;
using Baton.Core.Runtime.Errors;

namespace Baton.Cli.Pairs.Verify;

/// <summary>The reads that <c>verify</c> makes of one cluster. They may run in parallel.</summary>
/// <param name="api">The cluster.</param>
/// <param name="view">Its configuration.</param>
internal sealed class VerifiedCluster(ClusterApi api, ReplicateConfigurationView view)
{
    private readonly ChannelClient _channels = new(api);

    /// <summary>What the operator calls it. Two deployments may have the same id.</summary>
    public string Name => api.Cluster.Name.Length > 0 ? api.Cluster.Name : view.ClusterId;

    /// <summary>Its id.</summary>
    public string Id => view.ClusterId;

    /// <summary>Its configuration.</summary>
    public ReplicateConfigurationView View => view;

    /// <summary>The id of its primary; null unless it is a secondary.</summary>
    public string? Source => ReplicateRoles.SourceOf(view.Configuration, Id);

    /// <summary>Reads its configuration.</summary>
    public static async Task<VerifiedCluster> ReadAsync(ClusterApi api, CancellationToken ct) =>
        new(api, await api.CallAsync(PairRoutes.ReadReplicateConfiguration, ct));

    /// <summary>Its channels without a topic that clients have used.</summary>
    public async Task<IEnumerable<string>> PlainChannelsAsync(CancellationToken ct) =>
        (await api.CallAsync(TopologyRoutes.ReadTopology, ct)).PChannels
            .Where(c => c.TopicId is null && c.IsUnused != true).Select(c => c.Name);

    /// <summary>Its topics by name.</summary>
    public async Task<Dictionary<string, TopicView>> TopicsAsync(CancellationToken ct)
    {
        var topics = await MetadataClient.AllAsync(api, MetadataRoutes.ListTopics, a => a.Topics, ct);
        return topics.ToDictionary(t => t.Name, StringComparer.Ordinal);
    }

    /// <inheritdoc cref="PartitionLogs.ReadSinceAsync"/>
    public Task<PartitionLogs> AppendsSinceAsync(IEnumerable<TopicView> topics, DateTimeOffset since, CancellationToken ct) =>
        PartitionLogs.ReadSinceAsync(api, topics, since, ct);

    /// <summary>The ids of its groups.</summary>
    public async Task<IEnumerable<string>> GroupIdsAsync(CancellationToken ct) =>
        (await MetadataClient.AllAsync(api, MetadataRoutes.ListGroups, a => a.Groups, ct)).Select(g => g.GroupId);

    /// <summary>A group with its offsets; null where it has none of that id.</summary>
    public async Task<GroupView?> GroupAsync(string id, CancellationToken ct)
    {
        var route = MetadataRoutes.ReadGroup.At(id);
        var response = await UnlessMissingAsync(MetadataClient.AskAsync(api, route, ct));
        return response?.Group;
    }

    /// <summary>Where a channel begins and ends; null where it has no such channel.</summary>
    public Task<ChannelChecksum?> BoundsAsync(string channel, CancellationToken ct) => ChecksumAsync(channel, 1, 0, ct);

    /// <summary>The checksum of the first chunk of a range; null where it has no such channel.</summary>
    public Task<ChannelChecksum?> ChecksumAsync(string channel, long fromLsn, long throughLsn, CancellationToken ct)
    {
        var route = MessageRoutes.ReadChannelChecksum.With(InQuery.From, fromLsn).With(InQuery.Through, throughLsn);
        return UnlessMissingAsync(_channels.GetAsync(channel, route, ct));
    }

    /// <summary>The same with a checksum of each message.</summary>
    public Task<ChannelChecksum?> KeysAsync(string channel, long fromLsn, long throughLsn, CancellationToken ct)
    {
        var route = MessageRoutes.ReadChannelChecksum.With(InQuery.From, fromLsn).With(InQuery.Through, throughLsn).WithFlag(InQuery.Keys);
        return UnlessMissingAsync(_channels.GetAsync(channel, route, ct));
    }

    /// <summary>Its users and ACLs.</summary>
    public async Task<UsersView> UsersAsync(CancellationToken ct) =>
        await MetadataClient.AskAsync(api, MetadataRoutes.ReadUsers, ct) is { HidesKeys: false } view
            ? view
            : throw new RefusedException("only a superuser may read the password verifiers, which this command compares.");

    /// <summary>Its quotas.</summary>
    public Task<QuotasView> QuotasAsync(CancellationToken ct) => MetadataClient.AskAsync(api, MetadataRoutes.ReadQuotas, ct);

    /// <summary>Its mirrored partitions and its cut.</summary>
    public Task<MirrorStatus> MirrorAsync(CancellationToken ct) => api.CallAsync(PairRoutes.ReadMirror.WithFlag(InQuery.Partitions), ct);

    private static async Task<T?> UnlessMissingAsync<T>(Task<T> read)
        where T : class
    {
        try
        {
            return await read;
        }
        catch (RefusedException e) when (e.Code == nameof(ApiErrorCode.NotFound))
        {
            return null;
        }
    }
}
