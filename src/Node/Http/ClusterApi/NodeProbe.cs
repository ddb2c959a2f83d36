using Baton.Core.Http.Routes;
using Baton.Core.Monitoring.Drill;
using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion.Witness;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Core.Runtime.Time;
using Baton.Edge.Connections;
using Baton.Edge.Hosting;
using Baton.Edge.Oidc;
using Baton.Edge.Queues;
using Baton.Node.Cluster;
using Baton.Node.Http.Requests;
using Baton.Node.Runtime.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Node.Http.ClusterApi;

/// <summary>A node's part of the region drill: it tries what it needs only when the clusters change roles.</summary>
internal sealed class NodeProbe(
    Connector connector, TokenAuthenticator tokens, FailureMessages messages, IOptions<NodeSettings> self, TimeProvider time)
{
    /// <summary>Less than the control plane waits for a node.</summary>
    private static readonly TimeSpan Timeout = TimeSpan.FromSeconds(8);

    public static void Map(IEndpointRouteBuilder routes) => routes.For(MirrorRoutes.MirrorProbe).Map("", ServeAsync);

    private static async Task<IResult> ServeAsync(HttpContext context, NodeProbe probe)
    {
        var request = await JsonBody.ReadAsync<NodeProbeRequest>(context.Request);
        return Results.Json(await probe.RunAsync(request, context.RequestAborted), BatonJson.Options);
    }

    private async Task<NodeProbeResult> RunAsync(NodeProbeRequest request, CancellationToken ct)
    {
        var reporting = request.HasWitness ? ReportAsync(ct) : Task.FromResult<string?>(null);
        var failure = await CallPeerAsync(request.Peer, ct);
        return new NodeProbeResult(self.Value.Id)
        {
            PeerProblem = failure?.Message,
            IsTokenRejected = failure is { IsUnauthorized: true },
            ReportProblem = await reporting,
            Oidc = tokens.Summary,
        };
    }

    // A report only makes the control plane ask this node, so one without a cause changes nothing.
    private async Task<string?> ReportAsync(CancellationToken ct)
    {
        using var limit = new Deadline(Timeout, time, ct);
        try
        {
            await Task.WhenAll(
                messages.SendAsync(new WitnessReport(self.Value.Id), limit.Token),
                messages.SendAsync(new WitnessReport(self.Value.Id, IsRoutine: true), limit.Token));
            return null;
        }
        catch (ApiException e)
        {
            return e.Message;
        }
        catch (OperationCanceledException) when (!ct.IsCancellationRequested)
        {
            return $"no response within {Timeout.TotalSeconds} s";
        }
    }

    // With a client of its own, so that it goes the whole way of a node that has just started: the control plane, then each node.
    private async Task<PeerException?> CallPeerAsync(MirrorPeer peer, CancellationToken ct)
    {
        using var client = new PeerClusters(time, connector);
        using var limit = new Deadline(Timeout, time, ct);
        try
        {
            var route = await client.RouteAsync(peer, look: true, limit.Token);
            await Task.WhenAll(route.Nodes.Select(
                node => client.CallAsync(peer, node, MirrorRoutes.MirrorRole, PeerClusters.ShortTimeout, limit.Token)));
            return null;
        }
        catch (PeerException e)
        {
            return e;
        }
        catch (OperationCanceledException e) when (!ct.IsCancellationRequested)
        {
            return new PeerException($"no response within {Timeout.TotalSeconds} s", e);
        }
    }
}
