using Baton.Core.Http.Routes;
using Baton.Core.Pairs.Protection;
using Baton.Core.Pairs.Roles;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Functions.Cluster;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Pairs;
using Baton.Functions.Runtime;

namespace Baton.Functions.Promotion;

/// <summary>
/// <c>PUT /api/mirror/suspended</c>: replaces the <see cref="SuspendedProtection"/>. That raises the version, which stops a restoration
/// that has not begun. One that has begun is awaited, so that the response shows what it has applied.
/// </summary>
internal sealed class SuspendedProtectionUpdate(
    ReplicateConfigurationStore configurations,
    OperationStore operations,
    OperationWait waiting,
    CommandLog commands,
    ClusterOptions cluster,
    ConditionalWrite conditional)
{
    private const int MaxBodyBytes = 16 * 1024;

    private static readonly TimeSpan OperationTimeout = TimeSpan.FromSeconds(10);

    /// <summary>Responds with the current configuration.</summary>
    [Function("SuspendedProtectionUpdate")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Admin, "put", Route = PairRoutes.ReplaceSuspendedProtectionPath)] HttpRequest request,
        CancellationToken cancellationToken)
    {
        var wanted = await RequestBody.ReadAsync<SuspendedProtection>(request, MaxBodyBytes, cancellationToken);
        if (wanted.Check() is { } invalid)
        {
            throw invalid.ToException();
        }

        var before = await conditional.RunAsync("the replicate configuration", ct => ReplaceAsync(wanted, ct), cancellationToken);
        await commands.NoteAsync(wanted is { MaxLagMs: null, Witness: null }
            ? "The suspended RPO and witness were dropped."
            : $"The suspended RPO and witness were {(wanted.IsRestoring ? "scheduled to be restored" : "changed")}.");
        if (ProtectionRestorer.OperationUnder(before) is { } id
            && await operations.ReadHeadAsync(id, cancellationToken) is { Running: true }
            && await waiting.WaitAsync(id, OperationTimeout, cancellationToken) is { Running: true })
        {
            throw ApiError.Conflict($"Operation {id} is restoring the RPO or the witness. Repeat this when it has ended.").ToException();
        }

        return Results.Json((await configurations.ReadAsync(cancellationToken)).ToView(cluster.Id), BatonJson.Options);
    }

    private async Task<StoredConfiguration> ReplaceAsync(SuspendedProtection wanted, CancellationToken ct)
    {
        var stored = await configurations.ReadAsync(ct);
        await configurations.ApplyAsync(stored, new PairEvent.SuspensionChanged(wanted), ct);
        return stored;
    }
}
