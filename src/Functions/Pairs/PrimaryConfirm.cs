using Baton.Core.Http.Routes;
using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Functions.Cluster;
using Baton.Functions.Runtime;

namespace Baton.Functions.Pairs;

/// <summary>
/// <c>POST /api/mirror/confirm-primary</c>: an operator ends the wait of a <see cref="ReturningPrimary"/>. Nothing is stored, since the
/// next outage needs a decision of its own. The metadata leader is told, and vouches to the other nodes.
/// </summary>
internal sealed class PrimaryConfirm(ReplicateConfigurationStore configurations, MirrorNodes nodes, CommandLog commands)
{
    /// <summary>Longer than a node's check plus its backoff.</summary>
    private static readonly TimeSpan SpreadsWithin = TimeSpan.FromSeconds(10);

    /// <summary>Responds with the status, once no node waits.</summary>
    [Function("PrimaryConfirm")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Admin, "post", Route = PairRoutes.ConfirmPrimaryPath)] HttpRequest request,
        CancellationToken cancellationToken)
    {
        var role = (await configurations.ReadStandingAsync(cancellationToken)).Role;
        var other = ReturningPrimary.Waits(role)
            ? await nodes.ConfirmPrimaryAsync(cancellationToken) is { IsSuperseded: true } view ? view.Primary : null
            : ((role as PairRole.Replaced)?.Successor ?? role?.CopiedPrimary)?.ClusterId;
        if (other is not null)
        {
            throw ApiError.Conflict($"Cluster {other} is the primary. If it is lost, run `baton promote`.").ToException();
        }

        await commands.NoteAsync("An operator confirmed that no secondary was promoted.");
        var status = await nodes.WaitAsync(s => !s.AwaitsPeer, withPartitions: false, SpreadsWithin, cancellationToken);
        return Results.Json(status, BatonJson.Options);
    }
}
