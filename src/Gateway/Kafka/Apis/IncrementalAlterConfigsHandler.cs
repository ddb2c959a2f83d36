using Baton.Core.Access;
using Baton.Gateway.Kafka.Admin;
using Baton.Gateway.Kafka.Requests;
using Baton.Kafka;
using Baton.Kafka.Messages;
using static Baton.Gateway.Kafka.Requests.Denials;

namespace Baton.Gateway.Kafka.Apis;

/// <summary>IncrementalAlterConfigs: changes only the configs that it names.</summary>
internal sealed class IncrementalAlterConfigsHandler(ConfigChanges configs)
    : IKafkaHandler<IncrementalAlterConfigsRequest, AlterConfigsResponse>
{
    public VersionRange Versions => new(0, 1);

    public SecondaryRule AtSecondary => SecondaryRule.Handle;

    public SupersededRule WhenSuperseded => SupersededRule.Handle;

    public RequestFootprint FootprintOf(IncrementalAlterConfigsRequest request, RequestContext context) =>
        new(State.None, Writes: State.Topics);

    public AuditAuthor AuthorOf(IncrementalAlterConfigsRequest request) => AuditAuthor.Client;

    public async Task<AlterConfigsResponse> AuthorizeAsync(
        IncrementalAlterConfigsRequest request, Authorizer<IncrementalAlterConfigsRequest, AlterConfigsResponse> user)
    {
        var results = await EachAsync(
            request.Resources,
            r => user.ConfigDenial(AclOperation.AlterConfigs, r.Type, r.Name) is { } denial
                ? new AlteredConfigs(denial.Error, denial.Message, r.Type, r.Name)
                : null,
            async rest => (await user.PassAsync(request with { Resources = rest })).Responses);
        return new(0, results);
    }

    public AlterConfigsResponse ErrorResponse(IncrementalAlterConfigsRequest request, KafkaError error, string? message = null) =>
        new(0, [.. request.Resources.Select(r => new AlteredConfigs(error, message, r.Type, r.Name))]);

    public Task<AlterConfigsResponse> HandleAsync(IncrementalAlterConfigsRequest request, RequestContext context)
    {
        var resources = request.Resources.Select(r => new ResourceChanges(r.Type, r.Name, r.Configs, RemovesOthers: false));
        return configs.ApplyAsync([.. resources], request.ValidateOnly, context.Aborted);
    }
}
