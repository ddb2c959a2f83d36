using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Json;
using Baton.Functions.Runtime;

namespace Baton.Functions.Cluster.Operations;

/// <summary>The 202 response with the operation to poll.</summary>
internal static class Accepted
{
    public static IResult Of(HttpRequest request, OperationHead head) => Results.Json(
        new OperationAccepted(head.Id, new Uri($"{request.Scheme}://{request.Host}{BearerAccess.PrefixOf(request)}operations/{head.Id}")),
        BatonJson.Options,
        statusCode: StatusCodes.Status202Accepted);
}
