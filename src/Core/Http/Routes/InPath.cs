namespace Baton.Core.Http.Routes;

/// <summary>The parameters of paths.</summary>
public static class InPath
{
    public static RouteParameter<string> Channel { get; } = new("channel", ParameterPlace.Path) { Schema = "$ref: Channel" };

    public static RouteParameter<string> DrillId { get; } = new("drillId", ParameterPlace.Path) { Schema = "$ref: Id" };

    public static RouteParameter<string> Id { get; } = new("id", ParameterPlace.Path) { Schema = "$ref: Id" };

    public static RouteParameter<long> IdNumber { get; } = new("id", ParameterPlace.Path) { Minimum = 1 };

    public static RouteParameter<string> Name { get; } = new("name", ParameterPlace.Path);

    public static RouteParameter<string> NodeId { get; } = new("nodeId", ParameterPlace.Path) { Schema = "$ref: Id" };

    public static RouteParameter<int> Partition { get; } = new("partition", ParameterPlace.Path) { Minimum = 0 };

    public static RouteParameter<string> TargetCluster { get; } = new("targetCluster", ParameterPlace.Path) { Schema = "$ref: Id" };

    public static RouteParameter<string> Topic { get; } = new("topic", ParameterPlace.Path) { Description = "Its Kafka name." };
}
