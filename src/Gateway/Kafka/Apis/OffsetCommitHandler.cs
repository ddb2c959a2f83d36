using Baton.Core.Access;
using Baton.Core.Http.Routes;
using Baton.Gateway.Coordination.Groups;
using Baton.Gateway.Kafka.Requests;
using Baton.Gateway.Pairs;
using Baton.Kafka;
using Baton.Kafka.Messages;
using static Baton.Gateway.Kafka.Requests.Denials;

namespace Baton.Gateway.Kafka.Apis;

/// <summary>OffsetCommit. The commits of a member that wait on one connection are merged in a <see cref="CommitBatch"/>.</summary>
internal sealed class OffsetCommitHandler(GroupForwarder coordinator) : IGroupHandler<OffsetCommitRequest, OffsetCommitResponse>
{
    /// <summary>Each offset is a record to check and apply. A large commit must not look like a coordinator that hangs.</summary>
    private static readonly TimeSpan SlackPerOffset = TimeSpan.FromMicroseconds(250);

    public VersionRange Versions => new(2, 9);

    public SecondaryRule AtSecondary => SecondaryRule.Redirect(Ask.Group);

    public SupersededRule WhenSuperseded => SupersededRule.Handle;

    public RequestFootprint FootprintOf(OffsetCommitRequest request, RequestContext context) =>
        new(State.Topics | State.Members, Writes: State.Offsets, request.GroupId);

    // The timeline shows the commits of tools, and not those of members.
    public AuditAuthor AuthorOf(OffsetCommitRequest request) =>
        request.MemberId is "" || request.Generation < 0 ? AuditAuthor.Client : AuditAuthor.None;

    public Task<OffsetCommitResponse> RunAsync(
        OffsetCommitRequest request, RequestContext context, Serve<OffsetCommitRequest, OffsetCommitResponse> serveAsync) =>
        context.Connection.Order.CommitAsync(request, FootprintOf(request, context), context.Call, merged => serveAsync(merged, context));

    // CommitBatch relies on one result for each topic, in their order.
    public async Task<OffsetCommitResponse> AuthorizeAsync(
        OffsetCommitRequest request, Authorizer<OffsetCommitRequest, OffsetCommitResponse> user)
    {
        var mayCommit = user.OnGroup(AclOperation.Read, request.GroupId);
        if (!mayCommit)
        {
            return ErrorResponse(request, GroupDenied);
        }

        var results = await EachAsync(
            request.Topics,
            t => user.OnTopic(AclOperation.Read, t.Name) ? null : Failed(t, TopicDenied),
            async rest => (await user.PassAsync(request with { Topics = rest })).Topics);
        return new(0, results);
    }

    public OffsetCommitResponse ErrorResponse(OffsetCommitRequest request, KafkaError error, string? message = null) =>
        new(0, [.. request.Topics.Select(t => Failed(t, error))]);

    public Task<OffsetCommitResponse> ForCopyReaderAsync(OffsetCommitRequest request, RequestContext context) =>
        Task.FromResult(ErrorResponse(request, KafkaError.PolicyViolation));

    public Task<OffsetCommitResponse> HandleAsync(OffsetCommitRequest request, RequestContext context)
    {
        var how = new GroupCall(GroupRoutes.CommitGroup, WhenUnavailable: KafkaError.CoordinatorLoadInProgress)
        {
            Timeout = request.MemberId is "" ? null : context.Client.CommitTimeout ?? TimeSpan.Zero,
            Slack = SlackPerOffset * request.Topics.Sum(t => t.Partitions.Count),
            HasSequence = true,
            WhenTooLarge = KafkaError.InvalidCommitOffsetSize,
        };
        return coordinator.SendAsync(this, request, how, context.Call);
    }

    private static PartitionErrors Failed(OffsetCommitTopic topic, KafkaError error) =>
        new(topic.Name, [.. topic.Partitions.Select(p => new PartitionError(p.Index, error))]);
}
