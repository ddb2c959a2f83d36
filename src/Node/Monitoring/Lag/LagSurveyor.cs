using Baton.Core.Http.Routes;
using Baton.Core.Metadata;
using Baton.Core.Monitoring.Lag;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;
using Baton.Node.Cluster;
using Baton.Node.Runtime.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Node.Monitoring.Lag;

/// <summary>Collects the cluster's consumer lag at the metadata leader, with one call to each node.</summary>
internal sealed partial class LagSurveyor(
    MetadataCopy copy, LagMeter meter, StatusCalls calls, IOptions<NodeSettings> self, ILogger<LagSurveyor> log)
{
    /// <summary>The lag of one group, given by its id or its Kafka name, or of all.</summary>
    /// <exception cref="ApiException">NotFound.</exception>
    public Task<LagReport> ReadAsync(string? group, CancellationToken ct) => ReadAsync(copy.State, group, ct);

    /// <summary>The same for the groups in <paramref name="state"/>.</summary>
    public async Task<LagReport> ReadAsync(MetadataState state, string? group, CancellationToken ct)
    {
        var only = group is null ? null
            : state.Groups.GetValueOrDefault(group) ?? state.Groups.GetValueOrDefault(KafkaNames.GroupOf(group))
                ?? throw new ApiException(ApiErrorCode.NotFound, $"there is no group {Names.Shown(group)}");
        return await RunAsync(new LagSurvey(state, only), ct);
    }

    /// <summary>Sends a survey's requests, and returns its report.</summary>
    public async Task<LagReport> RunAsync(LagSurvey survey, CancellationToken ct)
    {
        var responses = await Task.WhenAll(survey.Requests.Select(r => AskAsync(r.Key, r.Value, ct)));
        ct.ThrowIfCancellationRequested();
        return survey.Report([.. responses.OfType<LagResponse>()]);
    }

    private async Task<LagResponse?> AskAsync(MetadataNode node, LagRequest request, CancellationToken ct)
    {
        if (node.NodeId == self.Value.Id)
        {
            return await meter.MeasureAsync(request, ct);
        }

        var (response, failure) = await calls.CallAsync(node.NodeId, node.Endpoint, StatusRoutes.MeasureLag.Sending(request), ct);
        if (failure is not null)
        {
            LogFailed(log, node.NodeId, failure);
        }

        return response;
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "Failed to get consumer lag from node {NodeId}, so it is unknown: {Reason}")]
    private static partial void LogFailed(ILogger log, string nodeId, string reason);
}
