using Baton.Core.Restore;

namespace Baton.Core.Http.Routes;

/// <summary>A node's routes for the steps of a restore.</summary>
public static class RestoreStepRoutes
{
    /// <summary>Returns the plan of a restore or an undo.</summary>
    /// <response code="200">The step is done. Repeat it after a 503.</response>
    public static HttpRoute<RestorePreviewStep, RestorePreview> RestoresPreview { get; } =
        new(HttpMethod.Post, "/restores/preview", Caller.Control, RouteTag.BetweenNodes);

    /// <summary>Stores a restore's record, and creates its copies with their group offsets.</summary>
    /// <response code="200">The step is done. Repeat it after a 503.</response>
    public static HttpRoute<RestoreBeginStep, RestoreStatus> RestoresBegin { get; } =
        new(HttpMethod.Post, "/restores/begin", Caller.Control, RouteTag.BetweenNodes);

    /// <summary>Reports that the control plane has copied all records.</summary>
    /// <response code="200">The step is done. Repeat it after a 503.</response>
    public static HttpRoute<RestoreIdStep, RestoreStatus> RestoresCopied { get; } =
        new(HttpMethod.Post, "/restores/copied", Caller.Control, RouteTag.BetweenNodes);

    /// <summary>Returns a restore, after waiting up to a second for a change.</summary>
    /// <response code="200">The step is done. Repeat it after a 503.</response>
    public static HttpRoute<RestoreIdStep, RestoreStatus> RestoresWatch { get; } =
        new(HttpMethod.Post, "/restores/watch", Caller.Control, RouteTag.BetweenNodes);

    /// <summary>Cancels or fails a restore before its swap, or accepts the result of an incomplete one.</summary>
    /// <response code="200">The step is done. Repeat it after a 503.</response>
    public static HttpRoute<RestoreIdStep, RestoreStatus> RestoresEnd { get; } =
        new(HttpMethod.Post, "/restores/end", Caller.Control, RouteTag.BetweenNodes);

    /// <summary>Lists the restores.</summary>
    /// <response code="200">The restores, oldest first.</response>
    public static HttpRoute<RestoreList> RestoresList { get; } =
        new(HttpMethod.Post, "/restores/list", Caller.Control, RouteTag.BetweenNodes);

    /// <summary>Finds what a partition had at a time.</summary>
    /// <response code="200">The step is done. Repeat it after a 503.</response>
    public static HttpRoute<RestorePlanStep, PastPartition> RestorePlan { get; } =
        new(HttpMethod.Post, "/restore/plan", Caller.Control, RouteTag.BetweenNodes);

    /// <summary>Copies the next part of a partition.</summary>
    /// <response code="200">The step is done. Repeat it after a 503.</response>
    public static HttpRoute<RestoreCopyStep, CopyProgress> RestoreCopy { get; } =
        new(HttpMethod.Post, "/restore/copy", Caller.Control, RouteTag.BetweenNodes);

    /// <summary>Returns the next offset that a log would give.</summary>
    /// <response code="200">The step is done. Repeat it after a 503.</response>
    public static HttpRoute<RestoreEndStep, long> RestoreEnd { get; } =
        new(HttpMethod.Post, "/restore/end", Caller.Control, RouteTag.BetweenNodes);

    /// <summary>Makes a restored partition skip to an offset.</summary>
    /// <response code="200">The step is done. Repeat it after a 503.</response>
    public static HttpRoute<RestoreSkipStep, long> RestoreSkip { get; } =
        new(HttpMethod.Post, "/restore/skip", Caller.Control, RouteTag.BetweenNodes);
}
