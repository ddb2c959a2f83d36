using Baton.Node.Log.Channels;
using Baton.Simulation.Tests.Clusters;
using Baton.Simulation.Tests.Runtime;

namespace Baton.Simulation.Tests.DataPath;

/// <summary>A partition that the product leads.</summary>
internal sealed record RealLeader(SimNode Node, Ledger Ledger, LedChannel Led) : ILeader
{
    public long Term => Led.Term;

    /// <summary>While the channel is locked, it may be about to append.</summary>
    public long LastLsn =>
        Led.Partition!.PositionAsync(0) is { IsCompletedSuccessfully: true, Result.End.Lsn: var lsn } ? lsn : long.MaxValue;

    public long DurableLsn => Led.Log.LastDurableLsn;

    public SecondaryAck Ack => Led.Mirror.Secondaries.Of(Node.Region.Peer.Id) is { } ack
        ? new(ack.Lsn, ack.Version, ack.HeardAt / Actor.MsPerTick, HasTail: ack.Problem is not null)
        : SecondaryAck.None;

    public override string ToString() => $"{Node.Id}/{Led.Name}:{Term}@{DurableLsn}";
}
