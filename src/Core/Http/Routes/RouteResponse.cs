using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;

namespace Baton.Core.Http.Routes;

/// <summary>A response of a route, with the forms that its body may have.</summary>
public sealed record RouteResponse(int Status, params IReadOnlyList<RouteContent> Content)
{
    /// <summary>The status that stands for all others. A route that does not list it responds with a <see cref="Problem"/> then.</summary>
    public const int Otherwise = 0;

    public static RouteResponse Accepted { get; } = Json<OperationAccepted>(202) with
    {
        Description = "The operation continues in the background.",
    };

    /// <summary>For a response that many routes share. The others are described in their route's comment.</summary>
    public string? Description { get; init; }

    public static RouteResponse Json<T>(int status) => new(status, RouteContent.Json<T>());
}

/// <summary>One form of a body.</summary>
/// <param name="MediaType">Its content type.</param>
/// <param name="Type">What its JSON is read into.</param>
/// <param name="Schema">Its JSON schema where Core has no type for it, written as <see cref="RouteParameter.Schema"/>.</param>
public sealed record RouteContent(string MediaType, Type? Type = null, string? Schema = null)
{
    private const string JsonType = "application/json";

    public static RouteContent Json<T>() => new(JsonType, typeof(T));

    public static RouteContent Json(string schema) => new(JsonType, Schema: schema);
}
