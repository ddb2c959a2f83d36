using System.Collections.Concurrent;
using System.Globalization;
using Azure;
using Azure.Data.Tables;
using Azure.Data.Tables.Models;
using Baton.Storage.Retries;

namespace Baton.Storage.Wal.Calls;

/// <summary>Append blobs made of table rows. A blob is a partition: a header row with its length, and a row for each block.</summary>
/// <remarks>
/// <code>
/// call     what it does                                             why that is safe
/// append   one transaction: the header by its ETag, and a new row   a seal, a delete or a copy of this call has changed the ETag
/// seal     merges a flag into the header, without a condition       a live writer cannot starve it
/// read     the header, then the rows up to that length              rows never change, and an absent one is never taken for the end
/// delete   flags the header, deletes the rows, then the header      after a crash the blob is missing, but still listed for the next sweep
/// </code>
/// </remarks>
internal sealed class AzureTableSegments(BatonStorage storage) : IAppendBlobs
{
    public const string TableName = "WalJournals";

    /// <summary>The largest block. Even as base64 it stays within a row's 1 MiB.</summary>
    public const int MaxBlockBytes = 11 * PropertyBytes;

    private const int PropertyBytes = 64 * 1024;
    private const int RowsPerTransaction = 100;
    private const int MaxDeleteConflicts = 1_000;

    // Sorts after the blocks, whose keys are the offsets at which they end.
    private const string HeaderRow = "header";
    private const string Length = "Length";
    private const string Sealed = "Sealed";
    private const string Deleted = "Deleted";
    private const string Start = "Start";

    /// <summary>What the largest row may add to a call before that counts as overdue.</summary>
    private static readonly TimeSpan RowTransferTime = TimeSpan.FromMilliseconds(100);

    private readonly TableClient _table = storage.Tables.GetTableClient(TableName);

    // For the calls that an acknowledgement waits for. Their caller retries, and must notice throttling.
    private readonly TableClient _singleAttempt = storage.JournalTables.GetTableClient(TableName);

    // Saves the next append a read. A process appends to one journal segment at a time.
    private volatile Header? _lastWritten;

    public Task CreateAsync(string blob, CancellationToken cancellationToken) => AzureWalStorage.CallAsync(
        $"create a segment in table {TableName}",
        async () =>
        {
            try
            {
                var created = await HedgeAsync(ct => _singleAttempt.AddEntityAsync(HeaderWith(blob, Length, 0L), ct), 0, cancellationToken)
                    .ConfigureAwait(false);
                _lastWritten = new Header(blob, 0, IsSealed: false, created.Headers.ETag!.Value);
            }
            catch (RequestFailedException failure) when (failure.ErrorCode == TableErrorCode.EntityAlreadyExists)
            {
                // It stays as it is.
            }

            return true;
        },
        cancellationToken);

    public Task<AppendOutcome> AppendAsync(string blob, long position, ReadOnlyMemory<byte> block, CancellationToken cancellationToken)
    {
        ArgumentOutOfRangeException.ThrowIfGreaterThan(block.Length, MaxBlockBytes, nameof(block));
        return AzureWalStorage.CallAsync(
            $"append to table {TableName}", () => AppendRowAsync(blob, position, block, cancellationToken), cancellationToken);
    }

    public Task SealAsync(string blob, CancellationToken cancellationToken) => AzureWalStorage.CallAsync(
        $"seal a segment in table {TableName}",
        async () => await TryFlagAsync(blob, Sealed, cancellationToken).ConfigureAwait(false)
            ? blob
            : throw new WalBlobMissingException(blob),
        cancellationToken);

    public Task<bool> IsOpenAsync(string blob, CancellationToken cancellationToken) => AzureWalStorage.CallAsync(
        $"read table {TableName}",
        async () => await ReadHeaderAsync(blob, cancellationToken).ConfigureAwait(false) is { IsSealed: false },
        cancellationToken);

    public Task<int> ReadAsync(string blob, long offset, Memory<byte> target, CancellationToken cancellationToken) =>
        AzureWalStorage.CallAsync(
            $"read table {TableName}",
            async () =>
            {
                var header = await ReadHeaderAsync(blob, cancellationToken).ConfigureAwait(false)
                    ?? throw new WalBlobMissingException(blob);
                var bytes = (int)Math.Clamp(header.LengthBytes - offset, 0, target.Length);
                return bytes == 0 || await TryFillAsync(blob, offset, target[..bytes], cancellationToken).ConfigureAwait(false)
                    ? bytes
                    : throw new WalBlobMissingException(blob);
            },
            cancellationToken);

    // One query for each partition: a filter on the header's key would scan every block in the table.
    public Task<IReadOnlyList<string>> ListAsync(string prefix, CancellationToken cancellationToken) =>
        AzureWalStorage.CallAsync<IReadOnlyList<string>>(
            $"list the segments in table {TableName}",
            async () =>
            {
                var names = new List<string>();
                var filter = TableClient.CreateQueryFilter($"PartitionKey ge {PartitionOf(prefix)}");
                while (await FirstKeysAsync(filter, 1, cancellationToken).ConfigureAwait(false) is [var row]
                    && row.PartitionKey.StartsWith(PartitionOf(prefix), StringComparison.Ordinal))
                {
                    names.Add(row.PartitionKey.Replace('~', '/'));
                    filter = TableClient.CreateQueryFilter($"PartitionKey gt {row.PartitionKey}");
                }

                names.Sort(StringComparer.Ordinal);
                return names;
            },
            cancellationToken);

    public Task DeleteAsync(string blob, CancellationToken cancellationToken) => AzureWalStorage.CallAsync(
        $"delete a segment in table {TableName}",
        async () =>
        {
            await TryFlagAsync(blob, Deleted, cancellationToken).ConfigureAwait(false);
            var filter = TableClient.CreateQueryFilter($"PartitionKey eq {PartitionOf(blob)}");
            var conflicts = 0;
            while (await FirstKeysAsync(filter, RowsPerTransaction, cancellationToken).ConfigureAwait(false) is { Count: > 0 } rows)
            {
                try
                {
                    var deletes = rows.Select(row => new TableTransactionAction(TableTransactionActionType.Delete, row, ETag.All));
                    await _table.SubmitTransactionAsync(deletes, cancellationToken).ConfigureAwait(false);
                }
                catch (RequestFailedException failure) when (failure.Status == 404 && ++conflicts <= MaxDeleteConflicts)
                {
                    // Another sweep has deleted one of them, so fewer are left.
                }
            }

            return true;
        },
        cancellationToken);

    // A key cannot have a slash, and no name has a tilde.
    private static string PartitionOf(string blob) => blob.Replace('/', '~');

    private static string KeyOf(long offset) => offset.ToString("D12", CultureInfo.InvariantCulture);

    private static string DataProperty(int index) => string.Create(CultureInfo.InvariantCulture, $"Data{index}");

    private static TableEntity HeaderWith(string blob, string property, object value) =>
        new(PartitionOf(blob), HeaderRow) { [property] = value };

    private static bool IsRefused(Task attempt) =>
        attempt.Exception?.InnerException is RequestFailedException failure && CallFailures.IsRefusal(failure);

    private static AppendOutcome? Refusal(Header? header, long position) => header switch
    {
        null => AppendOutcome.Missing,
        { IsSealed: true } => AppendOutcome.Sealed,
        _ => header.LengthBytes == position ? null : AppendOutcome.PositionMoved,
    };

    private async Task<AppendOutcome> AppendRowAsync(string blob, long position, ReadOnlyMemory<byte> block, CancellationToken ct)
    {
        var header = _lastWritten is { } last && (last.Blob, last.LengthBytes) == (blob, position)
            ? last
            : await ReadHeaderAsync(blob, ct).ConfigureAwait(false);
        if (Refusal(header, position) is { } refused)
        {
            return refused;
        }

        var end = position + block.Length;
        var row = new TableEntity(PartitionOf(blob), KeyOf(end)) { [Start] = KeyOf(position) };
        for (var at = 0; at < block.Length; at += PropertyBytes)
        {
            row[DataProperty(at / PropertyBytes)] = block[at..Math.Min(at + PropertyBytes, block.Length)].ToArray();
        }

        TableTransactionAction[] actions =
        [
            new(TableTransactionActionType.UpdateReplace, HeaderWith(blob, Length, end), header!.ETag),
            new(TableTransactionActionType.Add, row),
        ];
        var attempts = new ConcurrentQueue<Task>();
        try
        {
            var responses = await HedgeAsync(token => SubmitAsync(actions, attempts, token), block.Length, ct).ConfigureAwait(false);
            _lastWritten = responses.Value[0].Headers.ETag is { } etag ? new Header(blob, end, IsSealed: false, etag) : null;
            return AppendOutcome.Appended;
        }
        catch (RequestFailedException failure) when (attempts.All(IsRefused))
        {
            throw new WalAppendRefusedException(failure);
        }
        catch (RequestFailedException failure) when (failure.Status is 404 or 409 or 412)
        {
            _lastWritten = null;

            // Another attempt may have stored the block before the blob was deleted, and it can no longer be read back.
            return Refusal(await ReadHeaderAsync(blob, ct).ConfigureAwait(false), position) is { } outcome
                && (outcome != AppendOutcome.Missing || attempts.Count == 1)
                ? outcome
                : throw new WalStorageUncertainException($"append to table {TableName}", failure);
        }
    }

    // The hedge cancels the other attempts when this one ends, which would leave their outcomes unknown. So a refusal waits for them.
    private async Task<Response<IReadOnlyList<Response>>> SubmitAsync(
        TableTransactionAction[] actions, ConcurrentQueue<Task> attempts, CancellationToken ct)
    {
        var attempt = _singleAttempt.SubmitTransactionAsync(actions, ct);
        attempts.Enqueue(attempt);
        try
        {
            return await attempt.ConfigureAwait(false);
        }
        catch (RequestFailedException failure) when (CallFailures.IsRefusal(failure))
        {
            await Task.WhenAll(attempts).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            throw;
        }
    }

    /// <summary>False if a row of the range is absent.</summary>
    private async Task<bool> TryFillAsync(string blob, long offset, Memory<byte> target, CancellationToken ct)
    {
        // The upper bound of the key ends the service's scan.
        var (from, to, bound) = (KeyOf(offset), KeyOf(offset + target.Length), KeyOf(offset + target.Length + MaxBlockBytes));
        var filter = TableClient.CreateQueryFilter(
            $"PartitionKey eq {PartitionOf(blob)} and RowKey gt {from} and RowKey lt {bound} and Start lt {to}");
        var rows = await HedgeAsync(
            token => _table.QueryAsync<TableEntity>(filter, cancellationToken: token).ToListAsync(token).AsTask(), target.Length, ct)
            .ConfigureAwait(false);
        var filled = 0;
        foreach (var row in rows)
        {
            var at = long.Parse(row.GetString(Start), CultureInfo.InvariantCulture) - offset;
            for (var index = 0; at <= filled && row.GetBinary(DataProperty(index)) is { } data; index++)
            {
                var wanted = data.AsSpan((int)Math.Min(filled - at, data.Length));
                wanted = wanted[..Math.Min(wanted.Length, target.Length - filled)];
                wanted.CopyTo(target.Span[filled..]);
                (filled, at) = (filled + wanted.Length, at + data.Length);
            }
        }

        return filled == target.Length;
    }

    /// <summary>Null if the blob is missing, or is being deleted.</summary>
    private async Task<Header?> ReadHeaderAsync(string blob, CancellationToken ct)
    {
        try
        {
            TableEntity row = await HedgeAsync(
                token => _table.GetEntityAsync<TableEntity>(PartitionOf(blob), HeaderRow, null, token), 0, ct).ConfigureAwait(false);
            return row.ContainsKey(Deleted) ? null : new Header(blob, row.GetInt64(Length)!.Value, row.ContainsKey(Sealed), row.ETag);
        }
        catch (RequestFailedException failure) when (failure.Status == 404)
        {
            return null;
        }
    }

    private async Task<bool> TryFlagAsync(string blob, string flag, CancellationToken ct)
    {
        try
        {
            await HedgeAsync(token => _table.UpdateEntityAsync(HeaderWith(blob, flag, true), ETag.All, TableUpdateMode.Merge, token), 0, ct)
                .ConfigureAwait(false);
            return true;
        }
        catch (RequestFailedException failure) when (failure.Status == 404)
        {
            return false;
        }
    }

    private async Task<List<TableEntity>> FirstKeysAsync(string filter, int count, CancellationToken ct)
    {
        try
        {
            return await _table.QueryAsync<TableEntity>(filter, count, ["PartitionKey", "RowKey"], ct).Take(count).ToListAsync(ct)
                .ConfigureAwait(false);
        }
        catch (RequestFailedException failure) when (failure.ErrorCode == TableErrorCode.TableNotFound)
        {
            return [];
        }
    }

    private Task<T> HedgeAsync<T>(Func<CancellationToken, Task<T>> send, int bytes, CancellationToken ct) =>
        storage.Hedges.Rows.RunAsync(send, RowTransferTime * bytes / MaxBlockBytes, ct);

    private sealed record Header(string Blob, long LengthBytes, bool IsSealed, ETag ETag);
}
