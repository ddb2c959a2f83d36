using System.Text.Json;
using Baton.Core.Log.Wal;
using Baton.Core.Runtime.Json;

namespace Baton.Storage.Wal.JournalFormats;

/// <summary>
/// A log's unflushed batches, which checkpoints carry in place of its state: see <see cref="LogProfile.HasTail"/>, and
/// docs/design/formats.md, "Metadata tail".
/// </summary>
/// <param name="FlushedLsn">The channel's own log reaches at least this far.</param>
/// <param name="Batches">All batches after that.</param>
/// <param name="SeekIndex">The places in the own log's open segment.</param>
internal sealed record UnflushedTail(long FlushedLsn, IReadOnlyList<WalRawBatch> Batches, WalSeekIndex? SeekIndex)
{
    private const uint Magic = 0x3154_4D42;

    public long LastLsn => Batches is [.., var last] ? last.LastLsn : FlushedLsn;

    /// <summary>The outline in such a log is the whole batch.</summary>
    public static byte[] OutlineOf(ReadOnlyMemory<byte> batch) => batch.ToArray();

    /// <summary>Null if the bytes are not a whole batch, as in an outline of a version that leaves the payloads out.</summary>
    public static WalRawBatch? TryReadBatch(long term, ReadOnlyMemory<byte> bytes)
    {
        try
        {
            var extent = WalBatchExtent.Of(bytes.Span);
            return new WalRawBatch(term, extent.FirstLsn, extent.LastLsn, bytes);
        }
        catch (WalFormatException)
        {
            return null;
        }
    }

    /// <summary>Null if the state is of another kind, or does not hold exactly the LSNs that it names.</summary>
    public static UnflushedTail? TryDecode(JournalEntry state)
    {
        using var reader = new BinaryReader(new MemoryStream(state.Body.ToArray()));
        try
        {
            if (reader.ReadUInt32() != Magic)
            {
                return null;
            }

            var index = JsonSerializer.Deserialize<WalSeekIndex>(reader.ReadString(), BatonJson.Options);
            var (batches, nextLsn) = (new List<WalRawBatch>(), state.FirstLsn);
            while (reader.BaseStream.Position < reader.BaseStream.Length)
            {
                if (TryReadBatch(reader.ReadInt64(), reader.ReadBytes(reader.ReadInt32())) is not { } batch || batch.FirstLsn != nextLsn)
                {
                    return null;
                }

                batches.Add(batch);
                nextLsn = batch.LastLsn + 1;
            }

            return nextLsn == state.LastLsn + 1 ? new UnflushedTail(state.FirstLsn - 1, batches, index) : null;
        }
        catch (Exception e) when (e is EndOfStreamException or JsonException)
        {
            return null;
        }
    }

    public JournalEntry ToState(string channel, long term)
    {
        var body = new MemoryStream();
        using var writer = new BinaryWriter(body);
        writer.Write(Magic);
        writer.Write(JsonSerializer.Serialize(SeekIndex, BatonJson.Options));
        foreach (var batch in Batches)
        {
            writer.Write(batch.Term);
            writer.Write(batch.Bytes.Length);
            writer.Write(batch.Bytes.Span);
        }

        return new JournalEntry(JournalEntryKind.State, channel, term, FlushedLsn + 1, LastLsn, body.ToArray());
    }
}
