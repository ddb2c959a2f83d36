using System.Globalization;
using Baton.Core.Cluster;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;

namespace Baton.Functions.Runtime;

/// <summary>Reads path and query parameters. An invalid one throws <see cref="ApiErrorCode.InvalidArgument"/>.</summary>
internal static class RequestValues
{
    /// <summary>The longest any long poll or update waits.</summary>
    public const int MaxWaitMs = 60_000;

    private const string IdForm = "1 to 63 of a-z, 0-9, '.', '_' and '-', beginning with a letter or digit.";

    public static string RouteId(this HttpRequest request, string name)
    {
        var value = request.RouteValues[name]?.ToString();
        return value is not null && Names.IsValidId(value)
            ? value
            : throw new ApiException(ApiErrorCode.InvalidArgument, $"'{name}' in the path must be {IdForm}");
    }

    /// <summary>A channel's name: an id, or the metadata channel's name, which is not a valid id.</summary>
    public static string RouteChannel(this HttpRequest request, string name) =>
        request.RouteValues[name]?.ToString() is { } value && MetadataChannel.Is(value) ? value : request.RouteId(name);

    public static string? QueryId(this HttpRequest request, string name) => request.Query[name].ToString() switch
    {
        "" => null,
        var id when Names.IsValidId(id) => id,
        _ => throw new ApiException(ApiErrorCode.InvalidArgument, $"'{name}' must be an id: {IdForm}"),
    };

    public static long RouteInt64(this HttpRequest request, string name) =>
        long.TryParse(request.RouteValues[name]?.ToString(), NumberStyles.None, CultureInfo.InvariantCulture, out var value)
            ? value
            : throw new ApiException(ApiErrorCode.InvalidArgument, $"'{name}' in the path must be a whole number.");

    public static int QueryInt32(this HttpRequest request, string name, int byDefault, int min, int max) =>
        (int)request.QueryInt64(name, byDefault, min, max).GetValueOrDefault();

    public static long? QueryInt64(this HttpRequest request, string name, long? byDefault, long min, long max)
    {
        var text = request.Query[name].ToString();
        if (text.Length == 0)
        {
            return byDefault;
        }

        return long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var value) && value >= min && value <= max
            ? value
            : throw new ApiException(ApiErrorCode.InvalidArgument, $"'{name}' must be a whole number from {min} to {max}.");
    }

    public static bool? QueryBoolean(this HttpRequest request, string name) =>
        !request.Query.TryGetValue(name, out var text) ? null
        : bool.TryParse(text, out var value) ? value
        : throw new ApiException(ApiErrorCode.InvalidArgument, $"'{name}' in the query must be true or false.");

    /// <summary>Whether the body or the query sets <c>dryRun</c>. If both have it, they must agree.</summary>
    public static bool IsDryRun(this HttpRequest request, bool? inBody)
    {
        if (request.QueryBoolean("dryRun") is not { } inQuery)
        {
            return inBody ?? false;
        }

        return inBody is null || inBody == inQuery
            ? inQuery
            : throw new ApiException(
                ApiErrorCode.InvalidArgument, "'dryRun' differs between the query and the body: omit one of them.");
    }
}
