namespace Baton.Core.Pairs.Configuration;

/// <summary>One cluster's channels without a topic.</summary>
/// <param name="Listed">Those that its configuration lists, in that order. They keep their positions.</param>
/// <param name="Channels">All of them, listed or not.</param>
public sealed record PairingSide(IReadOnlyList<string> Listed, IReadOnlyList<string> Channels);

/// <summary>Which channel replicates to which. Those that are not paired yet pair in the order of their names.</summary>
public static class ChannelPairing
{
    /// <summary>The pairs in the order of the <c>pchannels</c> lists. Both clusters must have the same number of channels.</summary>
    public static IReadOnlyList<(string From, string To)> Pair(PairingSide source, PairingSide target)
    {
        ArgumentNullException.ThrowIfNull(source);
        ArgumentNullException.ThrowIfNull(target);
        List<(string From, string To)> pairs = [.. source.Listed.Zip(target.Listed)];
        var added = Unpaired(source, pairs.Count).Zip(Unpaired(target, pairs.Count));

        // Only one side can have listed channels left. They come first, in their order.
        return source.Listed.Count > target.Listed.Count
            ? [.. pairs, .. added.OrderBy(pair => PositionOf(pair.First, source))]
            : [.. pairs, .. added.OrderBy(pair => PositionOf(pair.Second, target))];
    }

    private static IEnumerable<string> Unpaired(PairingSide side, int paired) =>
        side.Channels.Except(side.Listed.Take(paired), StringComparer.Ordinal).Order(StringComparer.Ordinal);

    private static int PositionOf(string channel, PairingSide side) => side.Listed.TakeWhile(listed => listed != channel).Count();
}
