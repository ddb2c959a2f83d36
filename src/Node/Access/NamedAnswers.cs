using Baton.Core.Http.Messages;
using Baton.Edge.Access;
using Baton.Node.Runtime.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Node.Access;

/// <summary>
/// Has every answer name this node, whatever it is: <see cref="AnswerOrigin"/> tells by it that nobody else has answered.
/// </summary>
internal static class NamedAnswers
{
    /// <summary>Middleware; goes first.</summary>
    public static IApplicationBuilder UseNamedAnswers(this IApplicationBuilder app)
    {
        var cluster = app.ApplicationServices.GetRequiredService<IOptions<ClusterSettings>>().Value;
        var node = app.ApplicationServices.GetRequiredService<IOptions<NodeSettings>>().Value;
        var name = AnswerOrigin.NameOf(cluster.Id, node.Id);
        return app.Use((context, next) =>
        {
            // At the last moment: an answer that turns into an error loses the headers that it had.
            context.Response.OnStarting(() =>
            {
                context.Response.Headers[BatonHeaders.Node] = name;
                return Task.CompletedTask;
            });
            return next(context);
        });
    }
}
