using Baton.Core.Http.Messages;
using Baton.Core.Log.Broadcasts;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Promotion;
using Baton.Functions.Log.Broadcasts;
using Baton.Functions.Promotion;
using Baton.Functions.Tests.Harness;
using Configuration = Baton.Core.Pairs.Configuration.ReplicateConfiguration;

namespace Baton.Functions.Tests.Pairs;

/// <summary>
/// Changes of the configuration that find their acks in the rows, as an attempt after a crash does, and so call no node. They are for
/// tests of what the control plane stores before and after. Cluster.Tests has the appends.
/// </summary>
internal static class AckedUpdates
{
    public static Task<Answer> UpdateAckedAsync(this ControlPlane plane, Configuration configuration) =>
        plane.UpdateAckedAsync(new UpdateReplicateConfigurationRequest(configuration));

    public static async Task<Answer> UpdateAckedAsync(this ControlPlane plane, UpdateReplicateConfigurationRequest request)
    {
        plane.Engine.BeforeActivity = activity => activity == nameof(DeliverBroadcast) ? StoreAcksAsync(plane) : Task.CompletedTask;
        var response = await plane.CallAsync<ReplicateConfigurationUpdate>(
            (f, r) => f.RunAsync(r, plane.Engine, default), request with { WaitMs = 60_000 });
        plane.Engine.BeforeActivity = null;
        return response;
    }

    /// <summary>A forced promotion to <see cref="Clusters.BAlone"/>.</summary>
    public static async Task<Answer> PromoteAckedAsync(this ControlPlane plane)
    {
        await plane.StorePromotionAcksAsync();
        return await plane.UpdateAsync(Clusters.BAlone, force: true);
    }

    /// <summary>Stores the acks of the next promotion, with what each channel had last replicated. Returns its operation's id.</summary>
    public static async Task<string> StorePromotionAcksAsync(
        this ControlPlane plane, ReplicateCheckpoint? ch1 = null, ReplicateCheckpoint? ch2 = null)
    {
        var meta = await plane.MetaAsync();
        var id = PromotionOperationId.For(Clusters.BAlone, meta);
        var appended = new AppendedChannels([new("ch1_vcontrol", Ack(meta, 0), 0, ch1), new("ch2", Ack(meta, 1), 0, ch2)]);
        await plane.Operations.KeepNoteAsync(id, AppendForcedConfig.NoteName, appended, default);
        return id;
    }

    private static async Task StoreAcksAsync(ControlPlane plane)
    {
        var meta = await plane.MetaAsync();
        var newest = (await plane.Broadcasts.ListAsync(BroadcastState.Pending, 100, default))[^1];
        foreach (var (position, vchannel) in newest.Message.VChannels.Index())
        {
            await plane.Broadcasts.AckAsync(newest.BroadcastId, vchannel, Ack(meta, position), newest.Message, source: null, default);
        }
    }

    // No two are equal, and those of a later change are higher.
    private static BroadcastAck Ack(ReplicateConfigurationMeta meta, int position)
    {
        var lsn = (100 * (meta.Version + 1)) + position;
        return new BroadcastAck(lsn, lsn, lsn);
    }
}
