using Baton.Core.Api;
using Baton.Edge.Produce;
using Baton.Node.Access;
using Baton.Node.Leadership;
using Microsoft.AspNetCore.Http.Features;

namespace Baton.Node.Kafka;

/// <summary>Upgrades a gateway's connection to a <see cref="ProduceStream"/>.</summary>
internal static class ProduceEndpoint
{
    public static void MapProduce(this IEndpointRouteBuilder routes) => routes.MapGet(ProduceFrames.Path, ServeAsync).Takes(Caller.Client);

    private static async Task ServeAsync(HttpContext context, Drain drain)
    {
        if (context.Features.Get<IHttpUpgradeFeature>() is not { IsUpgradableRequest: true } upgrade
            || context.Request.Headers.Upgrade != ProduceFrames.Protocol)
        {
            throw new ApiException(ApiErrorCode.InvalidArgument, $"this path requires an HTTP/1.1 upgrade to {ProduceFrames.Protocol}");
        }

        context.Response.Headers.Upgrade = ProduceFrames.Protocol;
        using var stop = CancellationTokenSource.CreateLinkedTokenSource(context.RequestAborted, drain.Over);
        using var stream = ActivatorUtilities.CreateInstance<ProduceStream>(context.RequestServices);
        await stream.ServeAsync(await upgrade.UpgradeAsync(), stop, context.RequestAborted);
    }
}
