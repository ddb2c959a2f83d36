using Baton.Core.Access;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Gateway.Kafka.Admin;
using Baton.Gateway.Kafka.Requests;
using Baton.Gateway.Metadata;
using Baton.Kafka;
using Baton.Kafka.Messages;
using static Baton.Gateway.Kafka.Requests.Denials;

namespace Baton.Gateway.Kafka.Apis;

/// <summary>DeleteTopics: by name, and from version 6 on by id.</summary>
internal sealed class DeleteTopicsHandler(TopicChangeRunner runner, TopicDirectory topics, SecondaryConfirmation secondaries)
    : IKafkaHandler<DeleteTopicsRequest, DeleteTopicsResponse>
{
    public VersionRange Versions => new(1, 6);

    public SecondaryRule AtSecondary => SecondaryRule.Handle;

    public SupersededRule WhenSuperseded => SupersededRule.Handle;

    public RequestFootprint FootprintOf(DeleteTopicsRequest request, RequestContext context) => new(State.None, Writes: State.Topics);

    public AuditAuthor AuthorOf(DeleteTopicsRequest request) => AuditAuthor.Client;

    // A name is denied before it is looked up, so that the denial does not show whether the topic exists.
    public async Task<DeleteTopicsResponse> AuthorizeAsync(
        DeleteTopicsRequest request, Authorizer<DeleteTopicsRequest, DeleteTopicsResponse> user)
    {
        var asked = TopicsOf(request);
        var ids = asked.Where(t => t.Name is null && t.TopicId != Guid.Empty).Select(t => t.TopicId);
        IReadOnlyDictionary<Guid, KnownTopic> byId;
        try
        {
            byId = await topics.ByIdAsync(ids, user.Context.Aborted);
        }
        catch (ApiException e)
        {
            return ErrorResponse(request, e.ToKafka(), e.Message);
        }

        var results = await EachAsync(
            asked, DenialOf, async rest => (await user.PassAsync(request with { Topics = rest, Names = [] })).Topics);
        return new(0, results);

        // An unknown id is not passed on either: the handler might find it a moment later.
        TopicDeletion? DenialOf(TopicToDelete t) => (t.Name ?? byId.GetValueOrDefault(t.TopicId)?.Name) switch
        {
            null when t.TopicId == Guid.Empty => null,
            null => new(null, t.TopicId, KafkaError.UnknownTopicId, $"There is no topic with the id {t.TopicId}."),
            { } name when MayDelete(name) => null,
            { } name => new(MaySee(name) ? name : t.Name, t.TopicId, TopicDenied, user.Lacks(AclOperation.Delete)),
        };

        bool MaySee(string topic) => user.OnTopic(AclOperation.Describe, topic);

        bool MayDelete(string topic) => user.OnCluster(AclOperation.Delete) || (MaySee(topic) && user.OnTopic(AclOperation.Delete, topic));
    }

    public DeleteTopicsResponse ErrorResponse(DeleteTopicsRequest request, KafkaError error, string? message = null) =>
        new(0, [.. TopicsOf(request).Select(t => new TopicDeletion(t.Name, t.TopicId, error, message))]);

    public async Task<DeleteTopicsResponse> HandleAsync(DeleteTopicsRequest request, RequestContext context)
    {
        var ct = context.Aborted;
        var asked = TopicsOf(request);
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

    private static TopicToDelete[] TopicsOf(DeleteTopicsRequest request) =>
        [.. request.Names.Select(name => new TopicToDelete(name, Guid.Empty)), .. request.Topics];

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
