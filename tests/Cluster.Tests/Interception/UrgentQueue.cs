using System.Text.Json;
using Baton.Cluster.Tests.Clusters;
using Baton.Core.Api;
using Baton.Edge.Queues;
using Microsoft.AspNetCore.Http;

namespace Baton.Cluster.Tests.Interception;

/// <summary>Records the failure reports on a region's urgent queue, and loses those that the control plane is not to act on.</summary>
/// <remarks>Direct reports are rejected, as a control plane up to 0.6.0 does.</remarks>
internal sealed class UrgentQueue
{
    private readonly List<UrgentFailoverMessage> _reports = [];

    public UrgentQueue(Region region)
    {
        var unknown = Problem.From(ApiError.InvalidArgument("Unknown query parameter 'direct'."));
        region.ControlPlane.Middleware.Add((http, next) => http.Request.Query.ContainsKey(FailureMessages.Direct)
            ? Results.Json(unknown, BatonJson.Options, Problem.MediaType, StatusCodes.Status400BadRequest).ExecuteAsync(http)
            : next(http));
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
}
