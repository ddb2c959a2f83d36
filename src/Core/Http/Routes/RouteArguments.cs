using System.Globalization;

namespace Baton.Core.Http.Routes;

/// <summary>Fills in a route's path and query. Each method returns a copy, and the query has the order of the calls.</summary>
public static class RouteArguments
{
    /// <summary>Gives the path's next value, which is escaped.</summary>
    public static TRoute At<TRoute>(this TRoute route, string value)
        where TRoute : HttpRoute => route.AtEscaped(Uri.EscapeDataString(value));

    /// <summary>Gives the path's next value.</summary>
    public static TRoute At<TRoute>(this TRoute route, long value)
        where TRoute : HttpRoute => route.AtEscaped(value.ToString(CultureInfo.InvariantCulture));

    /// <summary>Gives the path's next value, which is sent as it is.</summary>
    /// <exception cref="InvalidOperationException">The path has all of its values.</exception>
    public static TRoute AtEscaped<TRoute>(this TRoute route, string value)
        where TRoute : HttpRoute
    {
        if (route.MissingValues == 0)
        {
            throw new InvalidOperationException($"{route} takes no further value.");
        }

        var path = route.Filled.AsSpan();
        var start = path.IndexOf('{');
        var end = path.IndexOf('}');
        var filled = string.Concat(path[..start], value, path[(end + 1)..]);
        return (TRoute)((HttpRoute)route with { Filled = filled, MissingValues = route.MissingValues - 1 });
    }

    /// <summary>Adds a text to the query, unless it is null. It is escaped.</summary>
    public static TRoute With<TRoute>(this TRoute route, RouteParameter<string> parameter, string? value)
        where TRoute : HttpRoute => value is null ? route : route.WithEscaped(parameter, Uri.EscapeDataString(value));

    /// <summary>Adds a number to the query, unless it is null.</summary>
    public static TRoute With<TRoute>(this TRoute route, RouteParameter<long> parameter, long? value)
        where TRoute : HttpRoute => route.WithEscaped(parameter, value?.ToString(CultureInfo.InvariantCulture));

    /// <summary>Adds a number to the query, unless it is null.</summary>
    public static TRoute With<TRoute>(this TRoute route, RouteParameter<int> parameter, long? value)
        where TRoute : HttpRoute => route.WithEscaped(parameter, value?.ToString(CultureInfo.InvariantCulture));

    /// <summary>Adds <c>true</c> or <c>false</c> to the query.</summary>
    public static TRoute With<TRoute>(this TRoute route, RouteParameter<bool> parameter, bool value)
        where TRoute : HttpRoute => route.WithEscaped(parameter, value ? "true" : "false");

    /// <summary>Adds <c>true</c> to the query if <paramref name="isSet"/>, and nothing otherwise.</summary>
    public static TRoute WithFlag<TRoute>(this TRoute route, RouteParameter<bool> parameter, bool isSet = true)
        where TRoute : HttpRoute => isSet ? route.With(parameter, true) : route;

    /// <summary>Adds a value to the query as it is, unless it is null.</summary>
    /// <exception cref="ArgumentException">The route does not accept the parameter.</exception>
    public static TRoute WithEscaped<TRoute>(this TRoute route, RouteParameter parameter, string? value)
        where TRoute : HttpRoute
    {
        if (Array.IndexOf(route.QueryNames, parameter.Name) < 0)
        {
            throw new ArgumentException($"{route} has no query parameter '{parameter.Name}'.", nameof(parameter));
        }

        return value is null ? route : route.Append($"{parameter.Name}={value}");
    }

    /// <summary>Adds a query that is escaped already, such as one that is passed on. It may be empty, or begin with ? or &amp;.</summary>
    public static TRoute WithQuery<TRoute>(this TRoute route, string? query)
        where TRoute : HttpRoute
    {
        if (string.IsNullOrEmpty(query))
        {
            return route;
        }

        return route.Append(query[0] is '?' or '&' ? query[1..] : query);
    }

    private static TRoute Append<TRoute>(this TRoute route, string query)
        where TRoute : HttpRoute
    {
        var separator = route.Filled.Contains('?', StringComparison.Ordinal) ? "&" : "?";
        return (TRoute)((HttpRoute)route with { Filled = route.Filled + separator + query });
    }
}
