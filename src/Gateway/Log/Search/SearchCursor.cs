using System.Globalization;
using System.Security.Cryptography;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;

namespace Baton.Gateway.Log.Search;

/// <summary>
/// Where a search continues. It reads one partition after the other, so this is all of its state, however many there are. Offsets and the
/// topic's id are the same on every leader and in both regions. A cursor grants nothing, so it is not signed.
/// </summary>
/// <param name="Partition">The partitions before it are done.</param>
/// <param name="Offset">The next offset; null if the partition is not begun.</param>
/// <param name="End">Its end when it was begun. Without one, fast producers would keep the search there for ever.</param>
internal sealed record SearchCursor(int Partition, long? Offset = null, long? End = null)
{
    /// <exception cref="ApiException">InvalidArgument.</exception>
    public static SearchCursor Parse(string text, Guid topicId)
    {
        var parts = text.Split('-');
        var cursor = Array.ConvertAll(parts[1..], NumberOf) switch
        {
            [>= 0 and <= int.MaxValue and var partition] => new SearchCursor((int)partition),
            [>= 0 and <= int.MaxValue and var partition, >= 0 and var next, >= 0 and var end] => new((int)partition, next, end),
            _ => throw Invalid($"the cursor '{Names.Shown(text)}' is malformed: give it as the search returned it"),
        };
        return parts[0] == TagOf(topicId)
            ? cursor
            : throw Invalid("the cursor is of another topic, or of a deleted one with this name: start the search again");
    }

    public string Format(Guid topicId) =>
        string.Create(CultureInfo.InvariantCulture, $"{TagOf(topicId)}-{Partition}-{Offset}-{End}").TrimEnd('-');

    private static long NumberOf(string text) => long.TryParse(text, NumberStyles.None, CultureInfo.InvariantCulture, out var n) ? n : -1;

    private static string TagOf(Guid topicId) => Convert.ToHexStringLower(SHA256.HashData(topicId.ToByteArray()), 0, 4);

    private static ApiException Invalid(string detail) => new(ApiErrorCode.InvalidArgument, detail);
}
