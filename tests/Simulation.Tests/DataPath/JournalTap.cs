using Baton.Core.Log.Channels;
using Baton.Core.Log.Wal;
using Baton.Node.Log.Channels.Opening;
using Baton.Simulation.Tests.Clusters;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.JournalFormats;

namespace Baton.Simulation.Tests.DataPath;

/// <summary>Gives the ledgers every journal block that storage accepts. So they do not depend on what a node believes.</summary>
internal sealed class JournalTap(World world, Region region, IWalStorage account) : InterceptedStorage(account)
{
    public override IAppendBlobs TableSegments => new JournalTap(world, region, SegmentRouter.ToTable(Inner));

    public override async Task<AppendOutcome> AppendAsync(
        string blob, long position, ReadOnlyMemory<byte> block, CancellationToken cancellationToken)
    {
        var isBlock = IsJournal(blob) && position > 0;
        if (isBlock && world.Fault is PlantedFault.LostBlockAcknowledged or PlantedFault.LostBlockReplicated && world.Scheduler.Chance(5))
        {
            return AppendOutcome.Appended;
        }

        var outcome = await base.AppendAsync(blob, position, block, cancellationToken);
        if (isBlock && outcome == AppendOutcome.Appended)
        {
            JournalFormat.ReadEntries(block[WalBatchCodec.HeaderSizeBytes..])!.ForEach(Note);
        }

        return outcome;
    }

    private void Note(JournalEntry entry)
    {
        if (entry.IsCheckpoint)
        {
            // The state that a successor makes of it is checked when the successor writes that.
            return;
        }

        var ledger = region.Channels[entry.Channel];
        if (entry.Kind == JournalEntryKind.Batch)
        {
            foreach (var (lsn, record) in WalBatchCodec.Decode(entry.Body).Entries)
            {
                ledger.Note(new Entry(lsn, entry.Term, record, ledger.State));
                world.Note("stored")?.Add($"{ledger} in term {entry.Term}: {record.Type} {world.Trace!.Shown(record.TxnId)}");
            }
        }
        else if (entry.LastLsn == ledger.LastLsn)
        {
            var snapshot = ChannelSnapshot.TryDecode(entry.Body.Span, out _)!;
            var machine = ChannelMachine.TryRestore(region.Id, entry.Channel, snapshot.Machine, out _, digests: snapshot.Digests);
            var isSame = machine?.Describe() == ledger.Machine.Describe();
            world.Check(Invariant.ReplayEqualsLive, isSame, () => $"term {entry.Term} has another state of {ledger}");
        }
    }
}
