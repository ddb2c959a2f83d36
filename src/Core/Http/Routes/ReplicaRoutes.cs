using Baton.Core.Http.Messages;
using Baton.Core.Recovery;
using Baton.Core.Repair;

namespace Baton.Core.Http.Routes;

/// <summary>A node's routes for replica recovery and repair.</summary>
public static class ReplicaRoutes
{
    /// <summary>Returns the range that a leader's log retains.</summary>
    /// <response code="200">The log.</response>
    public static HttpRoute<ChannelHistoryResponse> ReadHistory { get; } = new(
        HttpMethod.Get, "/channels/{channel}/history", Caller.Control, RouteTag.BetweenNodes)
    {
        Parameters = [InPath.Channel, InQuery.Lsn, InQuery.VerifySnapshot],
    };

    /// <summary>Binds a recovery session to a replica.</summary>
    /// <remarks>409 for a lower or a released session.</remarks>
    /// <response code="200">The replica's status.</response>
    public static HttpRoute<ReplicaConnectRequest, ReplicaConnectResponse> ConnectReplica { get; } = new(
        HttpMethod.Post, "/replicas/{channel}/connect", Caller.Control, RouteTag.BetweenNodes)
    {
        Parameters = [InPath.Channel],
    };

    /// <summary>Returns what a replica has on disk.</summary>
    /// <response code="200">The replica's last record.</response>
    public static HttpRoute<ReplicaSessionRequest, ReplicaHandshakeResponse> ShakeHands { get; } = new(
        HttpMethod.Post, "/replicas/{channel}/handshake", Caller.Control, RouteTag.BetweenNodes)
    {
        Parameters = [InPath.Channel],
    };

    /// <summary>One record that a replica holds.</summary>
    /// <remarks>404 if the replica has no record at that LSN.</remarks>
    /// <response code="200">The record.</response>
    public static HttpRoute<ReplicaPositionRequest, ReplicaPositionResponse> ReadPosition { get; } = new(
        HttpMethod.Post, "/replicas/{channel}/position", Caller.Control, RouteTag.BetweenNodes)
    {
        Parameters = [InPath.Channel],
    };

    /// <summary>Tells a replica to fetch the records that it lacks.</summary>
    /// <response code="200">The replica's progress.</response>
    public static HttpRoute<ReplicaCatchUpRequest, ReplicaCatchUpResponse> CatchUp { get; } = new(
        HttpMethod.Post, "/replicas/{channel}/catch-up", Caller.Control, RouteTag.BetweenNodes)
    {
        Parameters = [InPath.Channel],
    };

    /// <summary>Truncates a replica's log.</summary>
    /// <remarks>409 outside the range that the replica holds.</remarks>
    /// <response code="200">The replica's last record.</response>
    public static HttpRoute<ReplicaTruncateRequest, ReplicaHandshakeResponse> TruncateReplica { get; } = new(
        HttpMethod.Post, "/replicas/{channel}/truncate", Caller.Control, RouteTag.BetweenNodes)
    {
        Parameters = [InPath.Channel],
    };

    /// <summary>Tells a replica to discard its log and rebuild it.</summary>
    /// <remarks>409 if no snapshot passes verification.</remarks>
    /// <response code="200">The replica's progress.</response>
    public static HttpRoute<ReplicaRebuildRequest, ReplicaRebuildResponse> RebuildReplica { get; } = new(
        HttpMethod.Post, "/replicas/{channel}/rebuild", Caller.Control, RouteTag.BetweenNodes)
    {
        Parameters = [InPath.Channel],
    };

    /// <summary>Ends a session. The replica resumes following.</summary>
    /// <response code="200">The channel.</response>
    public static HttpRoute<ReplicaSessionRequest, ChannelStatus> ReleaseReplica { get; } = new(
        HttpMethod.Post, "/replicas/{channel}/release", Caller.Control, RouteTag.BetweenNodes)
    {
        Parameters = [InPath.Channel],
    };

    /// <summary>Starts a step of the node's repair job, or reports its progress.</summary>
    /// <response code="200">The job.</response>
    public static HttpRoute<RepairRequest, RepairView> Repair { get; } =
        new(HttpMethod.Post, "/repair", Caller.Control, RouteTag.BetweenNodes);

    /// <summary>Reads the metadata from the node's memory, for a repair.</summary>
    /// <response code="200">A snapshot. It is empty unless the node has commands after <c>afterLsn</c>.</response>
    public static HttpRoute<MetadataMemoryRequest, MetadataMemory> MetadataMemory { get; } =
        new(HttpMethod.Post, "/repair/metadata", Caller.Control, RouteTag.BetweenNodes);

    /// <summary>Reads records from the node's disk, for a repair.</summary>
    /// <response code="200">About 2 MiB of records, from the first that it has.</response>
    public static HttpRoute<ReplicaRecordsRequest, IReadOnlyList<CopiedRecord>> ReplicaRecords { get; } = new(
        HttpMethod.Post, "/replicas/{channel}/records", Caller.Control, RouteTag.BetweenNodes)
    {
        Parameters = [InPath.Channel],
    };

    /// <summary>Runs the steps of many recovery sessions.</summary>
    /// <response code="200">One line for each step, as soon as it ends: <c>{index, response}</c> or <c>{index, problem}</c>.</response>
    public static HttpRoute<ReplicaStepsRequest, RawBody> RunReplicaSteps { get; } = new(
        HttpMethod.Post, "/replicas/steps", Caller.Control, RouteTag.BetweenNodes)
    {
        Responses = [new(200, new RouteContent("application/x-ndjson"))],
    };
}
