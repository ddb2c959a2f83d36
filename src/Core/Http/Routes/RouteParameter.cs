namespace Baton.Core.Http.Routes;

/// <summary>Where a request has a parameter.</summary>
public enum ParameterPlace
{
    Path,
    Query,
    Header,
}

/// <summary>
/// A parameter of a route. <see cref="InPath"/>, <see cref="InQuery"/> and <see cref="InHeader"/> have each in its commonest meaning, and
/// a route says by <c>with</c> what differs. The limits are for the document: handlers check values themselves.
/// </summary>
public abstract record RouteParameter(string Name, ParameterPlace Place)
{
    public string? Description { get; init; }

    /// <summary>A parameter of the path always is.</summary>
    public bool IsRequired { get; init; }

    public long? Minimum { get; init; }

    public long? Maximum { get; init; }

    public object? Default { get; init; }

    /// <summary>Further members of its JSON schema, in YAML's flow style. A <c>$ref</c> has just the schema's name.</summary>
    public string? Schema { get; init; }

    internal static string[] QueryNamesOf(IReadOnlyList<RouteParameter> parameters) =>
        [.. parameters.Where(p => p.Place == ParameterPlace.Query).Select(p => p.Name)];
}

/// <summary>A parameter whose values are of the type <typeparamref name="T"/>.</summary>
public sealed record RouteParameter<T>(string Name, ParameterPlace Place) : RouteParameter(Name, Place);
