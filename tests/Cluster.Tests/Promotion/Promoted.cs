using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Log.Broadcasts;
using Baton.Cluster.Tests.Pairs.Configuration;
using Baton.Core.Http.Messages;
using Baton.Functions.Cluster.Operations;
using Baton.Functions.Pairs;
using Baton.Functions.Promotion;

namespace Baton.Cluster.Tests.Promotion;

/// <summary>What every forced promotion leaves.</summary>
internal static class Promoted
{
    public static IReadOnlyList<string> Steps { get; } = ["FenceIn", "Append", "Persist", "Supplement", "Report"];

    /// <summary>Waits for its end. It must have raised the version by one, and be on each of <paramref name="vchannels"/> once.</summary>
    public static async Task AssertAsync(Region region, string id, string vchannels = "ch1_vcontrol ch2")
    {
        await region.UntilSucceededAsync(id);
        var meta = (await region.StoredAsync()).Meta;
        Assert.Equal((true, $"promote-{meta.Version - 1}"), (meta.ForceUpdated, id[..id.LastIndexOf('-')]));
        Assert.Equal(Steps, (await region.EndOfAsync(id)).Steps.Select(step => step.Name));
        await AssertAppendedOnceAsync(region, id, vchannels);
    }

    /// <summary>The part of that which later updates leave as it is.</summary>
    public static async Task AssertAppendedOnceAsync(Region region, string id, string vchannels = "ch1_vcontrol ch2")
    {
        var own = (await LockAndDecide.ReadAsync(region.ControlPlane.Service<OperationStore>(), id, default)).BroadcastId;
        var records = (await region.BroadcastRecordsAsync()).FindAll(record => record.BroadcastId == own);
        Assert.Equal(vchannels, records.VChannelsOf(own));
        Every.Item(records, record => Assert.True(record.Change().Forced));
        Assert.Empty(await region.IncompleteBroadcastsAsync());
        Assert.Empty(await region.LocksAsync());
    }

    public static async Task<PromotionReport> ReportAsync(Region region, string id) =>
        (await region.ControlPlane.Service<OperationStore>().ReadResultAsync<UpdateResult>(id, default))!.Promotion!;
}
