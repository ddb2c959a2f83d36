using Baton.Core.Runtime.Errors;
using Baton.Edge.Links;
using Baton.Edge.Peers;
using Baton.Simulation.Tests.Clusters;
using Baton.Simulation.Tests.Runtime;

namespace Baton.Simulation.Tests.DataPath;

/// <summary>The gateways' links to the nodes. All clients of a gateway share them.</summary>
internal sealed class GatewayLinks(World world)
{
    private static readonly LinkPoolOptions Options = new(Actor.Ticks(50), Actor.Ticks(150));

    private readonly Dictionary<Actor, LinkPool> _pools = world.Gateways.ToDictionary(gateway => gateway, gateway =>
    {
        var nodes = new OwnNodes(LinkDialer.ClientOf(world, gateway), "secret", () => null);
        return new LinkPool(nodes, Options, gateway, new NodeLog(world, gateway.Name));
    });

    /// <summary>One attempt, which is cancelled at its timeout. Null if it fails.</summary>
    public async Task<ReadOnlyMemory<byte>?> CallAsync(
        Actor gateway, Route to, LinkApi api, ReadOnlyMemory<byte>[] request, int waitTicks = 0)
    {
        using var timeout = new CancellationTokenSource(Actor.Ticks(Network.CallTimeout + waitTicks), gateway);
        try
        {
            return await _pools[gateway].To(new(to.Node.Id, to.Node.Endpoint, to.Incarnation)).CallAsync(api, request, timeout.Token);
        }
        catch (Exception failure) when (failure is OperationCanceledException or LinkException { Fault: not LinkFault.Invalid }
            or ApiException { Error.Code: ApiErrorCode.Unavailable })
        {
            world.Note("call failed")?.Add($"{api} of {gateway} at {to.Node.Id}: {failure.Message}");
            return null;
        }
    }
}
