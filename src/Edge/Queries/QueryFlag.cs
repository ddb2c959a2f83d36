using Baton.Core.Runtime.Errors;
using Microsoft.AspNetCore.Http;

namespace Baton.Edge.Queries;

/// <summary>A query parameter that is true or false.</summary>
public static class QueryFlag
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
