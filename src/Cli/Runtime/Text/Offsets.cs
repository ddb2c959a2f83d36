namespace Baton.Cli.Runtime.Text;

/// <summary>Positions in a partition as Kafka clients count them.</summary>
internal static class Offsets
{
    /// <summary>LSNs begin at 1, offsets at 0.</summary>
    public static long Of(long lsn) => lsn - 1;
}
