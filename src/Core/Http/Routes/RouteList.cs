using System.Reflection;

namespace Baton.Core.Http.Routes;

/// <summary>The classes that hold the definitions. A program creates only those that it uses.</summary>
public static class RouteList
{
    public static IReadOnlyList<Type> OfControlPlane { get; } =
    [
        typeof(TopologyRoutes),
        typeof(PairRoutes),
        typeof(RestoreRoutes),
        typeof(MonitoringRoutes),
        typeof(BroadcastRoutes),
        typeof(RecoveryRoutes),
    ];

    public static IReadOnlyList<Type> OfNodesAndGateways { get; } =
    [
        typeof(MessageRoutes),
        typeof(MetadataRoutes),
        typeof(StatusRoutes),
        typeof(GroupRoutes),
        typeof(TransactionRoutes),
        typeof(PeerRoutes),
        typeof(ReplicaRoutes),
        typeof(MirrorRoutes),
        typeof(RestoreStepRoutes),
    ];

    /// <summary>The definitions in these classes, each with the property that holds it.</summary>
    public static IEnumerable<(PropertyInfo Property, HttpRoute Route)> In(IEnumerable<Type> classes) =>
        classes.SelectMany(type => type.GetProperties()).Select(property => (property, (HttpRoute)property.GetValue(null)!));
}
