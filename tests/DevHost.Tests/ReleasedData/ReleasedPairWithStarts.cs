using Baton.DevHost.Clusters;
using Baton.DevHost.Mirror;
using Baton.ReleasedData;

namespace Baton.DevHost.Tests.ReleasedData;

/// <summary>Today's programs on the data of 21ec0913: the promoted cluster a, and its secondary b.</summary>
public sealed class ReleasedPairWithStarts() : ReleasedPair("21ec0913", PairWithStarts.FirstPort + 4)
{
    protected override async Task<LocalCluster[]> StartAsync(LocalMachine machine)
    {
        var clusters = await PairWithStarts.StartPairAsync(machine);
        await Mirroring.ConnectedAsync(clusters[0], default);
        return clusters;
    }
}
