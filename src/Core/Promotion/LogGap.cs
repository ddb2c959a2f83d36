using System.Text.Json;
using System.Text.Json.Serialization;
using Baton.Core.Log.Wal;
using Baton.Core.Runtime.Json;

namespace Baton.Core.Promotion;

/// <summary>Where an epoch begins in a partition's log, or continues behind a <see cref="GapStep.Jump"/>.</summary>
/// <param name="Epoch">The epoch.</param>
/// <param name="PreviousLsn">The last LSN that the promoted cluster had of the epochs before.</param>
/// <param name="Lsn">The last LSN of the gap. The epoch's first record follows it.</param>
public sealed record EpochStart(long Epoch, long PreviousLsn, long Lsn);

/// <summary>
/// The payload of a <see cref="WalRecordType.Gap"/>. A promoted cluster writes one before its first record, so that no LSN of the lost tail
/// is used again. A secondary also gets one in place of records that its source has deleted.
/// </summary>
/// <param name="KeptLsn">
/// The last LSN before the gap that counts. Records between it and the gap are void: hidden, and never mirrored.
/// </param>
/// <param name="Epochs">All epochs of the log from here on, oldest first. Epoch 0 is not listed.</param>
public sealed record LogGap(long KeptLsn, IReadOnlyList<EpochStart> Epochs)
{
    /// <summary>
    /// LSNs that each epoch skips, unless it gets a <see cref="SmallGap"/>. Two clusters can use the same LSN only if one is this many
    /// messages ahead of the end that the other has last heard of.
    /// </summary>
    public const long LsnsPerEpoch = 1L << 31;

    /// <summary>
    /// The Kafka transactions that stay open, for the promoted coordinator to decide. They are listed because a void tail may have ended
    /// them. The gap ends every other transaction.
    /// </summary>
    public IReadOnlyList<Coordination.Transactions.OpenTransaction>? Open { get; init; }

    /// <summary>It stands for history that the secondary does without, so its partition starts behind the gap.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool OmitsHistory { get; init; }

    /// <summary>With <see cref="OmitsHistory"/>: that start, with the last omitted messages. A stored gap may lack it.</summary>
    public Log.Retention.LogStart? Start { get; init; }

    /// <summary>The record that takes the LSNs behind <paramref name="afterLsn"/> through <paramref name="lsn"/>.</summary>
    public WalRecord ToRecord(long afterLsn, long lsn, long timeTick) => new()
    {
        Type = WalRecordType.Gap,
        TimeTick = timeTick,
        Positions = lsn - afterLsn,
        Payload = JsonSerializer.SerializeToUtf8Bytes(this, BatonJson.Options),
    };

    /// <summary>The gap of <paramref name="record"/>.</summary>
    /// <exception cref="InvalidDataException">Its payload is none.</exception>
    public static LogGap Of(WalRecord record)
    {
        ArgumentNullException.ThrowIfNull(record);
        try
        {
            return JsonSerializer.Deserialize<LogGap>(record.Payload.Span, BatonJson.RequestOptions) is { KeptLsn: >= 0 } gap
                && gap.Epochs.All(e => e is not null) && gap.Open?.All(t => t is not null) != false
                ? gap
                : throw new InvalidDataException("The payload of a gap record is incomplete.");
        }
        catch (JsonException e)
        {
            throw new InvalidDataException($"The payload of a gap record cannot be read: {e.Message}", e);
        }
    }
}
