namespace Baton.Core.Http.Routes;

/// <summary>The headers that routes accept.</summary>
public static class InHeader
{
    public static RouteParameter<string> NoWait { get; } = new("X-Baton-No-Wait", ParameterPlace.Header)
    {
        Description = "Does not wait for an asynchronous secondary.",
    };

    public static RouteParameter<string> Producer { get; } = new("X-Baton-Producer", ParameterPlace.Header)
    {
        Description = "The producer id and sequence, as `id;sequence`. Retries are deduplicated by it, and a different request gets 409.",
    };
}
