using Baton.Core.Access;
using Baton.Gateway.Kafka.Admin;
using Baton.Gateway.Kafka.Requests;
using Baton.Kafka;
using Baton.Kafka.Messages;
using static Baton.Gateway.Kafka.Requests.Denials;

namespace Baton.Gateway.Kafka.Apis;

/// <summary>AlterConfigs: sets the configs that it names, and removes all others.</summary>
internal sealed class AlterConfigsHandler(ConfigChanges configs) : IKafkaHandler<AlterConfigsRequest, AlterConfigsResponse>
{
    public VersionRange Versions => new(0, 2);

    public SecondaryRule AtSecondary => SecondaryRule.Handle;

    public SupersededRule WhenSuperseded => SupersededRule.Handle;

    public RequestFootprint FootprintOf(AlterConfigsRequest request, RequestContext context) => new(State.None, Writes: State.Topics);

    public AuditAuthor AuthorOf(AlterConfigsRequest request) => AuditAuthor.Client;

    public async Task<AlterConfigsResponse> AuthorizeAsync(
        AlterConfigsRequest request, Authorizer<AlterConfigsRequest, AlterConfigsResponse> user)
    {
        var results = await EachAsync(
            request.Resources,
            r => user.ConfigDenial(AclOperation.AlterConfigs, r.Type, r.Name) is { } denial
                ? new AlteredConfigs(denial.Error, denial.Message, r.Type, r.Name)
                : null,
            async rest => (await user.PassAsync(request with { Resources = rest })).Responses);
        return new(0, results);
    }

    public AlterConfigsResponse ErrorResponse(AlterConfigsRequest request, KafkaError error, string? message = null) =>
        new(0, [.. request.Resources.Select(r => new AlteredConfigs(error, message, r.Type, r.Name))]);

    public Task<AlterConfigsResponse> HandleAsync(AlterConfigsRequest request, RequestContext context) =>
        configs.ApplyAsync([.. request.Resources.Select(ChangesOf)], request.ValidateOnly, context.Aborted);

    private static ResourceChanges ChangesOf(AlterConfigsResource resource)
    {
        var changes = resource.Configs.Select(config => new ConfigChange(config.Name, ConfigChanges.Set, config.Value));
        return new(resource.Type, resource.Name, [.. changes], RemovesOthers: true);
    }
}
