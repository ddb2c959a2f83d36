using System.Globalization;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;

namespace Baton.Node.Http.Requests;

/// <summary>Reads <see cref="BatonHeaders.TopicId"/>.</summary>
internal static class TopicIdHeader
{
    /// <summary>The id of a request for one channel; 0 without the header.</summary>
    /// <exception cref="ApiException">InvalidArgument.</exception>
    public static long Read(HttpRequest request) => Read(request, channels: 1)[0];

    /// <summary>An id for each of a request's channels; 0 without the header.</summary>
    /// <exception cref="ApiException">InvalidArgument.</exception>
    public static long[] Read(HttpRequest request, int channels)
    {
        if (!request.Headers.TryGetValue(BatonHeaders.TopicId, out var header))
        {
            return new long[channels];
        }

        var ids = header.ToString().Split(',', StringSplitOptions.TrimEntries);
        if (ids.Length != channels)
        {
            throw Invalid();
        }

        return Array.ConvertAll(ids, Parse);
    }

    private static long Parse(string text) =>
        long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var id) ? id : throw Invalid();

    private static ApiException Invalid() =>
        new(ApiErrorCode.InvalidArgument, $"header {BatonHeaders.TopicId} must have one topicId for each channel, separated by commas");
}
