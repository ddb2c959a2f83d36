using Baton.Cli.Runtime.Connections;
using Baton.Cli.Runtime.Text;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Metadata;

namespace Baton.Cli.Metadata.Partitions;

/// <summary>Finds the channel that a person means.</summary>
/// <remarks>
/// <code>
/// typed                                   it means
/// the name of a channel without a topic   that channel
/// T-p, and topic T has partition p        its channel, even if a restored topic has a channel called T-p
/// a stored name                           that channel. T-p-g1 is the channel T-p
/// T-p, and the metadata cannot be read    the only channel that was created for such a partition; refused if there are several
/// </code>
/// </remarks>
internal static class PartitionArgument
{
    /// <summary>For the help of an argument.</summary>
    public const string Help = "A partition, such as Orders-0, or a channel without a topic.";

    private const string FirstGeneration = "-g1";

    /// <summary>The one of <paramref name="channels"/> that <paramref name="typed"/> means.</summary>
    /// <exception cref="RefusedException">There is none, or it is not known which.</exception>
    public static string Resolve(this PartitionNames names, string typed, IReadOnlyCollection<string> channels) =>
        names.TryResolve(typed, channels) ?? throw Refused($"there is no partition or channel '{typed}'. {Advice(names, typed)}");

    /// <summary>The same, but null if there is none.</summary>
    public static string? TryResolve(this PartitionNames names, string typed, IReadOnlyCollection<string> channels)
    {
        if (names.IsWithoutTopic(typed))
        {
            return typed;
        }

        var possible = channels.Where(c => names.Find(c) is not { } known || known.ToString() == typed);
        var created = names.Failure is null ? [] : CreatedAs(typed, possible);
        if (created.Count > 1)
        {
            var choices = created.Select(c => PartitionChannels.TryParse(c, out _, out _) ? c + FirstGeneration : c);
            throw Refused($"several topics have had the name in {typed}, and only the metadata says which has it now. {names.Failure} "
                + $"Give a stored name: {string.Join(", ", choices)}. The last is the newest.");
        }

        if (names.FindChannel(typed) is { } current)
        {
            return channels.Contains(current, StringComparer.Ordinal)
                ? current
                : throw Refused($"partition {typed} is still being created. Try again.");
        }

        var stored = typed.EndsWith(FirstGeneration, StringComparison.Ordinal) ? typed[..^FirstGeneration.Length] : typed;
        return created.Concat([typed, PartitionChannels.Meant(stored)]).FirstOrDefault(c => channels.Contains(c, StringComparer.Ordinal));
    }

    /// <summary>The channel of <paramref name="topology"/> that <paramref name="typed"/> means.</summary>
    /// <exception cref="RefusedException">There is none, or it is not known which.</exception>
    public static ChannelView Resolve(this PartitionNames names, string typed, TopologyView topology)
    {
        var name = names.Resolve(typed, [.. topology.Channels.Select(c => c.Name)]);
        return topology.Channels.First(c => c.Name == name);
    }

    /// <summary>Reads the topology and the names, and finds the channel that <paramref name="typed"/> means.</summary>
    /// <exception cref="RefusedException">There is none, or it is not known which.</exception>
    public static async Task<(ChannelView Channel, PartitionNames Names)> ResolveAsync(
        ClusterApi cluster, string typed, CancellationToken ct)
    {
        var topology = await cluster.CallAsync(TopologyRoutes.ReadTopology, ct);
        var names = await PartitionNamesReader.ReadAsync(cluster, topology, ct);
        return (names.Resolve(typed, topology), names);
    }

    private static List<string> CreatedAs(string typed, IEnumerable<string> channels)
    {
        var dash = typed.LastIndexOf('-');
        if (dash < 0 || !KafkaNames.IsValid(typed[..dash]))
        {
            return [];
        }

        var (topic, partition) = (KafkaNames.TopicOf(typed[..dash]), typed[(dash + 1)..]);
        return
        [
            .. from channel in channels
               let owner = PartitionChannels.OwnerOf(channel)
               where owner?.Topic == topic && Lines.Number(owner.Value.Partition) == partition
               orderby owner!.Value.Generation
               select channel,
        ];
    }

    private static string Advice(PartitionNames names, string typed)
    {
        if (names.FindChannel($"{typed}-0") is not null)
        {
            return $"That is a topic: name one of its partitions, such as {typed}-0.";
        }

        return names.Failure is null
            ? "`baton status --all` lists them."
            : $"`baton status --all` lists them. A restored topic is only found by its stored name now. {names.Failure}";
    }

    private static RefusedException Refused(string detail) => new(Printable.Plain(detail));
}
