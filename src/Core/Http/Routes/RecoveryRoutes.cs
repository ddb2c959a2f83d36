using System.Text.Json;
using Baton.Core.Http.Messages;
using Baton.Core.Recovery;
using Baton.Core.Repair;

namespace Baton.Core.Http.Routes;

/// <summary>The control plane's routes for replica recovery and repair.</summary>
public static class RecoveryRoutes
{
    // A trigger's attribute needs its route as a constant.
    public const string ScanLogsPath = "repairs/scan";
    public const string ConfirmRepairPath = "repairs/{id}/confirm";
    public const string ReadRepairPath = "repairs/{id}";
    public const string AssignRecoveryPath = "recovery/assignments";
    public const string ReadRecoveriesPath = "recovery/replicas";
    public const string ReadRecoveryLogPath = "recovery/log";
    public const string EndRecoverySessionPath = "recovery/channels/{channel}/replicas/{nodeId}/session";

    /// <summary>Starts an operation that scans logs for damage. It gives up no record.</summary>
    public static HttpRoute<ScanLogsRequest, OperationAccepted> ScanLogs { get; } = new(
        HttpMethod.Post, HttpRoute.Api(ScanLogsPath, TokenRight.Operate), Caller.AdminKey, RouteTag.Clusters)
    {
        Responses = [RouteResponse.Accepted],
    };

    /// <summary>Starts the operation that repairs what a scan has found. It accepts that scan's losses, and no others.</summary>
    /// <remarks>The id is the scan's. The same request again returns the same operation. 409 while the scan runs.</remarks>
    public static HttpRoute<OperationAccepted> ConfirmRepair { get; } = new(
        HttpMethod.Post, HttpRoute.Api(ConfirmRepairPath, TokenRight.Operate), Caller.AdminKey, RouteTag.Clusters)
    {
        Parameters = [InPath.Id],
        Responses = [RouteResponse.Accepted],
    };

    /// <summary>Returns what the operation of a scan has found, or what that of a repair has done.</summary>
    /// <response code="200">The result. It is complete once <c>running</c> is false.</response>
    public static HttpRoute<RepairView> ReadRepair { get; } = new(
        HttpMethod.Get, HttpRoute.Api(ReadRepairPath, TokenRight.Read), Caller.FunctionKey, RouteTag.Clusters)
    {
        Parameters = [InPath.Id],
    };

    /// <summary>Assigns the replicas of a channel that are to be recovered.</summary>
    /// <remarks>409 for an <c>epoch</c> above the channel's term.</remarks>
    /// <request>Up to 64 KiB.</request>
    /// <response code="200">What the request changed.</response>
    public static HttpRoute<AssignmentsRequest, AssignmentResult> AssignRecovery { get; } =
        new(HttpMethod.Post, HttpRoute.Api(AssignRecoveryPath, TokenRight.Operate), Caller.FunctionKey, RouteTag.Recovery);

    /// <summary>Returns the recovery status of each replica.</summary>
    /// <response code="200">The replicas.</response>
    public static HttpRoute<IReadOnlyList<RecoveryView>> ReadRecoveries { get; } = new(
        HttpMethod.Get, HttpRoute.Api(ReadRecoveriesPath, TokenRight.Read), Caller.FunctionKey, RouteTag.Recovery)
    {
        Parameters = [InQuery.Channel],
    };

    /// <summary>Lists recovery events, newest first.</summary>
    /// <response code="200">The newest events.</response>
    public static HttpRoute<JsonElement> ReadRecoveryLog { get; } = new(
        HttpMethod.Get, HttpRoute.Api(ReadRecoveryLogPath, TokenRight.Read), Caller.FunctionKey, RouteTag.Recovery)
    {
        Parameters = [InQuery.Channel, InQuery.Replica with { IsRequired = false }, InQuery.Last],
        Responses = [new(200, RouteContent.Json("type: array, items: {$ref: RecoveryEntry}"))],
    };

    /// <summary>Ends a recovery session.</summary>
    /// <response code="200">Whether there was a session to end.</response>
    public static HttpRoute<JsonElement> EndRecoverySession { get; } = new(
        HttpMethod.Delete, HttpRoute.Api(EndRecoverySessionPath, TokenRight.Operate), Caller.FunctionKey, RouteTag.Recovery)
    {
        Parameters = [InPath.Channel, InPath.NodeId],
        Responses = [new(200, RouteContent.Json("type: object, required: [ended], properties: {ended: {type: boolean}}"))],
    };
}
