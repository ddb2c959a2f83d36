using Baton.Core.Api;
using Baton.Functions.Hosting;

namespace Baton.Functions.Operations;

/// <summary>The 202 response with the operation to poll.</summary>
internal static class Accepted
{
    public static IResult Of(HttpRequest request, OperationHead head) => Results.Json(
        new OperationAccepted(head.Id, new Uri($"{request.Scheme}://{request.Host}{BearerAccess.PrefixOf(request)}operations/{head.Id}")),
        BatonJson.Options,
        statusCode: StatusCodes.Status202Accepted);
}
