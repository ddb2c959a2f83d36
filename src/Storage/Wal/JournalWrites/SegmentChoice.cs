using Baton.Core.Monitoring.Status;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.JournalFormats;
using Microsoft.Extensions.Logging;

namespace Baton.Storage.Wal.JournalWrites;

/// <summary>
/// Chooses between the table and a blob for a journal with <see cref="WalOptions.LowLatency"/>. It leaves the table at once, and returns
/// after a minute without a reason to leave: sooner after a large batch, and later if the table keeps being slow. Only the append loop
/// calls it.
/// <para>The table's default interval of 5 ms is less than a call takes, and at worst costs as much as 1.2 blob writes a second.</para>
/// <para>A move lists a segment in the directory, which is a row too. So an outage of all tables stops a journal that is in one.</para>
/// </summary>
internal sealed class SegmentChoice(long journal, WalDependencies wal, WriteBudget budget)
{
    /// <summary>What a block in the table may hold beside its headers.</summary>
    public const int MaxTableBodyBytes = AzureTableSegments.MaxBlockBytes - JournalFormat.HeaderRoomBytes;

    // Azure's target for a partition is 2,000 rows of 1 KiB a second.
    private const double LeaveBytesPerSecond = 1.5 * 1024 * 1024;
    private const double ReturnBytesPerSecond = 1.25 * 1024 * 1024;
    private const double BurstBytes = 8 * 1024 * 1024;

    // One lost response is no sign of throttling.
    private const double ToleratedRetries = 2;
    private const double RetriesPerSecond = 0.1;

    /// <summary>Leaving and returning cost a few blob writes, which a second in the table saves.</summary>
    private static readonly TimeSpan LargeBlockAbsence = TimeSpan.FromSeconds(5);

    private static readonly TimeSpan MinAbsence = TimeSpan.FromMinutes(1);
    private static readonly TimeSpan MaxAbsence = TimeSpan.FromMinutes(32);

    /// <summary>What an append to a blob may take beyond its pace.</summary>
    private static readonly TimeSpan BlobAppend = TimeSpan.FromMilliseconds(50);

    private readonly long _createdAt = wal.Time.GetTimestamp();
    private readonly TableLatency _latency = new(wal.Time);

    // Two leaky buckets.
    private double _bytes;
    private double _retries;
    private long _drainedAt = wal.Time.GetTimestamp();

    // Since the creation.
    private TimeSpan _returnsAt;

    // The last absence because of a slow table.
    private (TimeSpan Length, TimeSpan EndsAt) _slowAbsence;

    /// <summary>Fails when the table is left because it fails, or is slow again. A large block or a high load is no failure.</summary>
    public JobHealth Health { get; } = new(
        "low-latency",
        "Check the latency and the permissions of the table WalJournals. Writes go to blobs, which cost more, and try the table later.",
        wal.Time)
    {
        ForgetAfter = 2 * MaxAbsence,
    };

    /// <summary>The next block goes to the table, unless it gives a reason to leave.</summary>
    public bool PrefersTable => IsEnabled && Now >= _returnsAt;

    private bool IsEnabled => wal.Options.LowLatency;

    private TimeSpan Now => wal.Time.GetElapsedTime(_createdAt);

    /// <summary>Counts the next block, and returns whether it goes to the table.</summary>
    public bool ChoosesTable(IReadOnlyList<JournalEntry> entries)
    {
        if (!IsEnabled)
        {
            return false;
        }

        var (prefersTable, size, now) = (PrefersTable, JournalFormat.SizeOf(entries), wal.Time.GetTimestamp());
        var seconds = wal.Time.GetElapsedTime(_drainedAt, now).TotalSeconds;
        var drained = seconds * (prefersTable ? LeaveBytesPerSecond : ReturnBytesPerSecond);
        _bytes = Math.Max(0, Math.Min(_bytes, BurstBytes) - drained) + size;
        (_retries, _drainedAt) = (Math.Max(0, _retries - (seconds * RetriesPerSecond)), now);

        // A blob's block of many small entries is no reason to stay away: the table would have got them in several blocks.
        var isTooLarge = prefersTable ? size > AzureTableSegments.MaxBlockBytes : entries.Any(e => e.Body.Length > MaxTableBodyBytes);
        if (_bytes > BurstBytes)
        {
            StayAway("its load is too high for a table partition", MinAbsence, failure: null);
            return false;
        }

        if (isTooLarge)
        {
            StayAway("a block is too large for a row", LargeBlockAbsence, failure: null);
            return false;
        }

        return prefersTable;
    }

    /// <summary>The journal needs more of the table than <see cref="WalOptions.MaxTableBytes"/>.</summary>
    public void TableIsFull() => StayAway("it has more than Wal:MaxTableBytes there", MinAbsence, failure: null);

    /// <summary>An append to the table had to be sent again. The third in a row always leaves the table.</summary>
    public void Retried(Exception? failure = null)
    {
        if (++_retries > ToleratedRetries)
        {
            Leave("the table is throttled or does not respond", failure);
        }
    }

    /// <summary>An append to the table that began at <paramref name="beganAt"/> is durable.</summary>
    public void Appended(long beganAt)
    {
        // The append that was retried until the table was left proves nothing.
        if (PrefersTable)
        {
            Health.Succeeded();
        }

        if (_latency.Add(beganAt) is not { } mean || mean <= budget.JournalPace.Interval + BlobAppend)
        {
            return;
        }

        // Only a return shows whether the table has recovered, and writes pay for it. So each relapse doubles the absence.
        var isRelapse = _slowAbsence.Length > TimeSpan.Zero && Now - _slowAbsence.EndsAt < MaxAbsence;
        var absence = isRelapse ? TimeSpan.FromTicks(Math.Min(2 * _slowAbsence.Length.Ticks, MaxAbsence.Ticks)) : MinAbsence;
        _slowAbsence = (absence, Now + absence);
        var reason = FormattableString.Invariant($"appends to the table take {mean.TotalMilliseconds:0} ms");
        StayAway(reason, absence, failure: null);

        // One minute in blobs needs no operator.
        if (isRelapse)
        {
            Health.Failed(reason);
        }
    }

    public void Leave(string reason, Exception? failure = null)
    {
        Health.Failed(failure is null ? reason : $"{reason}: {JobHealth.ReasonOf(failure)}");
        StayAway(reason, MinAbsence, failure);
    }

    private void StayAway(string reason, TimeSpan absence, Exception? failure)
    {
        if (PrefersTable)
        {
            wal.Logger.Log(
                failure is null ? LogLevel.Information : LogLevel.Warning,
                failure,
                "Journal {Journal} leaves the table for at least {Seconds} s: {Reason}",
                journal,
                (int)absence.TotalSeconds,
                reason);
        }

        _returnsAt = Now + absence > _returnsAt ? Now + absence : _returnsAt;
        _latency.Reset();
    }
}
