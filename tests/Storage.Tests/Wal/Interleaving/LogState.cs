using System.Text;
using Baton.Core.Cluster;
using Baton.Core.Log.Wal;
using Baton.Storage.Wal;

namespace Baton.Storage.Tests.Wal.Interleaving;

/// <summary>The simplest state that a log can stand for: all its texts in order. So a recovery shows the whole log, whatever is deleted of it.</summary>
internal sealed class LogState
{
    private readonly List<string> _texts = [];

    /// <summary>The text of LSN 1, 2, 3 and so on.</summary>
    public IReadOnlyList<string> Texts => _texts;

    /// <summary>The snapshot that the state was begun with; 0 when none.</summary>
    public long RestoredLsn { get; private set; }

    /// <summary>The state as a snapshot's content.</summary>
    public byte[] Content => Encoding.UTF8.GetBytes(string.Join('\n', _texts));

    /// <summary>This state needs whole batches as outlines, so it leaves large ones out.</summary>
    public WalReplay Replay => new(OnRecord, OnSnapshot)
    {
        Target = this,
        Outline = batch => batch.Length <= 64 * 1024 ? batch.ToArray() : [],
        OnOutline = (_, batch) => OnOutline(batch),
    };

    /// <summary>With the profile that a node gives the channel.</summary>
    public WalReplay ReplayOf(string channel) => MetadataChannel.Is(channel)
        ? Replay with { Profile = new() { HasTail = true, HasPriority = true, KeepsSnapshots = true } }
        : Replay;

    public static IReadOnlyList<string> Decode(WalSnapshot snapshot) => snapshot.Content.IsEmpty ? [] : Encoding.UTF8.GetString(snapshot.Content.Span).Split('\n');

    public void Add(string text) => _texts.Add(text);

    /// <summary>Continues from a replica, unless that is older than the snapshot.</summary>
    public long? Resume(IReadOnlyList<string>? replica, WalManifest manifest)
    {
        if (replica is null || replica.Count < Math.Max(1, manifest.SnapshotLsn))
        {
            return null;
        }

        _texts.AddRange(replica);
        return replica.Count + 1;
    }

    private ValueTask OnRecord(WalEntry entry)
    {
        _texts.Add(entry.Record.Text());
        Assert.Equal(_texts.Count, entry.Lsn);
        return ValueTask.CompletedTask;
    }

    private void OnOutline(ReadOnlyMemory<byte> batch)
    {
        foreach (var (lsn, record) in WalBatchCodec.RecordsFrom(batch, RestoredLsn + 1))
        {
            _texts.Add(record.Text());
            Assert.Equal(_texts.Count, lsn);
        }
    }

    private ValueTask<bool> OnSnapshot(WalSnapshot snapshot)
    {
        _texts.Clear();
        _texts.AddRange(Decode(snapshot));
        RestoredLsn = snapshot.Lsn;
        Assert.Equal(snapshot.Lsn, _texts.Count);
        return ValueTask.FromResult(true);
    }
}
