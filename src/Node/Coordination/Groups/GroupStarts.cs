using Baton.Core.Coordination.Groups;
using Baton.Core.Metadata;
using Baton.Core.Monitoring.Lag;
using Baton.Core.Runtime.Errors;
using Baton.Node.Metadata.Store;
using BitFaster.Caching.Lru;

namespace Baton.Node.Coordination.Groups;

/// <summary>
/// Records where each group begins to read. No request has a consumer's <c>auto.offset.reset</c>, and a fetch names no group. So
/// the OffsetFetch that finds no offset is paired with the same client's first fetch, which its gateway reports.
/// </summary>
/// <remarks>
/// <code>
/// state       until                                             if the term ends, or the entry is evicted
/// looked up   as many fetches as the client has groups waiting  the partition counts in full, or from its earlier start
/// held        the group exists: a manual assigner has committed the same
/// stored      a commit, a deletion or the next start            it stays
/// </code>
/// Groups that wait under one client id cannot be told apart. All get the lowest start, which hides no lag.
/// </remarks>
internal sealed class GroupStarts(MetadataStore store, TimeProvider time)
{
    private const int MaxLookups = 50_000;
    private const int MaxGroupsPerLookup = 32;
    private const int MaxHeldGroups = 500;
    private const int MaxHeldPerGroup = MetadataLimits.MaxCommandsPerRequest;

    /// <summary>The default request timeout of Kafka's clients. Tools look offsets up too, and never fetch.</summary>
    private static readonly TimeSpan LookupLifetime = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private readonly Lazy<ClassicLru<(string Client, long TopicId, int Partition), Lookup>> _lookups = new(() => new(MaxLookups));
    private readonly ClassicLru<string, Dictionary<(long TopicId, int Partition), CommitOffset>> _held = new(MaxHeldGroups);

    /// <summary>Notes that a client has asked for a group's offsets in a topic, given by its Kafka name.</summary>
    public void LookedUp(string client, string groupId, string topicName, IEnumerable<int> partitions)
    {
        var state = store.Cached;
        if (state.Topics.GetValueOrDefault(KafkaNames.TopicOf(topicName)) is not { } topic)
        {
            return;
        }

        var group = state.Groups.GetValueOrDefault(groupId);
        var uncommitted = partitions.Where(p => OffsetCommits.HasPartition(topic, p))
            .Where(p => CommittedOffset.Of(group?.OffsetOf(topic.Name, p)) is null);
        lock (_gate)
        {
            foreach (var partition in uncommitted)
            {
                var lookup = _lookups.Value.GetOrAdd((client, topic.TopicId, partition), _ => new Lookup());
                DropExpired(lookup);
                lookup.Groups.RemoveAll(g => g.Id == groupId);
                if (lookup.Groups.Count < MaxGroupsPerLookup)
                {
                    lookup.Groups.Add((groupId, time.GetTimestamp()));
                }
            }
        }
    }

    /// <summary>Takes a gateway's report, and returns how many starts it has attributed to a group.</summary>
    /// <exception cref="ApiException">InvalidArgument; or as <see cref="MetadataStore.WriteAsync"/>.</exception>
    public async Task<int> RecordAsync(FetchStartsRequest request, CancellationToken ct)
    {
        if (request is not { Client: not null, Starts.Count: <= FetchStartsRequest.MaxStarts } || request.Starts.Any(s => s?.Topic is null))
        {
            throw new ApiException(
                ApiErrorCode.InvalidArgument, $"give a client, and at most {FetchStartsRequest.MaxStarts} starts, each with a topic");
        }

        var matched = request.Starts.Where(s => s.Offset >= 0 && CommittedOffset.FitsLsn(s.Offset))
            .SelectMany(s => Match(request.Client, s))
            .ToList();
        foreach (var groupId in matched.Distinct(StringComparer.Ordinal))
        {
            await StoreHeldAsync(groupId, ct);
        }

        return matched.Count;
    }

    /// <summary>Stores a group's held starts, if it exists. As in Kafka, reading alone creates no group.</summary>
    /// <exception cref="ApiException">As <see cref="MetadataStore.WriteAsync"/>.</exception>
    public Task StoreHeldAsync(string groupId, CancellationToken ct)
    {
        Dictionary<(long TopicId, int Partition), CommitOffset>? held;
        lock (_gate)
        {
            if (!store.Queued.Groups.ContainsKey(groupId) || !_held.TryRemove(groupId, out held) || store.CheckRole() is not null)
            {
                return Task.CompletedTask;
            }
        }

        var write = MetadataWrite.Decided(head => Storable(head, groupId, held.Values));
        return store.WriteAsync(write with { Level = WriteLevel.Durable }, ct);
    }

    // Under the log's lock, so a start never replaces a commit. Starts leave half of each table to commits.
    private static List<CommitOffset> Storable(MetadataState head, string groupId, IEnumerable<CommitOffset> starts)
    {
        if (head.Groups.GetValueOrDefault(groupId) is not { } known)
        {
            return [];
        }

        var hasRoom = known.OffsetCount < GroupCaps.OffsetsPerGroup.Max / 2 && head.OffsetCount < GroupCaps.Offsets.Max / 2;
        return [.. starts.Where(s => IsOpen(s) && IsNews(s, known.OffsetOf(s.Topic, s.Partition)))];

        bool IsOpen(CommitOffset start) => head.Topics.GetValueOrDefault(start.Topic) is { } topic
            && topic.TopicId == start.TopicId && !topic.Lifecycle.IsFilling;

        bool IsNews(CommitOffset start, GroupOffset? stored) =>
            stored is null ? hasRoom : CommittedOffset.Of(stored) is null && stored.Note != start.Note;
    }

    /// <summary>Holds the start for the groups that wait for it, and returns them.</summary>
    private List<string> Match(string client, FetchStart start)
    {
        lock (_gate)
        {
            if (store.Cached.Topics.GetValueOrDefault(KafkaNames.TopicOf(start.Topic)) is not { } topic
                || !_lookups.Value.TryGet((client, topic.TopicId, start.Partition), out var lookup))
            {
                return [];
            }

            DropExpired(lookup);
            lookup.Offsets.Add(start.Offset);
            if (lookup.Offsets.Count < lookup.Groups.Count)
            {
                return [];
            }

            _lookups.Value.TryRemove((client, topic.TopicId, start.Partition));
            var started = OffsetState.Started(lookup.Offsets.Min() + 1);
            foreach (var (id, _) in lookup.Groups)
            {
                if (_held.GetOrAdd(id, _ => []) is { Count: < MaxHeldPerGroup } held)
                {
                    held[(topic.TopicId, start.Partition)] = started.StoreIn(id, topic.Name, start.Partition, topic.TopicId);
                }
            }

            return lookup.Groups.ConvertAll(g => g.Id);
        }
    }

    private void DropExpired(Lookup lookup)
    {
        if (lookup.Groups.RemoveAll(g => time.GetElapsedTime(g.At) > LookupLifetime) > 0)
        {
            lookup.Offsets.Clear();
        }
    }

    /// <summary>The groups for which one client has found no offset in a partition, and where it has begun to fetch since.</summary>
    private sealed class Lookup
    {
        public List<(string Id, long At)> Groups { get; } = [];

        public List<long> Offsets { get; } = [];
    }
}
