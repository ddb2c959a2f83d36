using Baton.Core.Api;

namespace Baton.Node.Hosting.Query;

/// <summary>A query parameter that is true or false.</summary>
internal static class QueryFlag
{
    /// <summary>Its value; false where it is not given.</summary>
    /// <exception cref="ApiException">400 where it is something else.</exception>
    public static bool Read(IQueryCollection query, string name) => query[name].ToString() switch
    {
        "" or "false" => false,
        "true" => true,
        _ => throw new ApiException(ApiErrorCode.InvalidArgument, $"{name} must be true or false"),
    };
}
