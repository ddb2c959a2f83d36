using System.Globalization;
using System.Text;
using Baton.Edge.Audit;
using Microsoft.AspNetCore.WebUtilities;

namespace Baton.Gateway.Failover.Forwarding;

/// <summary>A client's request as it goes on to a node, as often as need be.</summary>
/// <param name="Method">Its method.</param>
/// <param name="Channel">The channel whose leader it is for; null where it is for the metadata.</param>
/// <param name="Path">Its path, escaped.</param>
/// <param name="Query">Its query, as it came, with the question mark.</param>
/// <param name="Body">Its body.</param>
internal sealed record ForwardedRequest(HttpMethod Method, string? Channel, string Path, QueryString Query, RepeatableBody Body)
{
    /// <summary>The longest that a node lets a read wait; what asks for more gets its 400 from the node.</summary>
    private const int MaxWaitMs = 60_000;

    private const string WaitMs = "waitMs";

    /// <summary>How long a slow leader is waited for. Many clients give up after 30 s, and then learn no reason.</summary>
    public static readonly TimeSpan MaxTimeout = TimeSpan.FromSeconds(25);

    /// <summary>How long a leader that responds may work on it, besides its wait. It counts only if it is longer than the hold.</summary>
    public TimeSpan Timeout { get; init; }

    /// <summary>Is called if it fails because its leader is missing, unreachable or says that it is unavailable.</summary>
    public Action? OnOutage { get; init; }

    /// <summary>How long it asks to wait for something to show.</summary>
    public TimeSpan Wait { get; init; } = Method == HttpMethod.Get ? WaitOf(Query) : TimeSpan.Zero;

    /// <summary>How much longer than others it waits for a silent node, if it is not sent on a link.</summary>
    public TimeSpan Slack { get; init; }

    /// <summary>The caller's Authorization header, with a password or a token. The node gets it instead of the gateway's secret.</summary>
    public string? UserAuthorization { get; init; }

    /// <summary>
    /// Its caller may have no right to know that the channel exists. Any node checks that first, since a wait for the leader shows it.
    /// </summary>
    public bool NeedsRightsCheck { get; init; }

    /// <summary>Its response may be streamed at the client's pace, so it gets a connection of its own and not the link.</summary>
    public bool IsOfHttpClient { get; init; }

    /// <summary>Who asks, if it changes the metadata.</summary>
    public AuthorHeaders? Author { get; init; }

    /// <summary>The topic that each of its channels must carry; null where it names none.</summary>
    public IReadOnlyList<long>? TopicIds { get; init; }

    /// <summary>See <see cref="Core.Http.Messages.BatonHeaders.Barrier"/>.</summary>
    public bool IsBarrier { get; init; }

    /// <summary>See <see cref="Core.Http.Messages.BatonHeaders.NoWait"/>.</summary>
    public bool SkipsSecondaries { get; init; }

    /// <summary>It is an append, which takes a stamp, so that it may be sent again when nobody knows whether it arrived.</summary>
    public bool IsAppend { get; init; }

    /// <summary>The stamp that the client has put into the header itself: who does that numbers its own writes, as in a body.</summary>
    public string? ClientStamp { get; init; }

    /// <summary>It may be sent again when nobody knows whether it arrived.</summary>
    public bool IsRepeatable { get; init; } = true;

    /// <summary>The path and query. From the second attempt on a read asks to wait for what is left of its time only.</summary>
    public string Target(TimeSpan waitLeft, bool isFirst) =>
        isFirst || Wait == TimeSpan.Zero || Method != HttpMethod.Get ? Path + Query.Value : Path + WithWait(waitLeft);

    /// <summary>Keeps the password out of logs.</summary>
    public override string ToString() => $"{Method} {Path}";

    private static TimeSpan WaitOf(QueryString query)
    {
        foreach (var pair in new QueryStringEnumerable(query.Value))
        {
            if (IsWait(pair) && int.TryParse(pair.DecodeValue().Span, NumberStyles.None, CultureInfo.InvariantCulture, out var ms))
            {
                return TimeSpan.FromMilliseconds(Math.Min(ms, MaxWaitMs));
            }
        }

        return TimeSpan.Zero;
    }

    private static bool IsWait(QueryStringEnumerable.EncodedNameValuePair pair) => pair.DecodeName().Span.Equals(WaitMs, StringComparison.OrdinalIgnoreCase);

    private string WithWait(TimeSpan wait)
    {
        var query = new StringBuilder("?").Append(WaitMs).Append('=').Append((long)wait.TotalMilliseconds);
        foreach (var pair in new QueryStringEnumerable(Query.Value))
        {
            if (!IsWait(pair))
            {
                query.Append('&').Append(pair.EncodedName).Append('=').Append(pair.EncodedValue);
            }
        }

        return query.ToString();
    }
}
