using System.Buffers;

namespace Baton.Storage.Wal.JournalFormats;

/// <summary>What a checkpoint keeps of a batch: docs/design/formats.md, "Incremental checkpoint".</summary>
/// <param name="FirstLsn">The batch's first LSN.</param>
/// <param name="LastLsn">Its last.</param>
/// <param name="Window">From where a reader finds it.</param>
/// <param name="Content">See <see cref="WalReplay.Outline"/>. Empty if it was left out.</param>
internal sealed record BatchOutline(long FirstLsn, long LastLsn, JournalWindow Window, ReadOnlyMemory<byte> Content)
{
    /// <summary>The consecutive batches of an entry of kind <see cref="JournalEntryKind.Outlines"/>.</summary>
    public static IEnumerable<BatchOutline> Decode(long journal, JournalEntry entry)
    {
        var (at, lsn) = (0, entry.FirstLsn);
        while (at < entry.Body.Length)
        {
            var (count, window) = (Next(), new JournalWindow(journal, new JournalPlace(Next(), Next(), Next()), Next()));
            var length = (int)Next();
            yield return new BatchOutline(lsn, lsn + count - 1, window, entry.Body.Slice(at, length));
            (at, lsn) = (at + length, lsn + count);
        }

        long Next() => entry.Body.Span[at++] is var low && low < 0x80 ? low : (low & 0x7FL) | (Next() << 7);
    }

    public void WriteTo(ArrayBufferWriter<byte> body)
    {
        var (segment, block, offset) = Window.Start;
        ReadOnlySpan<long> header = [LastLsn - FirstLsn + 1, segment, block, offset, Window.EndOffset, Content.Length];
        foreach (var number in header)
        {
            var rest = number;
            for (; rest >= 0x80; rest >>= 7)
            {
                body.Write([(byte)((rest & 0x7F) | 0x80)]);
            }

            body.Write([(byte)rest]);
        }

        body.Write(Content.Span);
    }
}
