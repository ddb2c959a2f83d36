using Baton.Gateway.Access.Login;
using Baton.Gateway.Kafka.Requests;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Gateway.Kafka.Apis;

/// <summary>SaslHandshake: the first step of a <see cref="ClientLogin"/>.</summary>
internal sealed class SaslHandshakeHandler : IKafkaHandler<SaslHandshakeRequest, SaslHandshakeResponse>
{
    public VersionRange Versions => new(0, 1);

    public SecondaryRule AtSecondary => SecondaryRule.Handle;

    public SupersededRule WhenSuperseded => SupersededRule.Handle;

    public RequestFootprint FootprintOf(SaslHandshakeRequest request, RequestContext context) => new(State.None);

    public AuditAuthor AuthorOf(SaslHandshakeRequest request) => AuditAuthor.None;

    public Task<SaslHandshakeResponse> AuthorizeAsync(
        SaslHandshakeRequest request, Authorizer<SaslHandshakeRequest, SaslHandshakeResponse> user) =>
        user.PassAsync(request);

    public SaslHandshakeResponse ErrorResponse(SaslHandshakeRequest request, KafkaError error, string? message = null) => new(error, []);

    public Task<SaslHandshakeResponse> HandleAsync(SaslHandshakeRequest request, RequestContext context) =>
        Task.FromResult(context.Client.Login.Begin(request, context.Version));
}
