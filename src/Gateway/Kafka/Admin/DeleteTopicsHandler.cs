using Baton.Core.Api;
using Baton.Core.Metadata;
using Baton.Gateway.Metadata;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Gateway.Kafka.Admin;

/// <summary>DeleteTopics, versions 1 to 6: by name, and from version 6 on by id.</summary>
internal sealed class DeleteTopicsHandler(TopicChangeRunner runner, TopicDirectory topics, SecondaryConfirmation secondaries)
{
    public async Task<DeleteTopicsResponse> HandleAsync(DeleteTopicsRequest request, CancellationToken ct)
    {
        var asked = request.Names.Select(name => new TopicToDelete(name, Guid.Empty)).Concat(request.Topics).ToList();
        var (names, ids) = (asked.Select(t => t.Name).ToHashSet(StringComparer.Ordinal), asked.Select(t => t.TopicId).ToHashSet());

        async Task<AdminResult> DeleteAsync(TopicToDelete topic, Catalogue held, CancellationToken end)
        {
            var view = topic.Name is null ? await FindAsync(topic.TopicId, held, end) : (await held.FindAsync(topic.Name, end))?.View;
            if (view is null)
            {
                await secondaries.ConfirmAsync(held, topic.Name, end);
                return Unknown(topic);
            }

            return names.Contains(KafkaNames.Of(view)) && ids.Contains(IdOf(view)) ? AdminResult.Duplicate
                : await WriteAsync(view, held, end) ? AdminResult.Ok with { Topic = view }
                : Unknown(topic);
        }

        var deleted = asked.GroupBy(t => t).Select(async same =>
        {
            var topic = same.Key;
            var result = (topic.Name is null) == (topic.TopicId == Guid.Empty)
                    ? new AdminResult(KafkaError.InvalidRequest, "Give either a topic's name or its id.")
                : same.Skip(1).Any() ? AdminResult.Duplicate
                : await runner.RunAsync(
                    topic.Name ?? $"{topic.TopicId}", request.TimeoutMs, (held, end) => DeleteAsync(topic, held, end), null, ct);
            return result.Topic is { } view
                ? new TopicDeletion(KafkaNames.Of(view), IdOf(view), KafkaError.None, null)
                : new TopicDeletion(topic.Name, topic.TopicId, result.Error, result.Message);
        });
        return new DeleteTopicsResponse(0, await Task.WhenAll(deleted));
    }

    private static AdminResult Unknown(TopicToDelete topic) => topic.Name is null
        ? new(KafkaError.UnknownTopicId, $"There is no topic with the id {topic.TopicId}.")
        : AdminResult.UnknownTopic(topic.Name);

    private Guid IdOf(TopicView view) => topics.IdOf(new KnownTopic(view, []));

    // A restore keeps Kafka's id and changes the cluster's, so the cache gives only the name.
    private async Task<TopicView?> FindAsync(Guid id, Catalogue held, CancellationToken ct) =>
        (await topics.ByIdAsync([id], ct)).TryGetValue(id, out var cached)
        && await held.FindAsync(cached.Name, ct) is { View: var view } && IdOf(view) == id
            ? view
            : null;

    /// <summary>False where another request has deleted it first.</summary>
    private async Task<bool> WriteAsync(TopicView view, Catalogue held, CancellationToken ct)
    {
        try
        {
            // With the id, a deletion that outlives its request cannot hit a later topic of that name.
            await held.WriteAsync(new DeleteTopic(view.Name, view.TopicId), ct);
            topics.Forget(KafkaNames.Of(view));
            return true;
        }
        catch (ApiException e) when (e.Error.Code is ApiErrorCode.NotFound or ApiErrorCode.Conflict)
        {
            if ((await held.FindAsync(KafkaNames.Of(view), ct))?.View.TopicId == view.TopicId)
            {
                throw;
            }

            return false;
        }
    }
}
