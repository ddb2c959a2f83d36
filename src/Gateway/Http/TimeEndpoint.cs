using Baton.Core.Http.Routes;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Core.Runtime.Settings;
using Baton.Core.Runtime.Text;
using Baton.Edge.Hosting;
using Baton.Edge.Queries;

namespace Baton.Gateway.Http;

/// <summary><c>GET /status/time</c> parses a typed time for the status page, which so takes the same spellings as the CLI.</summary>
internal static class TimeEndpoint
{
    private const int MaxOffsetMinutes = 14 * 60;

    public static void MapTime(this IEndpointRouteBuilder routes) => routes.For(StatusRoutes.ParseTime).Map("", Parse);

    private static IResult Parse(HttpContext context, TimeProvider clock)
    {
        QueryNames.Check(context, "text", "utcOffsetMinutes");
        var (query, now) = (context.Request.Query, clock.GetUtcNow());
        var offset = TimeSpan.FromMinutes(QueryNumber.Read(query, "utcOffsetMinutes", 0, -MaxOffsetMinutes, MaxOffsetMinutes));
        var (text, zone) = (query["text"].ToString(), TimeContext.ZoneAt(offset));
        context.Response.Headers.CacheControl = "no-store";
        return TypedTime.TryParse(text, new TimeContext(now, zone, zone), out var time, out var fix)
            ? Results.Json(new ParsedTime(time.At.ToUniversalTime(), time.At > now, time.LacksDay, time.LacksZone), BatonJson.Options)
            : throw new ApiException(ApiErrorCode.InvalidArgument, SettingText.Line("the time", text, fix));
    }
}
