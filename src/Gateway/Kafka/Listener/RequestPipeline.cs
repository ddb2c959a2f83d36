using Baton.Core.Monitoring.Audit;
using Baton.Core.Runtime.Limits;
using Baton.Core.Runtime.Text;
using Baton.Edge.Audit;
using Baton.Edge.Limits;
using Baton.Gateway.Failover.Forwarding;
using Baton.Gateway.Kafka.Apis;
using Baton.Gateway.Kafka.Connections;
using Baton.Gateway.Kafka.Requests;
using Baton.Gateway.Monitoring.Metrics;
using Baton.Gateway.Pairs;
using Baton.Kafka;
using Baton.Kafka.Messages;
using static Baton.Gateway.Kafka.Requests.Denials;

namespace Baton.Gateway.Kafka.Listener;

/// <summary>The pipeline of one API, whatever its types.</summary>
internal interface IRequestPipeline
{
    public KafkaApi Api { get; }

    public VersionRange Versions { get; }

    /// <summary>The response, in pieces; none where the client wants none.</summary>
    /// <exception cref="KafkaFormatException">There is none but the connection's end.</exception>
    public Task<IReadOnlyList<ReadOnlyMemory<byte>>> RespondAsync(ReadOnlyMemory<byte> body, RequestContext context);
}

/// <summary>Takes a request through the members of its handler: it is read, ordered, authorized, handled and responded to.</summary>
internal sealed class RequestPipeline<TRequest, TResponse> : IRequestPipeline
{
    private readonly IKafkaHandler<TRequest, TResponse> _handler;
    private readonly SecondaryRule _atSecondary;
    private readonly Brokers _brokers;
    private readonly PairRouter _router;
    private readonly LimitMonitor _limits;
    private readonly GatewayMetrics _metrics;
    private readonly Serve<TRequest, TResponse> _serveAsync;
    private readonly Serve<TRequest, TResponse> _handleAsync;

    public RequestPipeline(
        IKafkaHandler<TRequest, TResponse> handler, Brokers brokers, PairRouter router, LimitMonitor limits, GatewayMetrics metrics)
    {
        _handler = handler;
        _atSecondary = handler.AtSecondary;
        _brokers = brokers;
        _router = router;
        _limits = limits;
        _metrics = metrics;
        _serveAsync = ServeAsync;
        _handleAsync = HandleAsync;
        Versions = handler.Versions;
    }

    public KafkaApi Api { get; } = KafkaApi.Of<TRequest>();

    public VersionRange Versions { get; }

    private bool IsApiVersions => Api.Key == KafkaApi.ApiVersionsKey;

    public async Task<IReadOnlyList<ReadOnlyMemory<byte>>> RespondAsync(ReadOnlyMemory<byte> body, RequestContext context)
    {
        if (context.Version > Versions.Highest && _handler is ApiVersionsHandler versions)
        {
            return Write(versions.TooNew, version: 0, context);
        }

        var request = Read(body, context);
        if (context.Client.UsesPairName)
        {
            // Only a connection's first request may wait here: a Produce takes its place in the order before any await.
            if (IsApiVersions)
            {
                await _brokers.HasReachedNodeAsync(context.Aborted);
            }

            _router.CheckName(context.Client);
        }

        var response = await _handler.RunAsync(request, context, _serveAsync);
        _router.OnResponse(context.Client);
        return Write(response, context.Version, context);
    }

    private static AuthorHeaders HeadersOf(AuditAuthor author, KafkaCall call) => new(
        $"{call.Client.Login.AuditName} from {call.Client.Host.TrimStart('/')}",
        call.Header.ClientId is { Length: > 0 } id ? AuthorHeaders.Clean(id, Names.MaxLength) : null,
        author == AuditAuthor.AutoCreation ? Author.AutoCreation : null);

    private TRequest Read(ReadOnlyMemory<byte> body, RequestContext context)
    {
        _metrics.KafkaAsked(Api.Name);
        var client = context.Client;
        client.Login.Admit(Api);
        var request = (TRequest)MessageCodec.ReadRequest(Api, context.Version, body, out var elements);
        _limits.Observe(Caps.KafkaRequestElements, elements);
        var clientId = context.Call.Header.ClientId ?? "";
        if (clientId != client.Software.ClientId)
        {
            client.Software = client.Software with { ClientId = clientId };
        }

        return _handler.OnArrival(request, context.Call);
    }

    // When the request starts, not when it arrives: one that has waited for earlier ones meets the ACLs that they left.
    private Task<TResponse> ServeAsync(TRequest request, RequestContext context) =>
        context.Client.Login.Identity.IsSuperuser || IsApiVersions || Api.IsForLogin
            ? HandleAsync(request, context)
            : AuthorizeAsync(request, context);

    private async Task<TResponse> AuthorizeAsync(TRequest request, RequestContext context)
    {
        // A gateway that has just started would take a superseded cluster for a standalone one.
        var view = _brokers.Known is null ? await _brokers.ReadAsync(context.Aborted) : _brokers.Last;
        var rule = _handler.WhenSuperseded;
        var verdict = _router.Decide(rule == SupersededRule.ListNothing ? Ask.UserListGroups : Ask.UserRead, view, context.Client);
        if (verdict == Verdict.Serve || rule == SupersededRule.Handle)
        {
            return await _handler.AuthorizeAsync(request, new Authorizer<TRequest, TResponse>(_handler, context, _handleAsync));
        }

        var error = rule switch
        {
            SupersededRule.NotLeader => KafkaError.NotLeaderOrFollower,
            SupersededRule.NotCoordinator => KafkaError.NotCoordinator,
            SupersededRule.ListNothing when verdict == Verdict.ServeNothing => KafkaError.None,
            SupersededRule.ListNothing when verdict == Verdict.Redirect => SecondaryRule.ListNothing.RedirectError,
            _ => throw new KafkaFormatException(ClusterDenied, "this cluster is superseded, and serves only the superuser"),
        };
        return _handler.ErrorResponse(request, error);
    }

    private async Task<TResponse> HandleAsync(TRequest request, RequestContext context)
    {
        var author = _handler.AuthorOf(request);
        if (author != AuditAuthor.None)
        {
            RequestAuthor.Current = HeadersOf(author, context.Call);
        }

        var verdict = _atSecondary.Question is { } ask
            ? await _router.DecideAsync(ask, context.Client, null, context.Aborted)
            : Verdict.Serve;
        return verdict switch
        {
            Verdict.Redirect => _handler.ErrorResponse(request, _atSecondary.RedirectError),
            Verdict.ServeNothing => _handler.ErrorResponse(request, KafkaError.None),
            Verdict.ServeCopy when _handler is IGroupHandler<TRequest, TResponse> group =>
                await group.ForCopyReaderAsync(request, context),
            _ => await _handler.HandleAsync(request, context),
        };
    }

    private IReadOnlyList<ReadOnlyMemory<byte>> Write(object? response, short version, RequestContext context)
    {
        IReadOnlyCollection<KafkaError> errors = [];
        var correlationId = context.Call.Header.CorrelationId;
        var pieces = response is null ? [] : MessageCodec.WriteResponse(Api, version, correlationId, response, out errors);
        _metrics.KafkaResponded(Api.Name, errors);
        return pieces;
    }
}
