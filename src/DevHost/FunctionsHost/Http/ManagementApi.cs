using Baton.Core.Runtime.Errors;
using Microsoft.AspNetCore.Http.Extensions;
using Microsoft.Azure.WebJobs;
using Microsoft.Azure.WebJobs.Host.Config;

namespace Baton.DevHost.FunctionsHost.Http;

/// <summary>The Durable extension's own HTTP API: the instances, their states and histories. The system key opens it.</summary>
internal static class ManagementApi
{
    public const string BasePath = "/runtime/webhooks/durabletask";

    public static void MapDurableManagement(this WebApplication app, HostKeyCheck keys)
    {
        var durable = app.Services.GetServices<IExtensionConfigProvider>()
            .OfType<IAsyncConverter<HttpRequestMessage, HttpResponseMessage>>().Single();
        app.Map(BasePath + "/{**path}", async context =>
        {
            if (!keys.Allows(context.Request, KeyLevel.System))
            {
                await ProblemAnswers.WriteAsync(context, ApiErrorCode.Unauthorized, "The system key is missing or wrong.");
                return;
            }

            using var request = new HttpRequestMessage(new HttpMethod(context.Request.Method), context.Request.GetEncodedUrl())
            {
                Content = new StreamContent(context.Request.Body),
            };
            if (context.Request.ContentType is { } type)
            {
                request.Content.Headers.TryAddWithoutValidation("Content-Type", type);
            }

            using var answer = await durable.ConvertAsync(request, context.RequestAborted);
            await Forwarding.WriteAsync(context, answer);
        });
    }
}
