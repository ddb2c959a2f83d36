using System.Net;
using Baton.Core.Http.Messages;
using Baton.Edge.Access;
using Baton.Edge.Peers;
using Baton.Simulation.Tests.Runtime;

namespace Baton.Simulation.Tests.DataPath;

/// <summary>All the HTTP that the simulation has: the upgrade by which a process opens a link.</summary>
internal sealed class LinkDialer(World world, Actor caller) : HttpMessageHandler
{
    public static PeerClient ClientOf(World world, Actor caller) => new(new LinkDialer(world, caller), caller);

    protected override async Task<HttpResponseMessage> SendAsync(HttpRequestMessage request, CancellationToken cancellationToken)
    {
        var uri = request.RequestUri!;
        if (uri.AbsolutePath != "/link")
        {
            world.Scheduler.Fail(new NotSupportedException($"{caller} calls {uri}, which is not simulated"));
        }

        var node = world.Primary.Nodes.GetValueOrDefault(uri.Host) ?? world.Other.Nodes[uri.Host];
        if (await world.Network.CallAsync(caller, node.Actor, () => Task.FromResult<string?>(node.Id)) is null)
        {
            throw new HttpRequestException(HttpRequestError.ConnectionError, $"{node.Id} is unreachable");
        }

        world.Note("link")?.Add($"{caller} to {node.Id}");
        var (client, server) = SimulatedStream.Connect(world, caller, node.Actor);
        world.Scheduler.Start(node.Real!.ServeAsync(server));
        var response = new HttpResponseMessage(HttpStatusCode.SwitchingProtocols) { Content = new Upgraded(client) };
        response.Headers.Add(BatonHeaders.Node, AnswerOrigin.NameOf(node.Region.Id, node.Id));
        return response;
    }

    private sealed class Upgraded(Stream connection) : HttpContent
    {
        protected override Task<Stream> CreateContentReadStreamAsync() => Task.FromResult(connection);

        protected override Task SerializeToStreamAsync(Stream stream, TransportContext? context) => throw new NotSupportedException();

        protected override bool TryComputeLength(out long length) => throw new NotSupportedException();
    }
}
