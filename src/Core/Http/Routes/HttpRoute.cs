namespace Baton.Core.Http.Routes;

/// <summary>
/// One HTTP operation of the control plane, a node or a gateway. Servers map it, clients call it, and <c>docs/openapi.yaml</c> is generated
/// from it. A client fills in a copy by the methods of <see cref="RouteArguments"/>.
/// </summary>
/// <remarks>
/// The property that holds a definition gives the operation its id, and that property's comment describes it: <c>summary</c>,
/// <c>remarks</c>, <c>request</c>, and one <c>response</c> for each status.
/// </remarks>
public abstract record HttpRoute
{
    /// <summary>The Functions host puts this before the route of each trigger.</summary>
    public const string ApiPrefix = "/api/";

    /// <summary>Replaces <see cref="ApiPrefix"/> in a request that has an access token instead of a key.</summary>
    public const string BearerPrefix = "/api/bearer/";

    private readonly IReadOnlyList<RouteParameter> _parameters = [];

    private protected HttpRoute(HttpMethod method, string template, Caller caller, RouteTag tag)
    {
        Method = method;
        Template = template;
        Path = template.Replace(":long}", "}", StringComparison.Ordinal);
        Caller = caller;
        Tag = tag;
        Servers = RouteServers.Node;
        Filled = Path;
        MissingValues = Path.AsSpan().Count('{');
    }

    private protected HttpRoute(HttpMethod method, ApiPath path, Caller caller, RouteTag tag)
        : this(method, ApiPrefix + path.TriggerRoute, caller, tag)
    {
        Servers = RouteServers.ControlPlane;
        TokenRight = path.Right;
    }

    /// <summary>Its method.</summary>
    public HttpMethod Method { get; private init; }

    /// <summary>Its path as servers map it, such as <c>/channels/{channel}/transactions/{id:long}/commit</c>.</summary>
    public string Template { get; }

    /// <summary>The template without constraints.</summary>
    public string Path { get; }

    /// <summary>The last segment of the path. A bulk request names its steps by it.</summary>
    public string LastSegment => Path[(Path.LastIndexOf('/') + 1)..];

    /// <summary>Whose secret or key opens it.</summary>
    public Caller Caller { get; }

    /// <summary>Its section in the document.</summary>
    public RouteTag Tag { get; }

    /// <summary>Who serves it. By default the control plane serves an <see cref="ApiPath"/>, and a node the rest.</summary>
    public RouteServers Servers { get; init; }

    /// <summary>What a named user or a token needs. Neither may call a route without one.</summary>
    public UserRight? Right { get; init; }

    /// <summary>What an access token needs at the control plane.</summary>
    public TokenRight TokenRight { get; }

    /// <summary>A setting opens it to anyone.</summary>
    public bool MayBeAnonymous { get; init; }

    /// <summary>The parameters of its path, its query and its headers.</summary>
    public IReadOnlyList<RouteParameter> Parameters
    {
        get => _parameters;
        init
        {
            _parameters = value;
            QueryNames = RouteParameter.QueryNamesOf(value);
        }
    }

    /// <summary>The names that it accepts in a query.</summary>
    public string[] QueryNames { get; private init; } = [];

    /// <summary>A request may have no body.</summary>
    public bool IsBodyOptional { get; init; }

    /// <summary>The forms of its body, unless that is just the request type.</summary>
    public IReadOnlyList<RouteContent>? Request { get; init; }

    /// <summary>Its responses other than errors, unless that is just 200 with the response type.</summary>
    public IReadOnlyList<RouteResponse>? Responses { get; init; }

    /// <summary>What a request sends as JSON: see <see cref="HttpRoute{TRequest, TResponse}.Sending"/>.</summary>
    public object? Body { get; private protected init; }

    /// <summary>The path and query of a request, from the first slash on.</summary>
    /// <exception cref="InvalidOperationException">A value of the path is missing.</exception>
    public string Target => MissingValues == 0 ? Filled : throw new InvalidOperationException($"{Filled} lacks a value.");

    /// <summary>The same without the first slash, to be resolved against an address that may have a path.</summary>
    public string RelativeTarget => Target[1..];

    internal string Filled { get; init; }

    internal int MissingValues { get; init; }

    /// <summary>The path of a route of the control plane, which cannot be defined without its right.</summary>
    public static ApiPath Api(string triggerRoute, TokenRight right) => new(triggerRoute, right);

    /// <summary>The same request, for a client with a type of its own for the response.</summary>
    public HttpRoute<TView> As<TView>() => new(this, Body);

    /// <inheritdoc/>
    public sealed override string ToString() => $"{Method} {Filled}";
}

/// <summary>A route without a request body, or one whose body has been given.</summary>
/// <typeparam name="TResponse">The body of its usual response, or <see cref="RawBody"/> or <see cref="NoBody"/>.</typeparam>
public sealed record HttpRoute<TResponse> : HttpRoute
{
    internal HttpRoute(HttpMethod method, string template, Caller caller, RouteTag tag)
        : base(method, template, caller, tag)
    {
    }

    internal HttpRoute(HttpMethod method, ApiPath path, Caller caller, RouteTag tag)
        : base(method, path, caller, tag)
    {
    }

    internal HttpRoute(HttpRoute route, object? body)
        : base(route) => Body = body;

    /// <summary>The request with the body <c>{}</c>, which the server ignores.</summary>
    public HttpRoute<TResponse> WithEmptyBody() => new(this, new object());
}

/// <summary>A route with a request body.</summary>
/// <typeparam name="TRequest">The body, or <see cref="RawBody"/>.</typeparam>
/// <typeparam name="TResponse">The body of its usual response, or <see cref="RawBody"/> or <see cref="NoBody"/>.</typeparam>
public sealed record HttpRoute<TRequest, TResponse> : HttpRoute
{
    internal HttpRoute(HttpMethod method, string template, Caller caller, RouteTag tag)
        : base(method, template, caller, tag)
    {
    }

    internal HttpRoute(HttpMethod method, ApiPath path, Caller caller, RouteTag tag)
        : base(method, path, caller, tag)
    {
    }

    /// <summary>The request with this body.</summary>
    public HttpRoute<TResponse> Sending(TRequest body) => new(this, body);
}

/// <summary>A body that is not JSON.</summary>
public sealed record RawBody(byte[] Bytes);

/// <summary>Stands for a response without a body.</summary>
public sealed record NoBody;
