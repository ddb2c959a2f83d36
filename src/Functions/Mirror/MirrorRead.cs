using Baton.Core.Api;
using Baton.Functions.Requests;

namespace Baton.Functions.Mirror;

/// <summary><c>GET /api/mirror?partitions=</c>: how far the topics are mirrored.</summary>
internal sealed class MirrorRead(MirrorNodes nodes)
{
    /// <summary>Responds with the status.</summary>
    [Function("MirrorRead")]
    [KnowsQuery("partitions")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Function, "get", Route = "mirror")] HttpRequest request, CancellationToken cancellationToken) =>
        Results.Json(await nodes.StatusAsync(request.QueryBoolean("partitions") == true, cancellationToken), BatonJson.Options);
}
