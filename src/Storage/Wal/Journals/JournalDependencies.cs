using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.JournalReads;
using Baton.Storage.Wal.Reads;
using Baton.Storage.Wal.Unflushed;
using Baton.Storage.Wal.Writers;

namespace Baton.Storage.Wal.Journals;

/// <summary>What the journals of a node are built from.</summary>
internal sealed record JournalDependencies(
    WalDependencies Wal,
    DirectoryClient Directory,
    JournalReader Journals,
    WalLogReader Logs,
    SegmentLogs Segments,
    WriteBudget Budget,
    ClientWaits Waits,
    SpillFiles? Spill);
