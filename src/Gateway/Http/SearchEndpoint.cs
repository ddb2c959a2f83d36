using System.Globalization;
using System.Text.Json;
using Baton.Core.Access;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Core.Runtime.Text;
using Baton.Edge.Hosting;
using Baton.Edge.Queries;
using Baton.Gateway.Access;
using Baton.Gateway.Failover.Forwarding;
using Baton.Gateway.Log.Schemas;
using Baton.Gateway.Log.Search;
using Baton.Gateway.Metadata;

namespace Baton.Gateway.Http;

/// <summary>
/// <c>GET /topics/{topic}/search</c>. The caller's right is checked before the topic is looked up, and again by each leader.
/// </summary>
internal static class SearchEndpoint
{
    private const int MaxBytes = 32 * 1024 * 1024;

    private static readonly TimeSpan StepTime = TimeSpan.FromSeconds(1), ReadTimeout = TimeSpan.FromSeconds(20);

    public static void MapSearch(this IEndpointRouteBuilder routes) => routes.For(MessageRoutes.SearchMessages).Map("", SearchAsync);

    private static async Task SearchAsync(
        string topic, HttpContext context, TopicDirectory topics, PartitionCalls calls, SchemaCache schemas, SearchSlots slots,
        TimeProvider time)
    {
        await context.RequireAsync(new RequiredRight(AclOperation.Read, AclResource.Topic, topic));
        QueryNames.Check(context, [.. MessageFilter.QueryNames, "partition", "offset", "since", "cursor", "before", "max", "maxBytes"]);
        var (query, ct) = (context.Request.Query, context.RequestAborted);
        var (filter, start) = (MessageFilter.Of(query), StartOf(query));
        var maxBytes = Math.Min(QueryNumber.Read(query, "maxBytes", MaxBytes, 1, long.MaxValue), MaxBytes);
        var limits = new SelectionLimits((int)QueryNumber.Read(query, "max", 100, 1, 1_000), maxBytes, StepTime);
        var known = (KafkaNames.IsValid(topic) ? await topics.LookUpAsync(topic, ct) : null)
            ?? throw new ApiException(ApiErrorCode.NotFound, $"there is no topic '{Names.Shown(topic)}'");
        var id = topics.IdOf(known);
        var (from, last) = RangeOf(query, known.Partitions.Count - 1, id);
        var positions = BackwardPositionsOf(query, known.Partitions.Count);

        var page = await slots.SearchAsync(RunAsync, ct);
        context.Response.Headers.CacheControl = "no-store";
        await context.Response.WriteAsJsonAsync(page, BatonJson.Options, ct);

        Task<SearchPage> RunAsync()
        {
            var selector = new MessageSelector(filter, limits, schemas, topic, time);
            return positions is null
                ? new TopicSearch(selector, ScanForwardAsync, time).RunAsync(from, last, id, ct)
                : new BackwardSearch(selector, ScanBackwardAsync, time).RunAsync(positions, ct);
        }

        Task<ScanPage> ScanForwardAsync(SearchCursor at, CancellationToken stop) =>
            ScanAsync(at.Partition, at.Offset is { } offset ? QueryOf("offset", offset) : start, stop);

        Task<ScanPage> ScanBackwardAsync(BackwardPosition at, int count, CancellationToken stop) =>
            ScanAsync(at.Partition, start + QueryOf("before", at.Before ?? long.MaxValue) + QueryOf("count", count), stop);

        async Task<ScanPage> ScanAsync(int partition, QueryString position, CancellationToken stop)
        {
            var route = MessageRoutes.ScanRecords;
            var noBody = new RepeatableBody(ReadOnlyMemory<byte>.Empty, null);
            var request = new ForwardedRequest(route.Method, null, route.Path, position, noBody)
            {
                UserAuthorization = context.UserAuthorization(),
                IsOfHttpClient = true,
                Timeout = ReadTimeout,
            };
            using var response = await calls.SendAsync(topic, partition, route, request, stop);
            response.ThrowIfRefused();
            return JsonSerializer.Deserialize<ScanPage>((await response.BodyAsync(stop)).Span, BatonJson.Options)!;
        }
    }

    private static (SearchCursor From, int LastPartition) RangeOf(IQueryCollection query, int lastOfTopic, Guid topicId)
    {
        var only = (int)QueryNumber.Read(query, "partition", -1, 0, lastOfTopic);
        var (first, last) = only < 0 ? (0, lastOfTopic) : (only, only);
        var from = query["cursor"].ToString() is { Length: > 0 } text ? SearchCursor.Parse(text, topicId) : new SearchCursor(first);
        return from.Partition >= first && from.Partition <= last
            ? (from, last)
            : throw Invalid($"the cursor is in partition {from.Partition}, which this search leaves out: repeat the search's options");
    }

    /// <summary>Null for a forward search.</summary>
    private static List<BackwardPosition>? BackwardPositionsOf(IQueryCollection query, int partitions)
    {
        if (!query.TryGetValue("before", out var before))
        {
            return null;
        }

        return query.ContainsKey("cursor") || query.ContainsKey("partition")
            ? throw Invalid("before names the partitions and where they continue: leave out cursor and partition")
            : BackwardPosition.Parse(before.ToString(), partitions);
    }

    /// <summary>The leader's query for a partition that is not begun.</summary>
    private static QueryString StartOf(IQueryCollection query)
    {
        var (offset, since) = (QueryNumber.Read(query, "offset", -1, 0, long.MaxValue - 1), query["since"].ToString());
        if (since.Length == 0)
        {
            return offset < 0 ? QueryString.Empty : QueryOf("offset", offset);
        }

        if (offset >= 0)
        {
            throw Invalid("offset and since are both given: give one of them");
        }

        return since is [_, _, _, _, '-', ..]
            && DateTimeOffset.TryParse(since, CultureInfo.InvariantCulture, DateTimeStyles.AssumeUniversal, out var at)
            ? QueryOf("sinceMs", Math.Max(0, at.ToUnixTimeMilliseconds()))
            : throw Invalid($"since is '{Names.Shown(since)}': give a time such as 2026-12-24T08:00:00Z");
    }

    private static QueryString QueryOf(string name, long value) => QueryString.Create(name, value.ToString(CultureInfo.InvariantCulture));

    private static ApiException Invalid(string detail) => new(ApiErrorCode.InvalidArgument, detail);
}
