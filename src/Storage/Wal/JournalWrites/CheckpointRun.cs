using Baton.Storage.Wal.JournalFormats;

namespace Baton.Storage.Wal.JournalWrites;

/// <summary>The states and outlines of one block that no newer state has replaced. Not thread-safe.</summary>
internal sealed class CheckpointRun
{
    private readonly LinkedList<Item> _items = [];

    /// <summary>Null until the block is durable.</summary>
    public JournalRange? Range { get; set; }

    public long Bytes { get; private set; }

    public IEnumerable<JournalEntry> Entries => _items.Select(item => item.Entry);

    public Item Add(JournalEntry entry) => new Item(entry).MoveTo(this);

    public void TakeAllOf(CheckpointRun other)
    {
        while (other._items.First is { } first)
        {
            first.Value.MoveTo(this);
        }
    }

    /// <summary>An entry, in whichever run holds it now.</summary>
    internal sealed class Item(JournalEntry entry)
    {
        private (CheckpointRun Run, LinkedListNode<Item> Node)? _place;

        public JournalEntry Entry => entry;

        public int Bytes => JournalFormat.PlainSizeOf(entry);

        public Item MoveTo(CheckpointRun run)
        {
            Remove();
            _place = (run, run._items.AddLast(this));
            run.Bytes += Bytes;
            return this;
        }

        public void Remove()
        {
            if (_place is var (run, node))
            {
                run._items.Remove(node);
                (run.Bytes, _place) = (run.Bytes - Bytes, null);
            }
        }
    }
}
