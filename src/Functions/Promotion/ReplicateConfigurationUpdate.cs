using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime.Errors;
using Baton.Functions.Cluster;
using Baton.Functions.Pairs;
using Baton.Functions.Runtime;

namespace Baton.Functions.Promotion;

/// <summary>
/// <c>PUT /api/replicate-configuration</c>. A force update is a <see cref="ForcedChange"/>, which promotes this cluster. Any other is a
/// <see cref="PlannedChange"/>, such as an attach or a switchover.
/// </summary>
internal sealed class ReplicateConfigurationUpdate(
    ReplicateConfigurationStore configurations,
    ForcedChange forced,
    PlannedChange planned,
    ChangeResponder responder,
    ClusterOptions cluster)
{
    private const int MaxBodyBytes = 1024 * 1024;

    [Function("ReplicateConfigurationUpdate")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Admin, "put", Route = PairRoutes.UpdateReplicateConfigurationPath)] HttpRequest request,
        [DurableClient] DurableTaskClient client,
        CancellationToken cancellationToken)
    {
        var body = await RequestBody.ReadAsync<UpdateReplicateConfigurationRequest>(request, MaxBodyBytes, cancellationToken);
        var isDryRun = request.IsDryRun(body.DryRun);
        if (body.WaitMs is < 0 or > RequestValues.MaxWaitMs)
        {
            throw new ApiException(ApiErrorCode.InvalidArgument, $"'waitMs' must be from 0 to {RequestValues.MaxWaitMs}.");
        }

        var stored = await configurations.ReadAsync(cancellationToken);
        var update = WithOmittedValues(body, stored);
        var outcome = update.ForceUpdate
            ? await forced.RequestAsync(client, update, stored, isDryRun, cancellationToken)
            : await planned.RequestAsync(client, update, stored, isDryRun, cancellationToken);
        return await responder.RespondAsync(request, update, outcome, cancellationToken);
    }

    private UpdateReplicateConfigurationRequest WithOmittedValues(UpdateReplicateConfigurationRequest body, StoredConfiguration stored)
    {
        var admission = stored.Admission(cluster.Id);
        if (admission.CheckFlags(body) is { } invalid)
        {
            throw invalid.ToException();
        }

        var withTopics = MirrorConfiguration.Kept(body.Configuration, stored.Meta.Configuration);
        var withTokens = ReplicateTokens.Kept(withTopics, stored.Meta.Configuration);
        return admission.Completed(body with { Configuration = withTokens });
    }
}
