using Baton.Core.Http.Routes;
using Baton.Core.Promotion.Witness;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Core.Runtime.Text;
using Baton.Edge.Queues;
using Baton.Functions.Runtime;

namespace Baton.Functions.Promotion.Witness;

/// <summary>
/// <c>POST /api/witness/reports</c>: queues the report of a node that has no Service Bus connection of its own. With
/// <c>direct=true</c> the report is handled here instead.
/// </summary>
internal sealed class WitnessReportReceive(ClusterAccess access, IMessageQueues queues, WitnessReconciler witness)
{
    private const int MaxBodyBytes = 1024;

    [Function("WitnessReport")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = PairRoutes.ReportToWitnessPath)] HttpRequest request,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken)
    {
        access.RequireNode(request);
        var report = await RequestBody.ReadAsync<WitnessReport>(request, MaxBodyBytes, cancellationToken);
        if (!Names.IsValidId(report.ReportedBy))
        {
            throw new ApiException(ApiErrorCode.InvalidArgument, "'reportedBy' must be the id of a node.");
        }

        if (request.QueryBoolean(InQuery.Direct.Name) == true)
        {
            await witness.RunAsync(client, report.IsRoutine ? null : report.ReportedBy, cancellationToken);
        }
        else
        {
            await FailureMessages.EnqueueAsync(queues, report, cancellationToken);
        }

        return Results.Json(report, BatonJson.Options, statusCode: StatusCodes.Status202Accepted);
    }
}
