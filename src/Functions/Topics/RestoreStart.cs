using System.Globalization;
using System.Security.Cryptography;
using System.Text;
using Baton.Core.Api;
using Baton.Core.Cluster;
using Baton.Core.Restore;
using Baton.Edge.Queries;
using Baton.Functions.Hosting;
using Baton.Functions.Operations;
using Baton.Functions.Topology;

namespace Baton.Functions.Topics;

/// <summary>The routes of a point-in-time restore.</summary>
internal sealed class RestoreStart(ClusterStateStore states, NodeClient nodes, OperationStore operations, OperationStarter starter)
{
    private const int MaxBodyBytes = 16 * 1024;

    /// <summary><c>POST /api/topics/restore</c>: starts or joins a <see cref="RestoreOrchestration"/>, or previews it.</summary>
    [Function("RestoreStart")]
    [KnowsQuery("dryRun")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Admin, "post", Route = "topics/restore")] HttpRequest request,
        [DurableClient] DurableTaskClient client,
        CancellationToken ct)
    {
        var body = await RequestBody.ReadAsync<TopicRestoreRequest>(request, MaxBodyBytes, ct);
        var (runs, isDryRun) = (body.ToRuns(), request.IsDryRun(body.DryRun));
        var text = string.Join('\n', [.. runs.Select(run => run.ToString()), .. (body.Groups ?? []).Order(StringComparer.Ordinal)]);
        var id = $"restore-{Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(text)), 0, 8)}";
        var others = runs.Count > 1 ? runs.Skip(1).ToList() : null;
        if (isDryRun || await operations.ReadHeadAsync(id, ct) is not { Running: true })
        {
            var step = new RestoreTopicStep(runs[0]) { Others = others, WithoutGroups = body.WithoutGroups, Groups = body.Groups };
            var preview = await (await NodesAsync(ct)).TopicAsync<RestorePreview>("preview", step);
            if (isDryRun || preview.All().All(topic => topic.IsDone))
            {
                return Results.Json(preview, BatonJson.Options);
            }
        }

        var input = new RestoreInput(id, runs[0]) { Others = others, WithoutGroups = body.WithoutGroups, Groups = body.Groups };
        var head = await starter.RequestAsync(
            client, id, RestoreOrchestration.Name, input, OperationStarter.Always, CancellationToken.None);
        return Accepted.Of(request, head);
    }

    /// <summary><c>GET /api/channels/{name}/past</c>: what a partition had at a time.</summary>
    [Function("PastPartitionRead")]
    [KnowsQuery("at", "wholeTransactions")]
    public async Task<IResult> ReadPastAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "channels/{name}/past")] HttpRequest request, CancellationToken ct)
    {
        var (channel, isWhole) = (request.RouteId("name"), QueryFlag.Read(request.Query, "wholeTransactions"));
        return DateTimeOffset.TryParse(request.Query["at"], CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var at)
            ? Results.Json(await (await NodesAsync(ct)).PlanAsync(channel, at, isWhole), BatonJson.Options)
            : throw new ApiException(ApiErrorCode.InvalidArgument, "at must be a time such as 2026-12-24T08:00:00Z.");
    }

    private async Task<RestoreNodes> NodesAsync(CancellationToken ct)
    {
        var state = (await states.ReadAsync(ct)).State;
        return Releases.CheckNodes(state) is { } tooOld ? throw tooOld.ToException() : new(state, nodes, ct);
    }
}
