namespace Baton.Storage.Wal.JournalFormats;

/// <summary>Locates a journal's latest incremental checkpoint. An older row is as true, so it is written unconditionally.</summary>
/// <param name="OpenId">The journal's <see cref="JournalInfo.OpenId"/>.</param>
/// <param name="Revision">It may lack tenures that this revision of the directory had dropped.</param>
/// <param name="Place">A successor reads the blocks from here.</param>
/// <param name="Ranges">The states and outlines that stand for all blocks before that, oldest first.</param>
internal sealed record CheckpointRow(string OpenId, long Revision, JournalPlace Place, IReadOnlyList<JournalRange> Ranges);

/// <summary>The entries of one block that follow its batches. They have their own CRC, so that the batches need not be read.</summary>
internal sealed record JournalRange(long Segment, long Offset, int LengthBytes, uint Crc);

/// <summary>What a <see cref="JournalRange"/> holds, by channel.</summary>
internal sealed class RangeEntries(IEnumerable<JournalEntry> entries)
{
    private readonly ILookup<string, JournalEntry> _byChannel = entries.ToLookup(e => e.Channel, StringComparer.Ordinal);

    public IEnumerable<JournalEntry> Of(string channel) => _byChannel[channel];
}

/// <summary>One table row for each journal, which no other node contends for. What may be thrown: see <c>IWalStorage</c>.</summary>
internal interface ICheckpointRows
{
    /// <summary>Null if there is none, or it cannot be decoded.</summary>
    public Task<CheckpointRow?> ReadAsync(long journal, CancellationToken cancellationToken);

    /// <summary>Replaces the row. Null deletes it.</summary>
    public Task WriteAsync(long journal, CheckpointRow? row, CancellationToken cancellationToken);
}
