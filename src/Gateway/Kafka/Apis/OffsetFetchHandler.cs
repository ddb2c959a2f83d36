using Baton.Core.Access;
using Baton.Core.Http.Routes;
using Baton.Gateway.Coordination.Groups;
using Baton.Gateway.Kafka.Connections;
using Baton.Gateway.Kafka.Requests;
using Baton.Gateway.Pairs;
using Baton.Kafka;
using Baton.Kafka.Messages;
using static Baton.Gateway.Kafka.Requests.Denials;

namespace Baton.Gateway.Kafka.Apis;

/// <summary>OffsetFetch: the committed offsets of groups.</summary>
internal sealed class OffsetFetchHandler(GroupForwarder coordinator) : IGroupHandler<OffsetFetchRequest, OffsetFetchResponse>
{
    /// <summary>As <see cref="KafkaApi.BodyVersion"/>, for a request that names a member. It must never change.</summary>
    public const short BodyVersionWithMember = 9;

    public VersionRange Versions => new(1, 9);

    public SecondaryRule AtSecondary => SecondaryRule.Redirect(Ask.Group);

    public SupersededRule WhenSuperseded => SupersededRule.Handle;

    public RequestFootprint FootprintOf(OffsetFetchRequest request, RequestContext context) =>
        new(State.Topics | State.Offsets, Group: request.Groups is [var only] ? only.GroupId : null);

    public AuditAuthor AuthorOf(OffsetFetchRequest request) => AuditAuthor.None;

    // Later versions have a list where earlier ones have one group.
    public OffsetFetchRequest OnArrival(OffsetFetchRequest request, KafkaCall call) =>
        request.Groups.Count == 0 ? request with { Groups = [new OffsetFetchGroup(request.GroupId, request.Topics)] } : request;

    public async Task<OffsetFetchResponse> AuthorizeAsync(
        OffsetFetchRequest request, Authorizer<OffsetFetchRequest, OffsetFetchResponse> user)
    {
        var groups = await EachAsync(
            request.Groups, DenialOf, async rest => [.. (await user.PassAsync(request with { Groups = rest })).Groups.Zip(rest, Shown)]);
        return ResponseOf(groups);

        FetchedGroup? DenialOf(OffsetFetchGroup group)
        {
            if (user.OnGroup(AclOperation.Describe, group.GroupId))
            {
                return null;
            }

            // Version 1 has no error for the group, only for each partition.
            var topics = user.Context.Version == 1 ? group.Topics ?? [] : [];
            return new(group.GroupId, [.. topics.Select(t => NoOffsets(t.Name, t.Partitions, GroupDenied))], GroupDenied);
        }

        FetchedGroup Shown(FetchedGroup found, OffsetFetchGroup asked)
        {
            var topics = found.Topics.Where(t => asked.Topics is not null || MaySee(t))
                .Select(t => MaySee(t) ? t : NoOffsets(t.Name, t.Partitions.Select(p => p.Index), TopicDenied));
            return found with { Topics = [.. topics] };
        }

        bool MaySee(FetchedOffsets topic) => user.OnTopic(AclOperation.Describe, topic.Name);
    }

    // The first version has an error for each partition, and none for the group. On NOT_COORDINATOR librdkafka finds the new coordinator,
    // but retries the request only if a partition is unstable.
    public OffsetFetchResponse ErrorResponse(OffsetFetchRequest request, KafkaError error, string? message = null)
    {
        var ofPartition = request.RequireStable && error == KafkaError.NotCoordinator ? KafkaError.UnstableOffsetCommit : error;
        return ResponseOf([.. request.Groups.Select(Failed)]);

        FetchedGroup Failed(OffsetFetchGroup group) =>
            new(group.GroupId, [.. (group.Topics ?? []).Select(t => NoOffsets(t.Name, t.Partitions, ofPartition))], error);
    }

    public async Task<OffsetFetchResponse> ForCopyReaderAsync(OffsetFetchRequest request, RequestContext context)
    {
        // A frozen copy's open transactions never end, and the node does not know the members that the gateway has admitted.
        var how = new GroupCall(GroupRoutes.OffsetsGroup, WhenUnavailable: KafkaError.CoordinatorLoadInProgress)
        {
            Query = QueryString.Create("copy", "true"),
        };
        var response = await coordinator.SendAsync(this, request with { RequireStable = false }, how, context.Call);
        return ResponseOf(response.Groups);
    }

    public async Task<OffsetFetchResponse> HandleAsync(OffsetFetchRequest request, RequestContext context)
    {
        var namesMember = request.Groups.Any(g => g is { MemberId.Length: > 0, MemberEpoch: >= 0 });
        var how = new GroupCall(GroupRoutes.OffsetsGroup, WhenUnavailable: KafkaError.CoordinatorLoadInProgress)
        {
            Query = QueryString.Create("clientId", StartReports.ClientOf(context.Call)),
            BodyVersion = namesMember ? BodyVersionWithMember : null,
        };
        var response = await coordinator.SendAsync(this, request, how, context.Call);
        return ResponseOf(response.Groups);
    }

    /// <summary>A response that fits every version: earlier ones have the fields of their one group.</summary>
    private static OffsetFetchResponse ResponseOf(IReadOnlyList<FetchedGroup> groups) =>
        groups is [var only] ? new(0, only.Topics, only.Error, groups) : new(0, [], KafkaError.None, groups);

    private static FetchedOffsets NoOffsets(string topic, IEnumerable<int> partitions, KafkaError error) =>
        new(topic, [.. partitions.Select(p => new FetchedOffset(p, -1, -1, "", error))]);
}
