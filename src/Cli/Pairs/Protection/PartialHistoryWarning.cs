using Baton.Cli.Runtime.Text;

namespace Baton.Cli.Pairs.Protection;

/// <summary>What commands say of a secondary that was attached with <c>--since</c>.</summary>
internal static class PartialHistoryWarning
{
    public static string Of(string secondary, int partitions) =>
        $"{secondary} lacks the older records of {Lines.Count(partitions, "partition")} (attach --since). "
        + "As the primary it would not serve them.";
}
