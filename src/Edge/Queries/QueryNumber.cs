using System.Globalization;
using Baton.Core.Runtime.Errors;
using Microsoft.AspNetCore.Http;

namespace Baton.Edge.Queries;

/// <summary>Whole numbers of a query.</summary>
public static class QueryNumber
{
    /// <summary>The number named <paramref name="name"/>; <paramref name="otherwise"/> where it is left out.</summary>
    /// <exception cref="ApiException">It is none, or out of bounds.</exception>
    public static long Read(IQueryCollection query, string name, long otherwise, long least, long most)
    {
        var text = query[name].ToString();
        if (text.Length == 0)
        {
            return otherwise;
        }

        var styles = least < 0 ? NumberStyles.AllowLeadingSign : NumberStyles.None;
        if (!long.TryParse(text, styles, CultureInfo.InvariantCulture, out var value) || value < least || value > most)
        {
            throw new ApiException(ApiErrorCode.InvalidArgument, $"{name} must be a whole number from {least} to {most}");
        }

        return value;
    }
}
