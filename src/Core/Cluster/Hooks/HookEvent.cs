namespace Baton.Core.Cluster.Hooks;

/// <summary>What a webhook tells of.</summary>
/// <param name="Type">Its type, such as <c>cluster.primary</c>.</param>
/// <param name="Data">What happened; its form goes by the type.</param>
public sealed record HookEvent(string Type, object Data)
{
    /// <summary>The body that tells it.</summary>
    /// <param name="id">The id that every repeat has, too.</param>
    /// <param name="at">When it happened (UTC).</param>
    public HookBody ToBody(string id, DateTimeOffset at) => new(id, Type, at, Data);
}

/// <summary>The body of a webhook.</summary>
/// <param name="Id">As the header <c>webhook-id</c>.</param>
/// <param name="Type">Its type.</param>
/// <param name="Timestamp">When it happened (UTC), which may be long before it is told.</param>
/// <param name="Data">What happened.</param>
public sealed record HookBody(string Id, string Type, DateTimeOffset Timestamp, object Data);
