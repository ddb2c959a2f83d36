using Baton.Core.Pairs.Configuration;

namespace Baton.Core.Tests.Pairs.Configuration;

/// <summary>Names before | are listed in the cluster's configuration, in that order.</summary>
public sealed class ChannelPairingTests
{
    [Theory]
    [InlineData("|a-0 a-1", "|b-1 b-0", "a-0>b-0 a-1>b-1")]
    [InlineData("z a|", "|b y", "z>y a>b")]
    [InlineData("|a z", "y b|", "z>y a>b")]
    [InlineData("z|c a", "b|y x", "z>b a>x c>y")]
    [InlineData("z m|a", "y|c b", "z>y m>c a>b")]
    public void Channels_pair_by_name_and_listed_ones_keep_their_positions(string source, string target, string expected)
    {
        var pairs = ChannelPairing.Pair(Side(source), Side(target));

        Assert.Equal(expected, string.Join(' ', pairs.Select(pair => $"{pair.From}>{pair.To}")));
    }

    private static PairingSide Side(string text) => new(
        text.Split('|')[0].Split(' ', StringSplitOptions.RemoveEmptyEntries),
        text.Split([' ', '|'], StringSplitOptions.RemoveEmptyEntries));
}
