using Baton.Node.Compaction;
using Baton.Node.Kafka;
using Baton.Node.Mirror;
using Baton.Node.Retention;

namespace Baton.Node.Channels;

/// <content>What retention and compaction read of a channel in its turn.</content>
internal sealed partial class LedChannel
{
    /// <summary>Its records by time.</summary>
    public ChannelTimeIndex Index { get; }

    /// <summary>Its retention and compaction, where it is a partition.</summary>
    public PartitionCleanup Cleanup { get; }

    /// <summary>Its bytes in the storage account. A journalled log knows the size of its last segment only after a flush.</summary>
    public long SizeBytes => Math.Max(_writer.SizeBytes, _writer.Manifest.IsJournalled ? Index.Read(i => i.Bytes) : 0);

    /// <summary>Its replicas delete their records below this LSN too. Those of a channel without a topic keep them.</summary>
    public long ErasedBelowLsn => _writer.Manifest is { FirstLsn: > 1 and var lsn } && !_around.Policies.IsPlain(Name) ? lsn : 1;

    /// <summary>When it was first opened after a version that did not apply topic configs had written it.</summary>
    public DateTimeOffset? UpgradedAt => _writer.Manifest.UpgradedAt;

    /// <summary>The last tombstone that its log lacks.</summary>
    public long RemovedTombstoneLsn => _writer.Manifest.RemovedTombstoneLsn;

    /// <summary>The records that a copy gets next come from a log without the tombstones through <paramref name="lsn"/>.</summary>
    public Task NoteRemovedTombstoneAsync(long lsn) =>
        lsn > RemovedTombstoneLsn ? SettledAsync(_writer.NoteRemovedTombstoneAsync(lsn, CancellationToken.None)) : Task.CompletedTask;

    /// <summary>Null where nothing may be deleted now.</summary>
    public Task<CleanupBounds?> CleanupBoundsAsync() => InTurnAsync(() =>
    {
        var primary = _around.Mirror.PlaceOf(Name).Kind == ChannelKind.Mirrored ? _around.Mirror.Mirror?.Source : null;
        return NeededFromLsn(_acks.Owed()) is { } needed
            ? new CleanupBounds(
                Math.Min(needed, Math.Min(ConfirmedLsn, LastDurableLsn) + 1),
                Expires: primary is null,
                Compacts: primary is null || Copy.LinkTo(primary).Problem is null)
            : null;
    });

    /// <summary>What a pass of compaction that begins now must keep.</summary>
    public async Task<KeptRecords> KeptRecordsAsync(CancellationToken ct)
    {
        var ends = await Kafka.EndsAsync(ct);
        var (kept, durable) = await InTurnAsync(
            () => (new KeptRecords((ends.EndLsn - 1, ends.StableLsn - 1), _machine.ProducerLsns(), Voids), _tail));

        // A producer's earlier batch may go only when its last is durable.
        await SettledAsync(durable);
        return kept;
    }
}
