using System.Diagnostics.Metrics;
using Baton.Core.Cluster.Operations;
using Baton.Core.Http.Routes;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Functions.Cluster;
using Baton.Functions.Runtime;

namespace Baton.Functions.Pairs;

/// <summary>Records that another cluster was promoted in this one's place: in the configuration's row, then on the timeline.</summary>
internal sealed class Supersessions(
    ReplicateConfigurationStore configurations,
    TimelineStore timeline,
    TimeProvider time,
    ILogger<Supersessions> logger)
{
    private static readonly Meter Meter = new("Baton.Cdc");
    private static readonly Counter<long> Count = Meter.CreateCounter<long>(
        "baton_superseded_total", description: "Times that this cluster learned that another was promoted in its place.");

    /// <summary>
    /// Records it, if the row is still <paramref name="stored"/>. Of several promotions the first stays. A repeat writes only a higher
    /// <paramref name="epoch"/>, and the same timeline entry, which a crash may have left out.
    /// </summary>
    /// <exception cref="Azure.RequestFailedException">The row has changed: see <see cref="Runtime.ConditionalWrite"/>.</exception>
    public async Task RecordAsync(StoredConfiguration stored, string by, long broadcastId, long epoch, string? author, CancellationToken ct)
    {
        if (stored.Superseded is not { } superseded)
        {
            superseded = new Supersession(by, broadcastId, time.GetUtcNow());
            await configurations.ApplyAsync(stored, new PairEvent.Superseded(superseded, epoch), ct);
            Count.Add(1);
            logger.LogWarning(
                "Cluster {By} was promoted in place of this one (broadcast {BroadcastId}); client writes are rejected",
                superseded.By, superseded.BroadcastId);
        }
        else if (epoch > stored.Role?.Basis.SuccessorEpoch)
        {
            await configurations.ApplyAsync(stored, new PairEvent.Superseded(superseded, epoch), ct);
        }

        await timeline.AddAsync(
            new TimelineEntry(
                $"{TimelineKinds.Superseded}-{superseded.By}-{superseded.BroadcastId}",
                TimelineKinds.Superseded,
                superseded.At,
                $"Cluster {superseded.By} was promoted in place of this one. Replication to it has stopped, and client writes are "
                + "rejected until an operator attaches or detaches this cluster. GET /api/salvage lists the unreplicated records."),
            ct);

        // An entry of its own, because a replication task, which does not know the author, may have written the one above.
        if (author is not null && (superseded.By, superseded.BroadcastId) == (by, broadcastId))
        {
            var entry = new TimelineEntry(
                $"promotion-{by}-{broadcastId}", TimelineKinds.Ordered, superseded.At, $"The promotion of cluster {by} was requested.");
            await timeline.AddAsync(entry.RequestedBy(CommandAuthor.ReportedBy(by, new OrderNote(author))), ct);
        }
    }
}

/// <summary>
/// <c>POST /api/supersession</c>: a node has seen a cluster that replaced this one in a higher epoch. No replication task reports that if
/// this cluster has none, or if the other one was not following it. The node repeats the report until it reads the result.
/// </summary>
internal sealed class SupersessionReceive(
    ClusterAccess access, ReplicateConfigurationStore configurations, Supersessions supersessions, ConditionalWrite conditional)
{
    private const int MaxBodyBytes = 1024;

    /// <summary>Records it, unless the configuration has changed since.</summary>
    [Function("SupersessionReport")]
    public async Task<IResult> RunAsync(
        [HttpTrigger(AuthorizationLevel.Function, "post", Route = PairRoutes.ReportSupersessionPath)] HttpRequest request,
        CancellationToken cancellationToken)
    {
        access.RequireNode(request);
        var report = await RequestBody.ReadAsync<SupersessionReport>(request, MaxBodyBytes, cancellationToken);
        if (!ExactNumbers.IsPosition(report.BroadcastId))
        {
            throw ApiError.InvalidArgument("'broadcastId' must be 1 or above, and below 2^53.").ToException();
        }

        if (report.Epoch is < 0 or > MirrorState.MaxEpoch)
        {
            throw ApiError.InvalidArgument($"'epoch' must be from 0 to {MirrorState.MaxEpoch}.").ToException();
        }

        await conditional.RunAsync("the replicate configuration", ct => RecordAsync(report, ct), cancellationToken);
        return Results.Json(report, BatonJson.Options);
    }

    private async Task<bool> RecordAsync(SupersessionReport report, CancellationToken ct)
    {
        var stored = await configurations.ReadAsync(ct);
        var isCurrent = stored.Meta.Version == report.Version && stored.Role?.Candidate(report.By) is not null;
        if (isCurrent)
        {
            await supersessions.RecordAsync(stored, report.By, report.BroadcastId, report.Epoch, report.Author, ct);
        }

        return isCurrent;
    }
}
