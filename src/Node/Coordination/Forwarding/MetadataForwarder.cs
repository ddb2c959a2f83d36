using System.Text.Json;
using Baton.Core.Cluster;
using Baton.Core.Http.Routes;
using Baton.Core.Metadata;
using Baton.Core.Monitoring.Audit;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Edge.Audit;
using Baton.Node.Cluster;
using Baton.Node.Log.Channels;
using Baton.Node.Runtime.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Node.Coordination.Forwarding;

/// <summary>Brings a request to the coordinator, which may be this node's. No client ever gets <c>NotLeader</c> for it.</summary>
internal sealed class MetadataForwarder(
    ForwardingLoop loop, Coordinators coordinators, MetadataLeader leader, MetadataMetrics metrics, IOptions<ClusterSettings> cluster)
{
    private readonly ForwardTarget _target = new(MetadataChannel.Name, () => leader.Known, () => leader.Changed)
    {
        Missed = leader.Missed,
        Title = "metadata leader",
        Sending = metrics.Forwarded,
    };

    /// <summary>See <see cref="ForwardingLoop.AnswerAsync"/>.</summary>
    public Task<IResult> AnswerAsync(
        ForwardedRequest request, Func<Coordinator, string?, Task<IResult>> hereAsync, CancellationToken aborted) =>
        loop.AnswerAsync(_target, request, (led, own) => hereAsync(coordinators.Of(led.Metadata!), own), loop.NewLimit(), aborted);

    /// <summary>Has the coordinator write commands of this node's own. Returns the status of its response.</summary>
    /// <exception cref="ApiException">No coordinator responds; or this node's rejects them.</exception>
    public async Task<int> SubmitAsync(IReadOnlyList<MetadataCommand> commands, Author? author, CancellationToken ct)
    {
        var body = JsonSerializer.SerializeToUtf8Bytes(new MetadataCommandsRequest(commands), BatonJson.Options);
        var request = ForwardedRequest.Of(MetadataRoutes.WriteCatalogue, $"Bearer {cluster.Value.Secret}", body) with
        {
            Author = author is null ? null : new AuthorHeaders(author.Principal, By: null, author.Reason),
        };
        var result = await AnswerAsync(request, WriteHereAsync, ct);
        return result is ForwardedAnswer response ? response.Status : StatusCodes.Status200OK;

        async Task<IResult> WriteHereAsync(Coordinator coordinator, string? own)
        {
            await coordinator.Commands.WriteAsync(commands, producer: null, author, ct);
            return Results.Empty;
        }
    }
}
