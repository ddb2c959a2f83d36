using Baton.Core.Api;
using Baton.Core.Metadata;

namespace Baton.Core.Replication;

/// <summary>One cluster's side of a pairing.</summary>
/// <param name="ClusterId">The cluster.</param>
/// <param name="Configuration">Its configuration in force. The channels listed there keep their positions.</param>
/// <param name="Channels">All channels to pair, listed or not.</param>
/// <param name="Partitions">Those that belong to a topic.</param>
public sealed record PairingSide(
    string ClusterId, ReplicateConfiguration? Configuration, IReadOnlyList<string> Channels, IReadOnlySet<string> Partitions)
{
    internal List<string> Listed => [.. (Configuration?.Find(ClusterId)?.PChannels ?? []).OfType<string>()];

    /// <summary>The generation is left out: a topic may have been deleted and created again on one cluster only.</summary>
    internal (string Topic, int Number)? PartitionOf(string channel) => Partitions.Contains(channel) ? ChannelPairing.Parse(channel) : null;
}

/// <summary>The two <c>pchannels</c> lists, or why there are none.</summary>
/// <param name="Source">The source's list.</param>
/// <param name="Target">The target's list.</param>
/// <param name="Problem">What is in the way and what to do; null where the lists are complete.</param>
public sealed record PairedChannels(IReadOnlyList<string> Source, IReadOnlyList<string> Target, string? Problem = null);

/// <summary>
/// Which channel replicates to which. A partition pairs only with the same partition of the same topic. Channels without a topic pair in
/// the order of their names. Pairs that are in force already are accepted as they are, since positions cannot change.
/// </summary>
public static class ChannelPairing
{
    /// <summary>Pairs all channels of two clusters.</summary>
    public static PairedChannels Pair(PairingSide source, PairingSide target)
    {
        ArgumentNullException.ThrowIfNull(source);
        ArgumentNullException.ThrowIfNull(target);
        var (listedHere, listedThere) = (source.Listed, target.Listed);
        List<(string From, string To)> pairs = [.. listedHere.Zip(listedThere)];
        var wrong = pairs.Find(p => source.PartitionOf(p.From) != target.PartitionOf(p.To)
            && !IsInForce(source.Configuration, source.ClusterId, target.ClusterId, p.From, p.To)
            && !IsInForce(target.Configuration, source.ClusterId, target.ClusterId, p.From, p.To));
        if (wrong.From is not null)
        {
            return new([], [], $"{wrong.From} of {source.ClusterId} and {wrong.To} of {target.ClusterId} have the same position in their "
                + "configurations, but are not the same partition of the same topic. Reset the configuration of a standalone cluster "
                + "by sending it one without clusters.");
        }

        var here = Unpaired(source, pairs.Select(p => p.From));
        var there = Unpaired(target, pairs.Select(p => p.To));
        var problem = MissingPartitions(here, there, target)
            ?? MissingPartitions(there, here, source)
            ?? MissingChannels(here, there, source, target);
        if (problem is not null)
        {
            return new([], [], problem);
        }

        // Only one side can have listed channels left. They come first, in their order.
        var positions = (listedHere.Count > listedThere.Count ? listedHere : listedThere).Index()
            .ToDictionary(c => c.Item, c => c.Index, StringComparer.Ordinal);
        pairs.AddRange(here.SelectMany(same => same.Zip(there[same.Key]))
            .OrderBy(p => positions.GetValueOrDefault(listedHere.Count > listedThere.Count ? p.First : p.Second, int.MaxValue))
            .ThenBy(p => p.First, StringComparer.Ordinal));
        return new([.. pairs.Select(p => p.From)], [.. pairs.Select(p => p.To)]);
    }

    /// <summary>
    /// Null unless <paramref name="incoming"/> newly pairs a partition of this cluster with another name. A cluster knows only of its own
    /// channels whether they are partitions, so it judges the others by name.
    /// </summary>
    /// <param name="incoming">A configuration that is otherwise valid.</param>
    /// <param name="meta">The stored one.</param>
    /// <param name="clusterId">This cluster.</param>
    /// <param name="isPartition">Whether a channel of this cluster belongs to a topic.</param>
    public static ApiError? Check(
        ReplicateConfiguration incoming, ReplicateConfigurationMeta meta, string clusterId, Func<string, bool> isPartition)
    {
        ArgumentNullException.ThrowIfNull(incoming);
        ArgumentNullException.ThrowIfNull(meta);
        ArgumentNullException.ThrowIfNull(isPartition);
        var own = incoming.Find(clusterId)?.PChannels ?? [];
        var listed = meta.Configuration?.Find(clusterId)?.PChannels?.Count ?? 0;
        foreach (var other in incoming.Clusters ?? [])
        {
            // A promotion drops the old primary from the configuration. Its pairs must stay valid for the failback.
            var wasPaired = meta.Configuration?.Find(other!.ClusterId) is not null || meta.Left?.ClusterId == other!.ClusterId;
            foreach (var (here, there) in own.Zip(other!.PChannels!).Skip(wasPaired ? listed : 0))
            {
                if (isPartition(here!) && Parse(here!) is { } partition && Parse(there!) != partition)
                {
                    return ApiError.InvalidArgument(
                        $"pchannel {here} is partition {partition.Number} of topic {partition.Topic}, but cluster {other.ClusterId} lists "
                        + $"{there} at its position: a partition pairs only with the same partition of the same topic");
                }
            }
        }

        return null;
    }

    internal static (string Topic, int Number)? Parse(string channel) =>
        PartitionChannels.OwnerOf(channel) is { } owner ? (owner.Topic, owner.Partition) : null;

    private static bool IsInForce(ReplicateConfiguration? configuration, string source, string target, string from, string to) =>
        ChannelMapping.Target(configuration, source, target, from) == to;

    /// <summary>By partition; the channels without a topic are under null.</summary>
    private static ILookup<(string Topic, int Number)?, string> Unpaired(PairingSide side, IEnumerable<string> paired) =>
        side.Channels.Except(paired, StringComparer.Ordinal).Order(StringComparer.Ordinal).ToLookup(side.PartitionOf);

    private static string? MissingPartitions(
        ILookup<(string Topic, int Number)?, string> has, ILookup<(string Topic, int Number)?, string> lacks, PairingSide lacking)
    {
        var missing = has.Where(same => same.Key is not null && same.Count() > lacks[same.Key].Count()).ToList();
        if (missing.Count == 0)
        {
            return null;
        }

        List<string> topics = [.. missing.GroupBy(same => same.Key!.Value.Topic, same => same.Key!.Value.Number + 1, StringComparer.Ordinal)
            .Select(topic => $"{topic.Key} ({topic.Max()} partition{(topic.Max() == 1 ? "" : "s")})")];
        var namesake = missing.SelectMany(same => same).Intersect(lacking.Channels, StringComparer.Ordinal)
            .FirstOrDefault(c => !lacking.Partitions.Contains(c));
        return $"{lacking.ClusterId} lacks partitions of these topics: {InWords.Few(topics)}. Create or grow the topics there, "
            + "with a Kafka admin client or POST /metadata/commands."
            + (namesake is null ? "" : $" Its channel {namesake} has no topic and cannot stand in for the partition.");
    }

    private static string? MissingChannels(
        ILookup<(string Topic, int Number)?, string> here,
        ILookup<(string Topic, int Number)?, string> there,
        PairingSide source,
        PairingSide target)
    {
        var more = here[null].Count() - there[null].Count();
        var (longer, shorter) = more > 0 ? (source, target) : (target, source);
        return more == 0
            ? null
            : $"{longer.ClusterId} has more channels without a topic than {shorter.ClusterId}. Add {Math.Abs(more)} on {shorter.ClusterId} "
                + "with `baton create`, under names that do not look like a partition (TOPIC-NUMBER).";
    }
}
