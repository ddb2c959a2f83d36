using Baton.Core.Metadata;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Jobs;
using Baton.Gateway.Metadata;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Gateway.Kafka.Topics;

/// <summary>
/// Describes topics as the primary does, however far this cluster is behind. Clients ask any broker for metadata, and believe the last
/// response. That includes the topics which are not mirrored, and omits those that only this cluster has.
/// Concurrent requests share their calls.
/// </summary>
internal sealed class TopicsAtPrimary
{
    /// <summary>Stands for all topics in a shared read. No topic has this name.</summary>
    private const string All = "*";

    private readonly Catalogue _metadata;
    private readonly SharedRead<PrimaryTopics?> _reads;
    private readonly ILogger _log;

    public TopicsAtPrimary(Catalogue metadata, TimeProvider time, ILogger<TopicsAtPrimary> log)
    {
        _metadata = metadata;
        _reads = new(time);
        _log = log;
    }

    /// <summary>Corrects what was <paramref name="found"/> in this cluster. That stands if the primary cannot be asked.</summary>
    public async Task<FoundTopic[]> CorrectAsync(MetadataRequest request, FoundTopic[] found, CancellationToken ct)
    {
        var asked = request.Topics?.Distinct().ToList();
        List<string> names = asked is null || asked.Exists(IsById)
            ? [All]
            : [.. found.Select(t => t.Name!).Where(name => KafkaNames.IsValid(name))];
        if (names.Count == 0 || await _reads.NextAsync(ReadAsync, names, ct) is not { } primary)
        {
            return found;
        }

        var theirs = primary.Topics
            .Select(t => new FoundTopic(t.Name, t.Id, KafkaError.None, t.Partitions, t.ReplicationFactor) { IsOfPrimary = true })
            .ToList();
        if (asked is null)
        {
            return [.. theirs];
        }

        var (byName, byId) = (theirs.ToDictionary(t => t.Name!, StringComparer.Ordinal), theirs.ToDictionary(t => t.Id));
        return [.. asked.Zip(found, Correct)];

        FoundTopic Correct(MetadataRequestTopic topic, FoundTopic own)
        {
            if ((IsById(topic) ? byId.GetValueOrDefault(topic.TopicId) : byName.GetValueOrDefault(topic.Name!)) is { } present)
            {
                return present;
            }

            if (own.Error != KafkaError.None)
            {
                return own;
            }

            // The primary has deleted it, or never had it.
            return IsById(topic)
                ? new(null, own.Id, KafkaError.UnknownTopicId)
                : new(own.Name, Guid.Empty, KafkaError.UnknownTopicOrPartition);
        }
    }

    private static bool IsById(MetadataRequestTopic topic) => topic.Name is null || topic.TopicId != Guid.Empty;

    private async Task<PrimaryTopics?> ReadAsync(IReadOnlySet<string> names)
    {
        try
        {
            _metadata.ThrowIfUnavailable();
            IEnumerable<string> listed = names.Contains(All) || names.Count > TopicBatches.NamesPerCall ? Array.Empty<string>() : names;
            return await _metadata.ReadAtPrimaryAsync(listed, CancellationToken.None);
        }
        catch (ApiException e)
        {
            _log.LogDebug("Failed to read the primary's topics; Kafka clients get this cluster's: {Reason}", e.Message);
            return null;
        }
    }
}
