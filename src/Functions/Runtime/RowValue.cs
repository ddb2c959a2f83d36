using Azure.Data.Tables;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Limits;
using Baton.Storage.Tables;

namespace Baton.Functions.Runtime;

/// <summary>Stores one compressed value in a table row.</summary>
internal static class RowValue
{
    private static readonly Limit RowBytes = new("table_row_bytes", LargeValue.MaxStoredBytes, "Name fewer channels, or send less data.");

    /// <exception cref="ApiException"><see cref="ApiErrorCode.PayloadTooLarge"/>: it does not fit a row, even compressed.</exception>
    public static void SetValue<T>(this TableEntity row, T value)
    {
        try
        {
            LargeValue.Write(row, value);
        }
        catch (LargeValueTooLongException e)
        {
            throw e.ToApiException();
        }
    }

    public static ApiException ToApiException(this LargeValueTooLongException e) => RowBytes.Exceeded(
        ApiErrorCode.PayloadTooLarge,
        $"The value takes {e.StoredBytes} bytes after compression; the limit is {LargeValue.MaxStoredBytes}.").ToException();

    /// <exception cref="InvalidDataException">The value is missing or corrupt.</exception>
    public static T GetRequired<T>(this TableEntity row) =>
        LargeValue.Read<T>(row) ?? throw new InvalidDataException($"Row {row.PartitionKey}/{row.RowKey} holds no value.");
}
