using Baton.Core.Http.Routes;
using Baton.Core.Runtime.Json;
using Baton.Functions.Pairs;
using Baton.Functions.Promotion.Witness;
using Baton.Functions.Runtime;

namespace Baton.Functions.Monitoring;

/// <summary><c>GET /api/mirror?partitions=</c>: how far the topics are mirrored.</summary>
internal sealed class MirrorRead(MirrorNodes nodes, WitnessHealth witness)
{
    [Function("MirrorRead")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = PairRoutes.ReadMirrorPath)] HttpRequest request,
        CancellationToken cancellationToken)
    {
        var mirroring = nodes.StatusAsync(request.QueryBoolean("partitions") == true, cancellationToken);
        var checking = witness.CheckAsync(mirroring, cancellationToken);
        await Task.WhenAll(mirroring, checking);
        var status = await mirroring with { Witness = await checking };
        var isUnlisted = status is { MaxLagMs: 0, Witness: { Phase: null, Record.InSync.Count: 0 } };
        return Results.Json(isUnlisted ? status with { SyncTopics = status.SyncTopics?.Unlisted() } : status, BatonJson.Options);
    }
}
