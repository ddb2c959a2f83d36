using Baton.Gateway.Access.Login;
using Baton.Gateway.Kafka.Requests;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Gateway.Kafka.Apis;

/// <summary>SaslAuthenticate: the further steps of a <see cref="ClientLogin"/>. A failure closes the connection.</summary>
internal sealed class SaslAuthenticateHandler : IKafkaHandler<SaslAuthenticateRequest, SaslAuthenticateResponse>
{
    public VersionRange Versions => new(0, 2);

    public SecondaryRule AtSecondary => SecondaryRule.Handle;

    public SupersededRule WhenSuperseded => SupersededRule.Handle;

    public RequestFootprint FootprintOf(SaslAuthenticateRequest request, RequestContext context) => new(State.None);

    public AuditAuthor AuthorOf(SaslAuthenticateRequest request) => AuditAuthor.None;

    public Task<SaslAuthenticateResponse> AuthorizeAsync(
        SaslAuthenticateRequest request, Authorizer<SaslAuthenticateRequest, SaslAuthenticateResponse> user) =>
        user.PassAsync(request);

    public SaslAuthenticateResponse ErrorResponse(SaslAuthenticateRequest request, KafkaError error, string? message = null) =>
        new(error, message, default);

    public async Task<SaslAuthenticateResponse> HandleAsync(SaslAuthenticateRequest request, RequestContext context)
    {
        var response = await context.Client.Login.StepAsync(request, context.Aborted);
        if (response.Error == KafkaError.SaslAuthenticationFailed)
        {
            context.Client.Close();
        }

        return response;
    }
}
