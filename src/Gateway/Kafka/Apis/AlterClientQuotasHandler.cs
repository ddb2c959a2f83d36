using Baton.Core.Access;
using Baton.Core.Http.Routes;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Gateway.Failover.Forwarding;
using Baton.Gateway.Kafka.Admin;
using Baton.Gateway.Kafka.Requests;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Gateway.Kafka.Apis;

/// <summary>AlterClientQuotas. The changes of one entity are made all or not at all.</summary>
internal sealed class AlterClientQuotasHandler(LeaderCalls leader) : IKafkaHandler<AlterClientQuotasRequest, AlterClientQuotasResponse>
{
    public VersionRange Versions => new(0, 1);

    public SecondaryRule AtSecondary => SecondaryRule.Handle;

    public SupersededRule WhenSuperseded => SupersededRule.Handle;

    public RequestFootprint FootprintOf(AlterClientQuotasRequest request, RequestContext context) => new(State.None, Writes: State.Users);

    public AuditAuthor AuthorOf(AlterClientQuotasRequest request) => AuditAuthor.Client;

    public Task<AlterClientQuotasResponse> AuthorizeAsync(
        AlterClientQuotasRequest request, Authorizer<AlterClientQuotasRequest, AlterClientQuotasResponse> user) =>
        user.RequireOnClusterAsync(AclOperation.AlterConfigs, request);

    public AlterClientQuotasResponse ErrorResponse(AlterClientQuotasRequest request, KafkaError error, string? message = null) =>
        new(0, [.. request.Entries.Select(entry => new AlteredQuota(error, message, entry.Entity))]);

    public async Task<AlterClientQuotasResponse> HandleAsync(AlterClientQuotasRequest request, RequestContext context)
    {
        var results = new List<AlteredQuota>();
        var entities = request.Entries.GroupBy(entry => entry.Entity.ToHashSet(), HashSet<QuotaEntity>.CreateSetComparer());
        foreach (var chunk in entities.Chunk(MetadataLimits.MaxCommandsPerRequest / Quota.Keys.Count))
        {
            var read = Array.ConvertAll(chunk, Read);
            Quota[] changes = [.. read.SelectMany(entry => entry.Changes)];
            var written = request.ValidateOnly || changes.Length == 0 ? AdminResult.Ok : await WriteAsync(changes, context.Aborted);
            results.AddRange(chunk.Zip(read, (same, entry) => new AlteredQuota(
                entry.Problem is null ? written.Error : KafkaError.InvalidRequest, entry.Problem ?? written.Message, same.First().Entity)));
        }

        return new(0, results);
    }

    private static (IReadOnlyList<Quota> Changes, string? Problem) Read(IEnumerable<QuotaAlteration> ofEntity) =>
        ofEntity.ToList() is [var only] ? KafkaQuotas.Read(only) : ([], AdminResult.Duplicate.Message);

    private async Task<AdminResult> WriteAsync(Quota[] changes, CancellationToken ct)
    {
        try
        {
            await leader.PostAsync(null, MetadataRoutes.AlterQuotas.Sending(new AlterQuotasRequest(changes)), isAppend: true, ct);
            return AdminResult.Ok;
        }
        catch (ApiException e)
        {
            return AdminResult.Of(e);
        }
    }
}
