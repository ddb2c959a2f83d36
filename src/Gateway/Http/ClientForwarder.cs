using Baton.Core.Access;
using Baton.Core.Metadata;
using Baton.Gateway.Access;
using Baton.Gateway.Failover.Forwarding;
using Baton.Gateway.Runtime;
using Microsoft.Extensions.Options;

namespace Baton.Gateway.Http;

/// <summary>
/// Forwards an HTTP client's request with that client's credentials, and passes the response on.
/// <para>
/// A password is checked before the body is read. Under <c>/channels/</c>, a user who may lack Describe goes to any node first, because
/// waiting for a leader would reveal that the channel exists. Concurrent appends may be reordered.
/// </para>
/// </summary>
internal sealed class ClientForwarder(Forwarder forwarder, IOptions<GatewaySettings> settings)
{
    /// <summary>Sends the request to the leader of its channel, which <paramref name="paths"/> finds if it names a partition.</summary>
    /// <exception cref="Core.Runtime.Errors.ApiException">As <see cref="Forwarder.AnswerAsync"/>.</exception>
    public async Task ForwardAsync(ForwardedRequest request, HttpContext context, PartitionPaths? paths = null)
    {
        var (hold, aborted) = (TimeSpan.FromMilliseconds(settings.Value.HoldMs), context.RequestAborted);
        try
        {
            // Set here, so that no route can send a user's request with the gateway's secret.
            var user = context.UserAuthorization();
            var ofCaller = request with
            {
                UserAuthorization = user,
                IsOfHttpClient = true,
                Timeout = request.Channel is not null || request.IsAppend ? ForwardedRequest.MaxTimeout : TimeSpan.Zero,
                NeedsRightsCheck = user is not null && request.Channel is { } channel && !context.IsKnownToHave(RightToSee(channel)),
            };
            using var answer = await (paths?.AnswerAsync(ofCaller, hold, aborted) ?? forwarder.AnswerAsync(ofCaller, hold, aborted));
            await answer.PassOnAsync(context.Response, aborted);
        }
        finally
        {
            await request.Body.ReleasedAsync();
        }
    }

    // Without the metadata an internal name is not resolved, so a node checks it.
    private static RequiredRight RightToSee(string channel) =>
        RequiredRight.OnChannel(AclOperation.Describe, channel, isStandalone: false, MetadataState.Empty);
}
