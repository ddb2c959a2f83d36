using System.Collections;
using System.Collections.Concurrent;
using System.Globalization;
using System.Text.Json;
using Baton.Core.Runtime.Json;
using Microsoft.AspNetCore.Http;
using Microsoft.AspNetCore.Routing;

namespace Baton.Node.Tests.Harness;

/// <summary>Middleware in front of one real function. It counts the requests, and may respond in the function's place.</summary>
internal class FunctionTap
{
    private int _requests;
    private int _rejected;

    /// <summary>While true, requests get 503.</summary>
    public bool IsDown { get; set; }

    /// <summary>The response to give instead, as another release of the control plane would.</summary>
    public IResult? Response { get; set; }

    /// <summary>Runs when the function has succeeded, before its caller knows.</summary>
    public Func<Task>? BeforeResponse { get; set; }

    public int Requests => Volatile.Read(ref _requests);

    /// <summary>The requests that did not reach the function.</summary>
    public int Rejected => Volatile.Read(ref _rejected);

    public virtual Task ServeAsync(HttpContext http, RequestDelegate function) => ServeAsync(http, function, instead: null, () => { });

    protected Task ServeAsync(HttpContext http, RequestDelegate function, IResult? instead, Action succeeded)
    {
        var response = IsDown ? Results.StatusCode(StatusCodes.Status503ServiceUnavailable) : Response ?? instead;
        Interlocked.Increment(ref _requests);
        if (response is not null)
        {
            Interlocked.Increment(ref _rejected);
            return response.ExecuteAsync(http);
        }

        http.Response.OnStarting(async () =>
        {
            if (http.Response.StatusCode < StatusCodes.Status300MultipleChoices)
            {
                await (BeforeResponse?.Invoke() ?? Task.CompletedTask);
                succeeded();
            }
        });
        return function(http);
    }
}

/// <summary>A request with the values of its route.</summary>
internal sealed record TappedRequest<TBody>(RouteValueDictionary Route, TBody Body)
{
    /// <summary>The route's <c>{id}</c>.</summary>
    public long Id => long.Parse((string)Route["id"]!, CultureInfo.InvariantCulture);
}

/// <summary>A tap that also lists the requests that the function has accepted, in that order.</summary>
internal sealed class FunctionTap<TBody> : FunctionTap, IReadOnlyCollection<TappedRequest<TBody>>
{
    private readonly ConcurrentQueue<TappedRequest<TBody>> _accepted = new();

    /// <summary>The response to give instead, by the body; null lets the request through.</summary>
    public Func<TBody, IResult?>? Filter { get; set; }

    public int Count => _accepted.Count;

    public bool IsEmpty => _accepted.IsEmpty;

    public void Clear() => _accepted.Clear();

    public IEnumerator<TappedRequest<TBody>> GetEnumerator() => _accepted.GetEnumerator();

    IEnumerator IEnumerable.GetEnumerator() => GetEnumerator();

    public override async Task ServeAsync(HttpContext http, RequestDelegate function)
    {
        using var content = new MemoryStream();
        await http.Request.Body.CopyToAsync(content, http.RequestAborted);
        var body = JsonSerializer.Deserialize<TBody>(content.ToArray(), BatonJson.Options)!;
        var request = new TappedRequest<TBody>(new RouteValueDictionary(http.Request.RouteValues), body);
        content.Position = 0;
        http.Request.Body = content;
        await ServeAsync(http, function, Filter?.Invoke(body), () => _accepted.Enqueue(request));
    }
}
