using Baton.Core.Pairs.Roles;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;

namespace Baton.Core.Pairs.Configuration;

/// <summary>
/// Whether a cluster, the target, may mirror a source. Mirroring makes the target equal to the source, so a wrong source retires its topics
/// and replaces its groups and users. Three kinds of records are given up without the operator's consent: those of a cluster that never
/// mirrored if the source has records too, the tail of a primary that was replaced, and copies from a primary that the source is, or has
/// replaced.
/// <para>
/// A target that was detached is accepted if it has taken no records since, even if it has gained commits, users or empty topics. One with
/// mirrored records of another source is refused, since it may be the last copy. <c>--discard</c> overrides the checks, and loses the
/// groups and users that only the target had.
/// </para>
/// </summary>
public static class AttachRules
{
    private const string Override = "`baton attach --discard` (\"discard\": true) attaches it anyway.";

    /// <summary>Null if the target may be attached. Unavailable if that depends on partitions of the target that were not read.</summary>
    /// <param name="target">The future secondary.</param>
    /// <param name="source">Its future primary.</param>
    /// <param name="topics">The topics to mirror.</param>
    public static ApiError? Check(ClusterHistory target, ClusterHistory source, TopicFilter topics)
    {
        ArgumentNullException.ThrowIfNull(target);
        ArgumentNullException.ThrowIfNull(source);
        ArgumentNullException.ThrowIfNull(topics);
        var (to, from) = (target.ClusterId, source.ClusterId);
        if (source.SupersededBy is { } successor)
        {
            return Superseded(from, successor);
        }

        if (target.Role is not { } role)
        {
            return CheckFirstAttach(target, source, topics);
        }

        var isUnrelated = target.State is { } state && source.Problem is null && source.State?.Lineage != state.Lineage;
        if ((role is PairRole.Secondary && !NeedsCheck(role, target.State, source.State)) || (!isUnrelated && IsFailback(target, source)))
        {
            return null;
        }

        if (PromotedFrom(target) == from && !isUnrelated && (source.Problem is not null || HasSecondary(source, to)))
        {
            return Superseded(from, to);
        }

        if (target.Problem is { } problem)
        {
            return new ApiError(ApiErrorCode.Unavailable, $"Could not check which records of {to} would be retired: {problem}.");
        }

        var lost = Unshared(target, source).Where(p => topics.Matches(p.Topic) && (isUnrelated || !IsCopied(p, target, source)));
        List<string> names = [.. lost.Select(p => p.Topic).Distinct(StringComparer.Ordinal).Order(StringComparer.Ordinal)];
        var why = isUnrelated ? $"Cluster {from} has none of its history: it is another cluster, or was deployed anew."
            : source.Problem is { } unread ? $"Cluster {from} could not be asked whether it has them: {unread}."
            : $"Cluster {from} lacks them.";
        var promote = role is PairRole.Secondary ? $"`baton promote --cluster {to}`, then " : "";
        return names.Count == 0 ? null : ApiError.Conflict(
            $"Mirroring {from} would retire acknowledged records of cluster {to}, in {InWords.Few(names)}. {why} "
            + $"To keep the data of {to} instead, run {promote}`baton attach {from} --cluster {to}`. {Override}");
    }

    /// <summary>
    /// Whether a secondary must pass <see cref="Check"/> before it copies metadata. No control plane may have checked a source that was
    /// deployed anew, or a configuration that reached a detached cluster by replication.
    /// </summary>
    /// <param name="role">The secondary's role.</param>
    /// <param name="own">Its state.</param>
    /// <param name="source">The state of its source.</param>
    public static bool NeedsCheck(PairRole role, MirrorState? own, MirrorState? source)
    {
        ArgumentNullException.ThrowIfNull(role);
        return own is not null && own.Version >= role.Basis.DiscardVersion
            && (own.Lineage != source?.Lineage || (!own.IsCopy && role.Basis.Origin is RoleOrigin.Detach { From: not null }));
    }

    /// <summary>The error for a <paramref name="source"/> that <paramref name="successor"/> has replaced.</summary>
    public static ApiError Superseded(string source, string successor) => ApiError.Conflict(
        $"Cluster {successor} was promoted in place of {source}, so {source} is superseded and cannot be a source. "
        + $"To fail back, run `baton attach {source} --cluster {successor}`. "
        + $"`baton attach {successor} --cluster {source} --discard` (\"discard\": true) undoes the promotion instead.");

    // The target has no history to compare. An empty source for a target in use is most likely a mistake in the order of the names.
    private static ApiError? CheckFirstAttach(ClusterHistory target, ClusterHistory source, TopicFilter topics)
    {
        var (to, from) = (target.ClusterId, source.ClusterId);
        List<string> names = [.. (target.Contents?.TopicsWithRecords ?? []).Where(topics.Matches)];
        return names.Count == 0 || source.Contents?.IsEmpty() != true ? null : ApiError.Conflict(
            $"Mirroring {from} would retire acknowledged records of cluster {to}, in {InWords.Few(names)}, and {from} has no records. "
            + $"If the names are swapped, run `baton attach {from} --cluster {to}`. {Override}");
    }

    // A higher epoch alone proves nothing: a detached secondary has one too.
    private static bool IsFailback(ClusterHistory target, ClusterHistory source) =>
        (PromotedFrom(source) == target.ClusterId && HasSecondary(target, source.ClusterId))
        || target.SupersededBy == source.ClusterId
        || (target.SupersededBy is not null && DetachedFrom(source) is null && !(source.State?.Epoch <= target.State?.Epoch));

    private static bool HasSecondary(ClusterHistory cluster, string secondary) =>
        cluster.Role?.Secondaries.Any(s => s.ClusterId == secondary) == true;

    private static string? PromotedFrom(ClusterHistory cluster) => cluster.Role?.Promotion?.From;

    private static string? DetachedFrom(ClusterHistory cluster) => (cluster.Role?.Basis.Origin as RoleOrigin.Detach)?.From;

    private static IEnumerable<PartitionHistory> Unshared(ClusterHistory target, ClusterHistory source)
    {
        var ends = source.Partitions.ToLookup(p => (p.Origin, p.Partition), p => p.End);
        return target.Partitions.Where(p => p.LastMessageLsn > ends[(p.Origin, p.Partition)].Select(p.End.CommonLsn).Append(0).Max());
    }

    // What the former primary lacks, it has deleted. What its successor lacks, the promotion has given up.
    private static bool IsCopied(PartitionHistory partition, ClusterHistory target, ClusterHistory source)
    {
        var (former, epoch) = (PromotedFrom(target) ?? DetachedFrom(target), partition.LastMessageEpoch());
        var isOwn = epoch > source.State?.Epoch || (target.State is { IsCopy: false } state && epoch == state.Epoch);
        return !isOwn && former is not null
            && (source.Role is null || former == source.ClusterId || former == PromotedFrom(source));
    }
}
