using Baton.Core.Metadata;
using Baton.Core.Restore;
using Baton.Core.Runtime.Errors;
using Baton.Node.Cluster;
using Baton.Node.Metadata;
using Baton.Node.Restore.Copying;

namespace Baton.Node.Restore;

/// <summary>
/// Reads the history and the logs that a <see cref="RestorePlan"/> and its warnings need. It changes nothing.
/// <para>
/// The plan finds an application in the metadata's log, from the snapshot before the moment to 100,000 records after it. Kafka Streams'
/// names link <c>GROUP-…-changelog</c> and <c>GROUP-…-repartition</c> to their group.
/// </para>
/// </summary>
internal sealed class RestorePlans(
    MetadataHistory history,
    PastTopics pastTopics,
    PastLogs logs,
    MirrorRole role,
    ControlPlaneClient controlPlane,
    TopicPolicies policies,
    TimeProvider time)
{
    /// <summary>The swap deletes topics, and needs their logs afterwards.</summary>
    private static readonly TimeSpan MinRetainDeleted = TimeSpan.FromMinutes(1);

    /// <summary>The plan of a new restore.</summary>
    /// <exception cref="ApiException">InvalidArgument, NotFound or Conflict: it is impossible. Unavailable: retry.</exception>
    public async Task<RestorePlan> MakeAsync(MetadataState state, RestoreBeginStep begin, CancellationToken ct)
    {
        var request = begin.Request;
        var table = new RestoreTable(state, role.ClusterId);
        RestorePlan plan;
        if (request.Undoes is null)
        {
            // First, since the name of a topic that is being restored would be refused for a lesser reason.
            ThrowIf(table.CheckNotBusy([.. request.Topics.Select(request.TargetOf)], request.Groups));
            plan = RestorePlan.OfTime(state, begin, await FindSourcesAsync(state, request, ct), role.ClusterId);
        }
        else
        {
            plan = RestorePlan.OfUndo(state, begin, role.ClusterId);
            ThrowIf(table.CheckNotBusy([.. plan.Restore.Topics.Select(member => member.Name)], RestoreViews.GroupsOf(plan.Restore)));
        }

        if ((request.Replaces || request.NewName is null) && controlPlane.RetainDeleted < MinRetainDeleted)
        {
            throw new ApiException(
                ApiErrorCode.Conflict,
                $"Wal:RetainDeletedMs is {controlPlane.RetainDeleted.TotalMilliseconds:0}, and replacing a topic needs at least "
                + $"{MinRetainDeleted.TotalMilliseconds:0}. Raise it, or give only --as OTHER.");
        }

        ThrowIf(MetadataRules.CheckAll(state, plan.Commands(role.ClusterId)));
        return plan;
    }

    /// <summary>The source of each topic of a request that is no undo.</summary>
    public async Task<IReadOnlyList<PastTopic>> FindSourcesAsync(MetadataState state, RestoreRequest request, CancellationToken ct)
    {
        var sources = new List<PastTopic>();
        foreach (var topic in request.Topics)
        {
            sources.Add(await pastTopics.FindAsync(state, topic, request.At!.Value, ct));
        }

        return sources;
    }

    /// <summary>Reads what the plan's warnings need.</summary>
    public async Task<RestorePreviews> ExamineAsync(RestorePlan plan, CancellationToken ct)
    {
        var at = plan.Restore.Request.At ?? plan.Restore.Moment;
        var then = plan.Sources.Count > 0 ? plan.Sources[0].Then : await ThenOfUndoAsync(at, ct);
        var links = new ApplicationLinks();
        if (plan.Restore.Request.NewName is null && !plan.Now.Transactions.Producers.IsEmpty)
        {
            var earliest = await history.EarliestAsync(ct);
            await history.ScanAsync(at < earliest ? earliest : at, links.Add, ct);
            links.AddOpen(then ?? MetadataState.Empty, plan.Restore.Moment);
        }

        var facts = new RestoreFacts(
            role.ClusterId,
            role.Mirror?.Topics,
            policies.Defaults,
            then,
            links,
            await ReadStartsAsync(plan, ct));
        return new RestorePreviews(plan, facts);
    }

    private static void ThrowIf(ApiError? error)
    {
        if (error is not null)
        {
            throw error.ToExceptionWithRetryAfter();
        }
    }

    // Replaced topics are kept for longer than the history. A leader with a faster clock may have dated the swap.
    private async Task<MetadataState?> ThenOfUndoAsync(DateTimeOffset at, CancellationToken ct) =>
        at < await history.EarliestAsync(ct) || at > time.GetUtcNow() ? null : await history.TryAtAsync(at, ct);

    private async Task<IReadOnlyDictionary<string, long>> ReadStartsAsync(RestorePlan plan, CancellationToken ct)
    {
        var channels = plan.Restore.Positions
            .SelectMany(position => position.To.Select(offset => plan.Now.Topics[position.Topic].ChannelOf(offset.Partition)))
            .Distinct(StringComparer.Ordinal)
            .ToList();
        var starts = await Task.WhenAll(channels.Select(channel => logs.StartOffsetAsync(channel, ct)));
        return channels.Zip(starts).ToDictionary(StringComparer.Ordinal);
    }
}
