using System.Diagnostics;
using Baton.Core.Access;
using Baton.Core.Http.Routes;
using Baton.Edge.Queries;

namespace Baton.Node.Access;

/// <summary>Checks a named user or a token against a route's <see cref="HttpRoute.Right"/>.</summary>
internal static class RouteRights
{
    /// <summary>Returns if the user may call the route.</summary>
    /// <exception cref="Core.Runtime.Errors.ApiException">As <see cref="UserRequest.RequireAsync"/>.</exception>
    public static Task CheckAsync(UserRequest user, HttpRoute route, HttpRequest request)
    {
        if (route.Right is not { } right)
        {
            throw RequiredRight.Reserved("call this route").DeniedTo(user.Name).ToException();
        }

        // A salvage read also returns deleted and expired records, for as long as their segment is stored.
        if (ReferenceEquals(route, MessageRoutes.ReadMessages) && QueryFlag.Read(request.Query, "salvage"))
        {
            throw RequiredRight.Reserved("read with salvage=true").DeniedTo(user.Name).ToException();
        }

        var operation = right.Operation;
        return right.Scope switch
        {
            RightScope.Channel => user.RequireOnChannelsAsync(operation, [ValueOf("channel")], inPath: request.Path.Value!.Split('/')[2]),
            RightScope.Topic => user.RequireAsync(state => [RequiredRight.OnTopic(operation, ValueOf("id"), state)]),
            RightScope.Group => user.RequireAsync(state => [RequiredRight.OnGroup(operation, ValueOf("id"), state)]),
            RightScope.Cluster => user.RequireAsync(_ => [RequiredRight.OnCluster(operation)]),
            RightScope.Everything => user.RequireAsync(_ => RequiredRight.ToSeeCluster),
            RightScope.InHandler => Task.CompletedTask,
            _ => throw new UnreachableException(),
        };

        string ValueOf(string name) => (string)request.RouteValues[name]!;
    }
}
