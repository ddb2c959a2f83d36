using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;

namespace Baton.Core.Tests.Http;

public sealed class HttpRouteTests
{
    [Fact]
    public void Values_are_escaped_and_the_query_keeps_the_order_of_the_calls()
    {
        var route = MessageRoutes.ConsumeMessages.At("a/{b}").At(3)
            .With(InQuery.Max, 10)
            .With(InQuery.Key, "x&y")
            .With(InQuery.Text, null)
            .WithFlag(InQuery.Decode, isSet: false)
            .WithQuery("&header=h%3D1");

        Assert.Equal("/topics/a%2F%7Bb%7D/partitions/3/messages?max=10&key=x%26y&header=h%3D1", route.Target);
    }

    [Fact]
    public void A_request_leaves_the_definition_as_it_is()
    {
        var body = new MoveChannelRequest("node-1");

        var request = TopologyRoutes.MoveChannel.At("orders").Sending(body);

        Assert.Equal("api/channels/orders/move", request.RelativeTarget);
        Assert.Same(body, request.Body);
        Assert.Equal("POST /api/channels/{name}/move", TopologyRoutes.MoveChannel.ToString());
        Assert.Null(TopologyRoutes.MoveChannel.Body);
    }

    [Fact]
    public void A_missing_or_surplus_value_and_an_unknown_parameter_are_rejected()
    {
        Assert.Throws<InvalidOperationException>(() => MessageRoutes.CommitTransaction.At("orders").Target);
        Assert.Throws<InvalidOperationException>(() => TopologyRoutes.ReadTopology.At("orders"));
        Assert.Throws<ArgumentException>(() => TopologyRoutes.ReadTopology.With(InQuery.Max, 1));
    }

    [Fact]
    public void The_list_has_every_class_with_a_definition()
    {
        var classes = typeof(HttpRoute).Assembly.GetTypes().Where(type => type.GetProperties().Any(
            property => property.GetMethod is { IsStatic: true } && property.PropertyType.IsAssignableTo(typeof(HttpRoute))));

        Assert.Equal(classes.ToHashSet(), RouteList.OfControlPlane.Concat(RouteList.OfNodesAndGateways).ToHashSet());
    }

    [Fact]
    public void Each_value_of_a_path_is_a_parameter() => Every.Item(
        RouteList.In([.. RouteList.OfControlPlane, .. RouteList.OfNodesAndGateways]).Select(definition => definition.Route),
        route => Assert.Equal(
            route.Path.Split('/').Where(segment => segment.StartsWith('{')),
            route.Parameters.Where(p => p.Place == ParameterPlace.Path).Select(p => $"{{{p.Name}}}")));
}
