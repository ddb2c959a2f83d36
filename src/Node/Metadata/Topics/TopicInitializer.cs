using System.Collections.Concurrent;
using System.Net;
using Baton.Core.Cluster;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Node.Cluster;
using Baton.Node.Metadata.Store;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Store;

namespace Baton.Node.Metadata.Topics;

/// <summary>
/// Creates the channels of new partitions. It runs on the metadata leader only. Every topic gets its first leaders this way, whether a
/// command created it, a first append did, or a leader died between the two records. The control plane places the channels in one
/// conditional write (<c>PartitionInitializer</c> in Core). The initializer appends the response to the metadata log.
/// <code>
/// a crash leaves
/// before the call      a topic without assignments: the next leader sees it in its state, and calls
/// after the call       channels that the metadata does not name yet: a repeated call returns the same ones
/// after the record     nothing to do
/// </code>
/// A restored topic may have to skip offsets between the call and the record: see <see cref="OffsetSkipper"/>.
/// One round is in flight at a time, and it covers all waiting topics. Topics that are created together therefore share a few calls.
/// </summary>
internal sealed class TopicInitializer(
    MetadataStore store,
    OffsetSkipper skipper,
    ControlPlaneClient controlPlane,
    ICluster cluster,
    WalStore logs,
    TimeProvider time,
    ILogger<TopicInitializer> log)
{
    private static readonly TimeSpan Backoff = TimeSpan.FromMilliseconds(100);

    /// <summary>The backoff for a topic that the control plane rejects. The request that creates the topic gets the reason.</summary>
    private static readonly TimeSpan RefusedFor = TimeSpan.FromSeconds(30);

    private readonly Lock _gate = new();
    private readonly ConcurrentDictionary<long, (string Reason, long At)> _refused = new();
    private Task<string?> _round = Task.FromResult<string?>(null);

    /// <summary>
    /// Returns when every partition of the topics is assigned, or its topic is gone. The round continues if the caller stops waiting.
    /// </summary>
    /// <param name="topics">Names of topics that are in the log.</param>
    /// <param name="wait">How long to wait.</param>
    /// <param name="ct">Ends the wait.</param>
    /// <exception cref="ApiException">Unavailable: the wait timed out. The topics exist, and are assigned as soon as possible.</exception>
    public async Task InitializeAsync(IReadOnlyCollection<string> topics, TimeSpan wait, CancellationToken ct)
    {
        var began = time.GetTimestamp();
        while (topics.Any(t => store.Cached.UnassignedTopics.Contains(t)))
        {
            var left = wait - time.GetElapsedTime(began);
            var problem = left > TimeSpan.Zero
                ? await WithinAsync(store.Ended ? PlacedByNextAsync(topics, left, ct) : Round(), left, ct)
                : "timed out";
            var cached = topics.Select(store.Cached.Topics.GetValueOrDefault).OfType<TopicState>();
            if (cached.FirstOrDefault(t => RefusalOf(t) is not null) is { } refused)
            {
                throw new ApiException(
                    ApiErrorCode.Conflict,
                    refused.Partitions.IsEmpty
                        ? $"topic {refused.Name} was created, but creating its channels failed: "
                            + $"{RefusalOf(refused)} Delete the topic, or remove the cause"
                        : $"topic {refused.Name} has new partitions, but creating their channels failed: "
                            + $"{RefusalOf(refused)} They are created once the cause is removed");
            }

            if (problem is not null && time.GetElapsedTime(began) + Backoff >= wait)
            {
                throw new ApiException(
                    ApiErrorCode.Unavailable,
                    $"topic {topics.First()} was created or extended, but its new partitions have no leaders yet ({problem}); "
                    + "they get leaders as soon as the control plane responds: read the topic again")
                {
                    RetryAfterSeconds = 1,
                };
            }

            if (problem is not null)
            {
                await Task.Delay(Backoff, time, ct);
            }
        }
    }

    /// <summary>Begins a round, if none is in flight.</summary>
    public void Begin() => _ = Round();

    // The topics are in the log, so the caller must not get NotLeader: its retry at the next leader would fail because they exist.
    // The next leader assigns their partitions. This node's replica of the metadata sees the assignments.
    private async Task<string?> PlacedByNextAsync(IReadOnlyCollection<string> topics, TimeSpan left, CancellationToken ct) =>
        await store.WaitCachedAsync(s => !topics.Any(s.UnassignedTopics.Contains), left, ct)
            ? null
            : "the new metadata leader has not assigned any";

    private async Task<string?> WithinAsync(Task<string?> round, TimeSpan left, CancellationToken ct)
    {
        try
        {
            return await round.WaitAsync(left, time, ct);
        }
        catch (TimeoutException)
        {
            return "timed out";
        }
    }

    /// <summary>The round in flight, or a new one. Its result is the reason for a failure, or null.</summary>
    private Task<string?> Round()
    {
        lock (_gate)
        {
            if (_round.IsCompleted)
            {
                _round = RunAsync();
            }

            return _round;
        }
    }

    private async Task<string?> RunAsync()
    {
        await Task.CompletedTask.ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        try
        {
            var wanted = await WithLastTermsAsync(Wanted());
            string? problem = null;
            try
            {
                problem = await PlaceAsync(wanted);
            }
            catch (ControlPlaneException e) when (IsRefusal(e))
            {
                // One topic's channels are rejected, for their names or for lack of room. The other topics must not wait for it.
                foreach (var one in wanted.GroupBy(w => w.Topic.TopicId))
                {
                    problem = await PlaceOneAsync([.. one]) ?? problem;
                }
            }

            // The assignments are only queued so far. Topics that were placed one by one thus share writes.
            await store.FlushAsync();
            return problem;
        }
        catch (ControlPlaneException e)
        {
            log.LogWarning("Failed to assign leaders to new topics, will retry: {Reason}", e.Message);
            return e.Status is null ? "the control plane cannot be reached" : e.Message;
        }
        catch (Exception e) when (e is ApiException or WalFaultedException)
        {
            // A topic was deleted meanwhile, or the log cannot be written now. The next round handles the remaining topics.
            log.LogInformation("Failed to store the leaders of new topics, will retry: {Reason}", e.Message);
            return e.Message;
        }
        catch (Exception e)
        {
            // This round may have no waiter to see the exception. The next round starts regardless.
            log.LogError(e, "Unexpected error while assigning leaders to new topics; will retry");
            return "an unexpected error; the node's log has the details";
        }
    }

    // The logs of a restored topic reject every term that they have seen.
    private async Task<List<(TopicState Topic, int Partition, TopicChannel Channel)>> WithLastTermsAsync(
        List<(TopicState Topic, int Partition, TopicChannel Channel)> wanted)
    {
        var ready = wanted.FindAll(w => w.Topic.Restored is null);
        foreach (var topic in wanted.Where(w => w.Topic.Restored is not null).GroupBy(w => w.Topic.TopicId))
        {
            if (await logs.ReclaimAsync(topic.Select(w => w.Channel.Name), CancellationToken.None) is { } term)
            {
                ready.AddRange(topic.Select(w => (w.Topic, w.Partition, w.Channel with { LastTerm = term })));
            }
            else
            {
                log.LogError("Restored topic {Topic} gets no leaders, because its logs were erased. Delete it", topic.First().Topic.Name);
                _refused[topic.Key] = ("Its logs were erased after Wal:RetainDeletedMs.", time.GetTimestamp());
            }
        }

        return ready;
    }

    private async Task<string?> PlaceOneAsync(List<(TopicState Topic, int Partition, TopicChannel Channel)> wanted)
    {
        var topic = wanted[0].Topic;
        try
        {
            var problem = await PlaceAsync(wanted);
            _refused.TryRemove(topic.TopicId, out _);
            return problem;
        }
        catch (ControlPlaneException e) when (IsRefusal(e))
        {
            // The control plane rejects a former leader for its term. That rejection says nothing about the topic.
            if ((await cluster.RouteAsync(CancellationToken.None)).Channels.GetValueOrDefault(MetadataChannel.Name)?.Term != store.Term)
            {
                return null;
            }

            log.LogWarning("Failed to create the channels of topic {Topic}: {Reason}", topic.Name, e.Message);
            _refused[topic.TopicId] = (e.Message, time.GetTimestamp());
            return null;
        }
    }

    /// <summary>Returns why some restored partitions are not assigned yet, or null.</summary>
    private async Task<string?> PlaceAsync(List<(TopicState Topic, int Partition, TopicChannel Channel)> wanted)
    {
        if (wanted.Count == 0)
        {
            return null;
        }

        await store.CopyDefinitionsAsync();
        var request = new CreateTopicChannelsRequest(store.Term, [.. wanted.Select(w => w.Channel)]);
        var placed = await controlPlane.CreateTopicChannelsAsync(request, CancellationToken.None);
        var unskipped = await skipper.TrySkipAsync(placed.Channels);
        var ready = wanted.FindAll(w => !unskipped.ContainsKey(w.Channel.Name));
        var assignments = MetadataWrite.Decided(head => Assignments(head, ready, placed));
        await store.WriteAsync(assignments with { Level = WriteLevel.Queued }, CancellationToken.None);
        return unskipped.Values.FirstOrDefault();
    }

    private static bool IsRefusal(ControlPlaneException e) =>
        e.Status is HttpStatusCode.BadRequest or HttpStatusCode.Conflict or HttpStatusCode.RequestEntityTooLarge;

    private string? RefusalOf(TopicState topic) =>
        _refused.TryGetValue(topic.TopicId, out var refused) && time.GetElapsedTime(refused.At) < RefusedFor ? refused.Reason : null;

    private List<(TopicState Topic, int Partition, TopicChannel Channel)> Wanted()
    {
        var state = store.Cached;
        foreach (var topicId in _refused.Where(r => time.GetElapsedTime(r.Value.At) >= RefusedFor).Select(r => r.Key))
        {
            _refused.TryRemove(topicId, out _);
        }

        var names = 0;
        return [.. state.UnassignedTopics
            .Select(name => state.Topics[name])
            .Where(t => RefusalOf(t) is null)
            .OrderBy(t => t.TopicId)
            .SelectMany(t => t.Unassigned.Select(p => (t, p, Channel: TopicNamer.ChannelOf(t, p))))
            .TakeWhile(w => w.Channel.Topic is null || ++names <= TopicNamer.MaxNamesPerRequest)
            .Take(CreateTopicChannelsRequest.MaxChannels)];
    }

    // A topic that was deleted during the call to the control plane is skipped. Its channels are removed from the cluster later.
    private static List<MetadataCommand> Assignments(
        MetadataState state, List<(TopicState Topic, int Partition, TopicChannel Channel)> wanted, TopicChannelsResponse placed)
    {
        var byName = placed.Channels.ToDictionary(c => c.Name, StringComparer.Ordinal);
        return [.. wanted
            .Where(w => byName.ContainsKey(w.Channel.Name) && state.Topics.GetValueOrDefault(w.Topic.Name)?.TopicId == w.Topic.TopicId)
            .Select(w => CatalogueDifference.Assign(w.Topic, w.Partition, byName[w.Channel.Name]))];
    }
}
