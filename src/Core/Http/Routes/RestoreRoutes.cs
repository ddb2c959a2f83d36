using Baton.Core.Restore;

namespace Baton.Core.Http.Routes;

/// <summary>The control plane's routes for restores.</summary>
public static class RestoreRoutes
{
    // A trigger's attribute needs its route as a constant.
    public const string RestoreTopicPath = "topics/restore";
    public const string ListRestoresPath = "restores";
    public const string ReadRestorePath = "restores/{id}";
    public const string CancelRestorePath = "restores/{id}/cancel";
    public const string UndoRestorePath = "restores/{id}/undo";
    public const string ReadPastPartitionPath = "channels/{name}/past";

    /// <summary>Restores a topic to a point in time, or reports what would return.</summary>
    /// <remarks>
    /// The operation's id is also the restore's. The same request again joins the running operation.
    /// </remarks>
    /// <request>Up to 16 KiB.</request>
    /// <response code="200">The plan: with <c>dryRun</c>, or if the same request is done and its results are in place.</response>
    public static HttpRoute<TopicRestoreRequest, RestorePreview> RestoreTopic { get; } = new(
        HttpMethod.Post, HttpRoute.Api(RestoreTopicPath, TokenRight.Operate), Caller.AdminKey, RouteTag.Clusters)
    {
        Parameters = [InQuery.DryRun],
        Responses = [RouteResponse.Json<RestorePreview>(200), RouteResponse.Accepted],
    };

    /// <summary>Lists the running and the latest restores. A secondary lists those of its primary.</summary>
    /// <response code="200">The restores, oldest first.</response>
    public static HttpRoute<RestoreList> ListRestores { get; } =
        new(HttpMethod.Get, HttpRoute.Api(ListRestoresPath, TokenRight.Read), Caller.FunctionKey, RouteTag.Clusters);

    /// <summary>Returns one restore.</summary>
    /// <remarks>503 while its operation has started, but has not stored the record yet.</remarks>
    /// <response code="200">The restore.</response>
    public static HttpRoute<RestoreView> ReadRestore { get; } = new(
        HttpMethod.Get, HttpRoute.Api(ReadRestorePath, TokenRight.Read), Caller.FunctionKey, RouteTag.Clusters)
    {
        Parameters = [InPath.Id],
    };

    /// <summary>Ends a restore before its swap, or accepts the result of an incomplete one.</summary>
    /// <remarks>409 for any other restore that has swapped its topics.</remarks>
    /// <response code="200">The restore afterwards.</response>
    public static HttpRoute<RestoreView> CancelRestore { get; } = new(
        HttpMethod.Post, HttpRoute.Api(CancelRestorePath, TokenRight.Operate), Caller.AdminKey, RouteTag.Clusters)
    {
        Parameters = [InPath.Id],
    };

    /// <summary>Returns all topics and groups of a restore to the moment before its swap.</summary>
    /// <remarks>
    /// The undo is a restore with an id of its own. 409 if the restore is not done, another topic has taken the name of a result, or a
    /// replaced topic is no longer kept.
    /// </remarks>
    /// <response code="200">The plan: with <c>dryRun</c>, or if the restore is undone already.</response>
    public static HttpRoute<RestorePreview> UndoRestore { get; } = new(
        HttpMethod.Post, HttpRoute.Api(UndoRestorePath, TokenRight.Operate), Caller.AdminKey, RouteTag.Clusters)
    {
        Parameters = [InPath.Id, InQuery.DryRun],
        Responses = [RouteResponse.Json<RestorePreview>(200), RouteResponse.Accepted],
    };

    /// <summary>Returns the offsets that a partition had at a time.</summary>
    /// <response code="200">Its offsets then and now.</response>
    public static HttpRoute<PastPartition> ReadPastPartition { get; } = new(
        HttpMethod.Get, HttpRoute.Api(ReadPastPartitionPath, TokenRight.Read), Caller.FunctionKey, RouteTag.Clusters)
    {
        Parameters = [InPath.Name with { Description = "The channel.", Schema = "$ref: Id" }, InQuery.At],
    };
}
