using System.Globalization;
using Baton.Core.Access;
using Baton.Core.Cluster;
using Baton.Core.Http.Routes;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Core.Runtime.Limits;
using Baton.Core.Runtime.Text;
using Baton.Edge.Audit;
using Baton.Edge.Bodies;
using Baton.Edge.Hosting;
using Baton.Edge.Limits;
using Baton.Edge.Naming;
using Baton.Edge.Queries;
using Baton.Node.Access;
using Baton.Node.Cluster;
using Baton.Node.Cluster.Leadership;
using Baton.Node.Coordination;
using Baton.Node.Coordination.Forwarding;
using Baton.Node.Http.Requests;
using Baton.Node.Log;
using Baton.Node.Log.Channels;
using Baton.Node.Metadata.Topics;
using Baton.Node.Recovery;
using Baton.Node.Runtime.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Node.Http.CoordinatorApi;

/// <summary>The catalogue over HTTP: any node answers any of it.</summary>
internal static class MetadataEndpoints
{
    public static void MapMetadata(this IEndpointRouteBuilder routes)
    {
        routes.For(MetadataRoutes.WriteCatalogue).Map("", WriteAsync);
        routes.For(MetadataRoutes.ReadCatalogueStatus).Map("", Status);
        routes.For(MetadataRoutes.ListDeletedTopics).Map("", ListDeletedAsync);
        routes.MapUsers();
        routes.MapLogin();
        routes.MapOffsetResets();
        routes.MapPastOffsets();
        routes.MapPastTransactions();
        routes.MapEraseRemnants();
        Lists(
            routes,
            MetadataRoutes.ListTopics,
            MetadataRoutes.ReadTopic,
            "topic",
            (s, page, rights, a) => MetadataViews.Topics(s, page.After, page.Max, rights, page.Names?.Select(KafkaNames.Meant)) is var rows
                ? a with { Topics = rows.Rows, Next = rows.Next }
                : a,
            (s, id, rights, a) => MetadataViews.Topic(s, KafkaNames.Meant(id), rights) is { } topic ? a with { Topic = topic } : null);
        Lists(
            routes,
            MetadataRoutes.ListNodes,
            MetadataRoutes.ReadNode,
            "node",
            (s, page, _, a) =>
                MetadataViews.Nodes(s, page.After, page.Max) is var rows ? a with { Nodes = rows.Rows, Next = rows.Next } : a,
            (s, id, _, a) => MetadataViews.Node(s, id) is { } node ? a with { Node = node } : null);
        Lists(
            routes,
            MetadataRoutes.ListGroups,
            MetadataRoutes.ReadGroup,
            "group",
            (s, page, rights, a) =>
                MetadataViews.Groups(s, page.After, page.Max, rights) is var rows ? a with { Groups = rows.Rows, Next = rows.Next } : a,
            (s, id, rights, a) => MetadataViews.Group(s, id, rights) is { } group ? a with { Group = group } : null,
            hasLiveState: true);
        Lists(
            routes,
            MetadataRoutes.ListGroupConfigs,
            MetadataRoutes.ReadGroupConfigs,
            "group-config",
            (s, page, _, a) => MetadataViews.GroupConfigs(s, page.After, page.Max) is var rows
                ? a with { GroupConfigs = rows.Rows, Next = rows.Next }
                : a,
            (s, id, _, a) =>
                a with { GroupConfigs = s.GroupConfigs.TryGetValue(id, out var row) && !StoredQuotas.IsReserved(row.Name) ? [row] : [] });
    }

    private static void Lists(
        IEndpointRouteBuilder routes,
        HttpRoute listRoute,
        HttpRoute oneRoute,
        string what,
        Func<MetadataState, PageAsked, Rights, MetadataAnswer, MetadataAnswer> list,
        Func<MetadataState, string, Rights, MetadataAnswer, MetadataAnswer?> one,
        bool hasLiveState = false)
    {
        routes.For(listRoute).Map("", (HttpContext context, MetadataReader reader, Drain drain) =>
        {
            var page = PageAsked.Of(context.Request.Query);
            return drain.AnswerAsync(context, ct => reader.ReadAsync(
                context.Request,
                (state, answer) => Show(context, state, null, shown => list(shown, page, context.UserOf().RightsIn(state), answer)),
                ct));
        });
        routes.For(oneRoute).Map("", (string id, HttpContext context, MetadataReader reader, Drain drain) =>
            drain.AnswerAsync(context, ct => reader.ReadAsync(
                context.Request,
                (state, answer) => Show(context, state, id, shown => one(shown, id, context.UserOf().RightsIn(state), answer)
                    ?? throw new ApiException(ApiErrorCode.NotFound, $"there is no {what} {Names.Shown(id)}")),
                ct)));

        MetadataAnswer Show(HttpContext context, MetadataState state, string? groupId, Func<MetadataState, MetadataAnswer> view) =>
            hasLiveState && QueryFlag.Read(context.Request.Query, "live") ? ShowLive(context, state, groupId, view) : view(state);
    }

    private static MetadataAnswer ShowLive(
        HttpContext context, MetadataState state, string? groupId, Func<MetadataState, MetadataAnswer> view)
    {
        var live = context.RequestServices.GetRequiredService<Coordinators>().Current is { } coordinator
            && coordinator.Store.CheckRole() is null
                ? coordinator.ClassicGroups.WithLiveGroups(state, groupId)
                : null;
        var response = view(live ?? state);
        return response with { Groups = response.Groups?.Select(Mark).ToList(), Group = response.Group is { } one ? Mark(one) : null };

        GroupView Mark(GroupView group) => group with { IsLive = live is not null };
    }

    private static Task<IResult> ListDeletedAsync(HttpContext context, MetadataReader reader, DeletedTopics deleted, Drain drain) =>
        drain.AnswerAsync(context, ct => reader.ReadAsync(
            context.Request,
            (state, response) => response with { DeletedTopics = deleted.List(state, context.UserOf().RightsIn(state)) },
            ct));

    private static async Task<IResult> WriteAsync(HttpContext context, MetadataForwarder forwarder, Drain drain)
    {
        var stamp = ProducerHeader.Read(context.Request);
        if (!context.Request.HasJsonContentType())
        {
            throw new ApiException(ApiErrorCode.InvalidArgument, "this path requires content type application/json");
        }

        var body = await RequestBody.ReadAsync(context.Request);
        var request = JsonBody.Parse<MetadataCommandsRequest>(body.Span);
        if (request.Commands is not { Count: >= 1 and <= MetadataLimits.MaxCommandsPerRequest } given || given.Any(c => c is null))
        {
            var detail = $"commands must be a list of 1 to {MetadataLimits.MaxCommandsPerRequest} commands, each an object with its type";
            var exceeded = request.Commands?.Count > Caps.CommandsPerRequest.Max ? Caps.CommandsPerRequest : null;
            throw new ApiException(ApiError.InvalidArgument(detail) with { Limit = exceeded });
        }

        var known = await context.UserOf().RequireAsync(state => given.SelectMany(command => RequiredRight.For(command, state)));
        if (given.Select(command => TokenNames.CheckNewUser(command, known.Users)).FirstOrDefault(p => p is not null) is { } reserved)
        {
            throw new ApiException(ApiErrorCode.InvalidArgument, reserved);
        }

        context.RequestServices.GetRequiredService<LimitMonitor>().ObserveCommands(given);
        context.Features.Set(new GivenTopics(given.SelectMany(KafkaNames.GivenIn)));
        IReadOnlyList<MetadataCommand> commands = [.. given.Select(KafkaNames.Meant)];
        if (context.CallerOf() != Caller.Control && commands.FirstOrDefault(c => c.IsInternal) is { } inner)
        {
            throw new ApiException(
                ApiErrorCode.Unauthorized,
                $"{inner.GetType().Name} is an internal command, derived from the cluster state: "
                + "it requires the cluster's control secret as a bearer token");
        }

        return await drain.AnswerAsync(context, ct => forwarder.AnswerAsync(
            ForwardedRequest.Of(context.Request, body) with { Author = AuthorHeaders.Of(context.Request) },
            async (coordinator, own) => Results.Json(
                await coordinator.Commands.WriteAsync(
                    commands,
                    context.ProducerOf(own is null ? stamp : ProducerHeader.Parse(own)).WithDigestOf(request),
                    context.AuthorOf(),
                    ct),
                BatonJson.Options),
            ct));
    }

    private static IResult Status(
        HttpContext context,
        MetadataCopy copy,
        MetadataLeader leader,
        MetadataFollower follower,
        ChannelTable channels,
        ICluster cluster,
        IOptions<NodeSettings> node)
    {
        var state = copy.State;
        var led = channels.Find(MetadataChannel.Name);
        var hash = context.Request.Query["hash"].ToString() switch
        {
            "" or "false" => null,
            "true" => Releases.IsMixed(cluster.Known) ? null : copy.HashOf(state),
            _ => throw new ApiException(ApiErrorCode.InvalidArgument, "hash must be true or false"),
        };
        return Results.Json(
            new MetadataStatus(
                node.Value.Id,
                led is null ? "follower" : "leader",
                state.LastLsn,
                led?.Term ?? leader.Known?.Term ?? 0,
                led is null ? (long?)copy.Age?.TotalMilliseconds : 0,
                hash,
                leader.Known,
                led is null ? follower.Problem : null)
            {
                RecoveredMs = (long?)follower.RecoveredIn?.TotalMilliseconds,
                RecoveredLsn = follower.RecoveredLsn,
            },
            BatonJson.Options);
    }

    /// <summary>A page of a list, as asked for.</summary>
    private sealed record PageAsked(string? After, int Max, IReadOnlyList<string>? Names)
    {
        public static PageAsked Of(IQueryCollection query)
        {
            var max = query["max"].ToString();
            var rows = MetadataLimits.MaxPage;
            if (max.Length > 0
                && (!int.TryParse(max, NumberStyles.None, CultureInfo.InvariantCulture, out rows)
                    || rows is < 1 or > MetadataLimits.MaxPage))
            {
                throw new ApiException(ApiErrorCode.InvalidArgument, $"max must be a whole number from 1 to {MetadataLimits.MaxPage}");
            }

            var names = query["names"].ToString() is { Length: > 0 } list ? list.Split(',') : null;
            return new PageAsked(query["after"].ToString() is { Length: > 0 } after ? after : null, rows, names);
        }
    }
}
