using Baton.Edge.Audit;

namespace Baton.Gateway.Failover.Forwarding;

/// <summary>
/// The Kafka client on whose behalf the current request changes the metadata. It flows with the request's tasks, so it also reaches a
/// change that outlives its connection.
/// </summary>
internal static class RequestAuthor
{
    private static readonly AsyncLocal<AuthorHeaders?> Flowing = new();

    /// <summary>Null in a request that the timeline never shows. A value lasts until the async method ends.</summary>
    public static AuthorHeaders? Current
    {
        get => Flowing.Value;
        set => Flowing.Value = value;
    }
}
