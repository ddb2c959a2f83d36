using Baton.Cluster.Tests.Harness.Clusters;

namespace Baton.Cluster.Tests.Pairs.Procedures;

/// <summary>What interrupts a procedure of a pair.</summary>
internal enum PairFault
{
    /// <summary>The regions do not reach each other for a while. Clients reach both.</summary>
    Cut,

    /// <summary>Every process of region a is killed, and returns.</summary>
    LoseA,
    LoseB,

    /// <summary>A cut, during which the test loses region a for good, and promotes b.</summary>
    CutAndFailOver,
}

internal static class PairFaults
{
    public static void Inject(this TestCluster cluster, PairFault fault)
    {
        if (fault is PairFault.Cut or PairFault.CutAndFailOver)
        {
            cluster.Network.Cut((from, to) => (from.Region, to.Region) is ("a", "b") or ("b", "a"), StepPoint.Outage);
        }
        else
        {
            (fault == PairFault.LoseA ? cluster.A : cluster.B).Lose(StepPoint.Outage, isSilent: false);
        }
    }
}
