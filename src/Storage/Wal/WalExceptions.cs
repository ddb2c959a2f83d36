using System.Globalization;
using Baton.Core.Monitoring.Status;
using Baton.Core.Runtime.Text;

namespace Baton.Storage.Wal;

/// <summary>A channel was to be opened at a term that is not above the present one: somebody else leads, or led, at that term.</summary>
public sealed class WalTermRefusedException : Exception
{
    internal WalTermRefusedException(string channel, long wantedTerm, long currentTerm)
        : base(
            string.Create(
                CultureInfo.InvariantCulture,
                $"Channel '{channel}' is at term {currentTerm}: term {wantedTerm} cannot open it, a higher term is required.")) =>
        CurrentTerm = currentTerm;

    /// <summary>The term in the manifest.</summary>
    public long CurrentTerm { get; }
}

/// <summary>Another opener has taken the channel. What fails with this is not in the log and never will be.</summary>
public sealed class WalFencedException : Exception
{
    internal WalFencedException(string channel, long term, string how)
        : base(string.Create(CultureInfo.InvariantCulture, $"The writer of channel '{channel}' at term {term} is fenced: {how}."))
    {
    }

    /// <summary>The segment is gone. Only the manifest or the directory can tell whether a successor deleted it.</summary>
    internal bool IsBlobMissing { get; init; }
}

/// <summary>The storage could not be reached, or refused, for longer than the bounds allow. What fails with this may or may not be in the log: open again and read.</summary>
public sealed class WalFaultedException : Exception
{
    internal WalFaultedException(string message, Exception? innerException = null)
        : base(message, innerException)
    {
    }

    internal WalFaultedException(ServiceProblem problem, Exception? innerException = null)
        : base($"{problem.Cause} {problem.Fix}", innerException) => HasFix = true;

    /// <summary>The message says what to do.</summary>
    public bool HasFix { get; }

    /// <summary>The claim of a manifest, or the listing of a segment, got no response. Either may be repeated at the same term.</summary>
    internal bool IsRepeatable { get; set; }
}

/// <summary>Too many bytes wait for the storage: try again a little later.</summary>
public sealed class WalOverloadedException : Exception
{
    internal WalOverloadedException(string channel, long queuedBytes)
        : base(string.Create(CultureInfo.InvariantCulture, $"Channel '{channel}' has {queuedBytes} bytes waiting for the storage."))
    {
    }
}

/// <summary>The log cannot be read on: bytes are damaged or missing. Never skipped.</summary>
public sealed class WalDamagedException : Exception
{
    internal WalDamagedException(string channel, string segment, long offset, long firstMissingLsn, long? lastMissingLsn, string problem, Exception? innerException = null)
        : base(Describe(channel, segment, offset, problem, new(firstMissingLsn, InOffsets: false), lastMissingLsn), innerException)
    {
        Channel = channel;
        Segment = segment;
        Offset = offset;
        FirstMissingLsn = firstMissingLsn;
        LastMissingLsn = lastMissingLsn;
        Problem = problem;
    }

    /// <summary>A table row is missing, or cannot be decoded. <see cref="Segment"/> has its keys.</summary>
    internal WalDamagedException(string partition, string row, string problem, Exception? innerException = null)
        : base($"Row '{partition}/{row}' of table WalManifests is damaged: {problem}.", innerException)
    {
        Channel = partition;
        Segment = $"{partition}/{row}";
        FirstMissingLsn = 1;
        Problem = problem;
        IsOfRow = true;
    }

    /// <summary>The damage is in a table row, and not in a blob.</summary>
    public bool IsOfRow { get; }

    /// <summary>Of a row that cannot be decoded, so that a repair replaces only that.</summary>
    internal Azure.ETag? RowVersion { get; init; }

    /// <summary>The channel.</summary>
    public string Channel { get; }

    /// <summary>Name of the blob.</summary>
    public string Segment { get; }

    /// <summary>Where in the blob the damaged batch begins, in bytes.</summary>
    public long Offset { get; }

    /// <summary>The first LSN that cannot be read.</summary>
    public long FirstMissingLsn { get; }

    /// <summary>The last LSN of the segment, where it is known.</summary>
    public long? LastMissingLsn { get; }

    /// <summary>What is wrong there.</summary>
    public string Problem { get; }

    /// <summary>The damage that a read meets; null if it meets none.</summary>
    internal static async Task<WalDamagedException?> OfAsync(Task reading)
    {
        try
        {
            await reading.ConfigureAwait(false);
            return null;
        }
        catch (WalDamagedException damage)
        {
            return damage;
        }
    }

    /// <summary>The message, with the missing range in Kafka's offsets or else in LSNs.</summary>
    public string Describe(bool inOffsets) =>
        IsOfRow ? Message : Describe(Channel, Segment, Offset, Problem, new ShownPosition(FirstMissingLsn, inOffsets), LastMissingLsn);

    private static string Describe(string channel, string segment, long offset, string problem, ShownPosition first, long? lastLsn)
    {
        var last = lastLsn is { } lsn ? $"{(first with { Lsn = lsn }).Number}" : "the end of the segment";
        return $"Channel '{channel}', segment '{segment}', byte {offset}: {problem}. Missing from {first} to {last}.";
    }
}

/// <summary>Asked for records below the retained history: they are gone for good. Go on from a snapshot, or from <see cref="FirstLsn"/>.</summary>
public sealed class WalTrimmedException : Exception
{
    /// <summary>The log is retained from <paramref name="firstLsn"/>, which is above <paramref name="wantedLsn"/>.</summary>
    public WalTrimmedException(string channel, long wantedLsn, long firstLsn)
        : base(string.Create(CultureInfo.InvariantCulture, $"Channel '{channel}' is retained from LSN {firstLsn}: LSN {wantedLsn} is gone."))
    {
        Channel = channel;
        FirstLsn = firstLsn;
    }

    /// <summary>The channel.</summary>
    public string Channel { get; }

    /// <summary>The first LSN that is retained.</summary>
    public long FirstLsn { get; }
}
