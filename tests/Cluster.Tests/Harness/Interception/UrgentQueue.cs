using System.Text.Json;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Microsoft.AspNetCore.Http;

namespace Baton.Cluster.Tests.Harness.Interception;

/// <summary>Records the failure reports on a region's urgent queue, and loses those that the control plane is not to act on.</summary>
/// <remarks>Direct reports are rejected, so that servers use the queue. The operator's command has no other way, and passes.</remarks>
internal sealed class UrgentQueue
{
    private readonly List<UrgentFailoverMessage> _reports = [];

    public UrgentQueue(Region region)
    {
        var unknown = Problem.From(ApiError.InvalidArgument("Unknown query parameter 'direct'."));
        region.ControlPlane.Middleware.Add(async (http, next) =>
        {
            var isRejected = http.Request.Query.ContainsKey("direct") && !await IsOperatorsAsync(http.Request);
            await (isRejected
                ? Results.Json(unknown, BatonJson.Options, Problem.MediaType, StatusCodes.Status400BadRequest).ExecuteAsync(http)
                : next(http));
        });
        var deliver = region.Queues.Triggers[QueueNames.Urgent];
        region.Queues.Triggers[QueueNames.Urgent] = body =>
        {
            var report = JsonSerializer.Deserialize<UrgentFailoverMessage>(body, BatonJson.Options)!;
            _reports.Add(report);
            return Delivers(report) ? deliver(body) : Task.FromResult(true);
        };
    }

    /// <summary>None by default.</summary>
    public Func<UrgentFailoverMessage, bool> Delivers { get; set; } = _ => false;

    public List<UrgentFailoverMessage> ReportsOf(Server observer) => _reports.FindAll(report => report.ObservedBy == observer.Host);

    private static async Task<bool> IsOperatorsAsync(HttpRequest request)
    {
        using var body = new MemoryStream();
        await request.Body.CopyToAsync(body);
        var bytes = body.ToArray();
        request.Body = new MemoryStream(bytes);
        return JsonSerializer.Deserialize<NodeFailedRequest>(bytes, BatonJson.Options)?.ObservedBy == "operator";
    }
}
