using Baton.Core.Log.Wal;

namespace Baton.Storage.Wal;

/// <summary>In which form readers hand a batch on, so that one way through a log serves both.</summary>
/// <param name="Open">Makes it of a batch's immutable bytes and its term, or throws <see cref="WalFormatException"/>.</param>
/// <param name="FirstLsn">LSN of its first record.</param>
/// <param name="LastLsn">LSN of its last record.</param>
internal sealed record WalBatchForm<T>(Func<ReadOnlyMemory<byte>, long, T> Open, Func<T, long> FirstLsn, Func<T, long> LastLsn)
    where T : class
{
    /// <summary>Whether the batch of this LSN ends within the bytes that begin with it, by its content and not by its length.</summary>
    public Func<ReadOnlyMemory<byte>, long, bool> EndsWithin { get; init; } =
        static (bytes, _) => WalBatchLength.TryMeasure(bytes.Span, out var size) && size <= bytes.Length;
}

/// <summary>The forms that there are.</summary>
internal static class WalBatchForm
{
    /// <summary>The records.</summary>
    public static WalBatchForm<WalBatch> Decoded { get; } = new(static (bytes, _) => WalBatchCodec.Decode(bytes), static batch => batch.FirstLsn, static batch => batch.LastLsn);

    /// <summary>The bytes, checked but not decoded.</summary>
    public static WalBatchForm<WalRawBatch> Raw { get; } = new(OpenRaw, static batch => batch.FirstLsn, static batch => batch.LastLsn);

    /// <summary>The bytes, whose records are known to decode.</summary>
    public static WalBatchForm<WalRawBatch> Checked { get; } = Raw with { Open = OpenChecked };

    private static WalRawBatch OpenChecked(ReadOnlyMemory<byte> bytes, long term)
    {
        var batch = WalBatchCodec.Decode(bytes);
        return new WalRawBatch(term, batch.FirstLsn, batch.LastLsn, bytes);
    }

    private static WalRawBatch OpenRaw(ReadOnlyMemory<byte> bytes, long term)
    {
        var extent = WalBatchExtent.Of(bytes.Span);
        return new WalRawBatch(term, extent.FirstLsn, extent.LastLsn, bytes);
    }
}
