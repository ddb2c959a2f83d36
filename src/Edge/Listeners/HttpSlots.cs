using Microsoft.AspNetCore.Builder;
using Microsoft.AspNetCore.Hosting;
using Microsoft.AspNetCore.Http;

namespace Baton.Edge.Listeners;

/// <summary>Keeps an HTTP connection while it has a request, such as a long poll or a link. It has only one at a time.</summary>
internal sealed class HttpSlots : IStartupFilter
{
    public Action<IApplicationBuilder> Configure(Action<IApplicationBuilder> next) => app => next(app.Use(KeepAsync));

    private static async Task KeepAsync(HttpContext context, RequestDelegate next)
    {
        var slot = context.Features.Get<IConnectionSlot>();
        slot?.Keep();
        try
        {
            await next(context);
        }
        finally
        {
            slot?.Offer();
        }
    }
}
