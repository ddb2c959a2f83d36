using Baton.Core.Mirror;
using Baton.Core.Replication;

namespace Baton.Simulation.Tests.Witness;

/// <summary>One cluster's time as the primary. <paramref name="Since"/> is its <see cref="RoleBasis.PrimarySince"/>.</summary>
internal sealed record Epoch(long Number, string Primary, long Since);

/// <summary>A configuration in the log of the channel without a topic. A later one has a higher id.</summary>
internal sealed record ConfigurationChange(long Id, ReplicateConfiguration Configuration);

/// <summary>A record, and the log that ends with it. Copies of a log share their records, and a divergent tail is a branch.</summary>
internal sealed class LogRecord(LogRecord? previous, long writtenAt, Epoch epoch)
{
    public LogRecord? Previous => previous;

    public long Lsn { get; } = (previous?.Lsn ?? 0) + 1;

    public long WrittenAt => writtenAt;

    public Epoch Epoch => epoch;

    /// <summary>The latest one in the metadata log.</summary>
    public SyncState Sync { get; init; } = previous?.Sync ?? SyncState.Off;

    /// <summary>The latest one in the log of the channel without a topic.</summary>
    public ConfigurationChange? Change { get; init; } = previous?.Change;

    public bool Contains(LogRecord other)
    {
        var record = this;
        while (record.Lsn > other.Lsn)
        {
            record = record.Previous!;
        }

        return record == other;
    }

    public override string ToString() => $"{epoch.Primary}{epoch.Number}@{Lsn}";
}
