using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Runtime.Json;
using Baton.Edge.Hosting;
using Baton.Edge.Limits;
using Baton.Node.Http.Requests;

namespace Baton.Node.Http.ChannelApi;

/// <summary>Messages that appear together or not at all.</summary>
internal static class TransactionEndpoints
{
    public static void MapTransactions(this IEndpointRouteBuilder routes)
    {
        var transactions = routes.MapGroup("").WithMetadata(PartitionPaths.Marker);
        transactions.For(MessageRoutes.BeginTransaction).Map("", BeginAsync);
        transactions.For(MessageRoutes.AppendToTransaction).Map("", AppendAsync);
        transactions.For(MessageRoutes.CommitTransaction).Map("", CommitAsync);
        transactions.For(MessageRoutes.RollBackTransaction).Map("", RollbackAsync);
    }

    private static async Task<IResult> BeginAsync(string channel, HttpRequest request, PartitionPaths paths, LimitMonitor limits)
    {
        ChannelNames.Check(channel);
        var begin = await JsonBody.ReadAsync<BeginTransactionRequest>(request);
        var led = await paths.LedAsync(request.HttpContext, channel);
        return Results.Json(await led.BeginAsync(begin, limits), BatonJson.Options, statusCode: StatusCodes.Status201Created);
    }

    private static async Task<IResult> AppendAsync(string channel, long id, HttpRequest request, PartitionPaths paths, LimitMonitor limits)
    {
        ChannelNames.Check(channel);
        var write = (await AppendBody.ReadAsync(request)).OfCaller(request.HttpContext);
        limits.ObserveMessages(write);
        var led = await paths.LedAsync(request.HttpContext, channel);
        return Results.Json(await led.AppendToTransactionAsync(id, write, limits), BatonJson.Options);
    }

    private static async Task<IResult> CommitAsync(string channel, long id, HttpContext context, PartitionPaths paths)
    {
        ChannelNames.Check(channel);
        var led = await paths.LedAsync(context, channel);
        return Results.Json(await led.CommitAsync(id), BatonJson.Options);
    }

    private static async Task<IResult> RollbackAsync(string channel, long id, HttpContext context, PartitionPaths paths)
    {
        ChannelNames.Check(channel);
        var led = await paths.LedAsync(context, channel);
        return Results.Json(await led.RollbackAsync(id), BatonJson.Options);
    }
}
