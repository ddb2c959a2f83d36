using Baton.Core.Monitoring.Lag;

namespace Baton.Core.Http.Routes;

/// <summary>The group coordinator's routes, which gateways call.</summary>
public static class GroupRoutes
{
    /// <summary>Joins a group and waits for the other members (JoinGroup).</summary>
    /// <request>Kafka's request, in version 7.</request>
    /// <response code="200">
    /// Kafka's response, in version 7. Members without a leader tell the member to lead and to skip the assignment.
    /// </response>
    public static HttpRoute<RawBody, RawBody> JoinGroup { get; } = new(
        HttpMethod.Post, "/groups/join", Caller.Client, RouteTag.Catalogue)
    {
        Parameters = [InQuery.ClientId, InQuery.ClientHost, InQuery.VersionNumber, InHeader.Producer],
    };

    /// <summary>Returns a member's assignment (SyncGroup).</summary>
    /// <request>Kafka's request, in the highest version served.</request>
    /// <response code="200">Kafka's response, in the highest version served.</response>
    public static HttpRoute<RawBody, RawBody> SyncGroup { get; } =
        new(HttpMethod.Post, "/groups/sync", Caller.Client, RouteTag.Catalogue);

    /// <summary>Sends a member's heartbeat.</summary>
    /// <request>Kafka's request, in the highest version served.</request>
    /// <response code="200">Kafka's response, in the highest version served.</response>
    public static HttpRoute<RawBody, RawBody> HeartbeatGroup { get; } =
        new(HttpMethod.Post, "/groups/heartbeat", Caller.Client, RouteTag.Catalogue);

    /// <summary>Joins, stays in or leaves a group of the consumer protocol (ConsumerGroupHeartbeat).</summary>
    /// <request>Kafka's request, in the highest version served.</request>
    /// <response code="200">Kafka's response, in the highest version served.</response>
    public static HttpRoute<RawBody, RawBody> HeartbeatConsumerGroup { get; } = new(
        HttpMethod.Post, "/groups/consumer-heartbeat", Caller.Client, RouteTag.Catalogue)
    {
        Parameters = [InQuery.ClientId, InQuery.ClientHost, InQuery.VersionNumber, InQuery.Principal],
    };

    /// <summary>Describes groups of the consumer protocol (ConsumerGroupDescribe).</summary>
    /// <request>Kafka's request, in the highest version served.</request>
    /// <response code="200">Kafka's response, in the highest version served.</response>
    public static HttpRoute<RawBody, RawBody> DescribeConsumerGroup { get; } =
        new(HttpMethod.Post, "/groups/consumer-describe", Caller.Client, RouteTag.Catalogue);

    /// <summary>Leaves a group.</summary>
    /// <request>Kafka's request, in version 4.</request>
    /// <response code="200">Kafka's response, in the highest version served.</response>
    public static HttpRoute<RawBody, RawBody> LeaveGroup { get; } =
        new(HttpMethod.Post, "/groups/leave", Caller.Client, RouteTag.Catalogue);

    /// <summary>Commits a group's offsets.</summary>
    /// <request>Kafka's request, in the highest version served.</request>
    /// <response code="200">Kafka's response, in the highest version served.</response>
    public static HttpRoute<RawBody, RawBody> CommitGroup { get; } = new(
        HttpMethod.Post, "/groups/commit", Caller.Client, RouteTag.Catalogue)
    {
        Parameters = [InHeader.Producer],
    };

    /// <summary>Returns a group's committed offsets.</summary>
    /// <request>Kafka's request, in the highest version served.</request>
    /// <response code="200">Kafka's response, in the highest version served.</response>
    public static HttpRoute<RawBody, RawBody> OffsetsGroup { get; } = new(
        HttpMethod.Post, "/groups/offsets", Caller.Client, RouteTag.Catalogue)
    {
        Parameters =
        [
            InQuery.ClientId with { Description = "Identifies the client, for `/groups/starts`." },
            InQuery.VersionNumber with { Description = "The API version of both bodies.", Minimum = 8, Maximum = 9, Default = 8 },
            InQuery.Copy,
        ],
    };

    /// <summary>Moves groups' positions over what cannot be read, in the partitions that this node leads.</summary>
    /// <response code="200">The result.</response>
    public static HttpRoute<ResumeRequest, ResumeResponse> ResumeGroups { get; } =
        new(HttpMethod.Post, "/groups/resume", Caller.Control, RouteTag.BetweenNodes);

    /// <summary>Records where a consumer without committed offsets has begun to fetch. Its group's lag counts from there.</summary>
    /// <response code="200">How many starts were attributed to a group.</response>
    public static HttpRoute<FetchStartsRequest, FetchStartsResponse> RecordFetchStarts { get; } =
        new(HttpMethod.Post, "/groups/starts", Caller.Client, RouteTag.BetweenNodes);

    /// <summary>Describes groups and their members.</summary>
    /// <request>Kafka's request, in the highest version served.</request>
    /// <response code="200">Kafka's response, in the highest version served.</response>
    public static HttpRoute<RawBody, RawBody> DescribeGroup { get; } =
        new(HttpMethod.Post, "/groups/describe", Caller.Client, RouteTag.Catalogue);

    /// <summary>Lists all groups.</summary>
    /// <request>Kafka's request, in the highest version served.</request>
    /// <response code="200">Kafka's response, in the highest version served.</response>
    public static HttpRoute<RawBody, RawBody> ListGroupsForKafka { get; } = new(
        HttpMethod.Post, "/groups/list", Caller.Client, RouteTag.Catalogue)
    {
        Parameters =
        [
            InQuery.VersionNumber with { Description = "The API version of both bodies.", Minimum = 4, Maximum = 5, Default = 4 },
        ],
    };

    /// <summary>Deletes groups.</summary>
    /// <request>Kafka's request, in the highest version served.</request>
    /// <response code="200">Kafka's response, in the highest version served.</response>
    public static HttpRoute<RawBody, RawBody> DeleteGroup { get; } = new(
        HttpMethod.Post, "/groups/delete", Caller.Client, RouteTag.Catalogue)
    {
        Parameters = [InHeader.Producer],
    };

    /// <summary>Deletes offsets of a group.</summary>
    /// <request>Kafka's request, in the highest version served.</request>
    /// <response code="200">Kafka's response, in the highest version served.</response>
    public static HttpRoute<RawBody, RawBody> DeleteOffsets { get; } = new(
        HttpMethod.Post, "/groups/forget", Caller.Client, RouteTag.Catalogue)
    {
        Parameters = [InHeader.Producer],
    };
}
