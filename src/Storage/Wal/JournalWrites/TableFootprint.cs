using Baton.Storage.Wal.JournalFormats;

namespace Baton.Storage.Wal.JournalWrites;

/// <summary>The size of a journal's table segments that are still needed, for <see cref="WalOptions.MaxTableBytes"/>.</summary>
internal sealed class TableFootprint(long journal, long maxBytes)
{
    private readonly SortedList<long, long> _bytesBySegment = [];

    public void Note(long segment, long lengthBytes) => _bytesBySegment[segment] = lengthBytes;

    public bool IsAboveLimit(JournalDirectory directory)
    {
        while (_bytesBySegment.Keys is [var oldest, ..] && directory.IsObsolete(journal, oldest))
        {
            _bytesBySegment.RemoveAt(0);
        }

        return _bytesBySegment.Values.Sum() > maxBytes;
    }
}
