using System.Globalization;
using Azure;
using Azure.Storage.Blobs;
using Azure.Storage.Blobs.Models;
using Azure.Storage.Blobs.Specialized;
using Baton.Core.Monitoring.Status;

namespace Baton.Storage.Wal.Calls;

/// <summary>A container of append blobs in Azure Storage. It hedges overdue calls, and leaves retries to its caller.</summary>
/// <remarks>A blob counts as missing only in the cluster's own container. In a deleted or replaced one, calls fail.</remarks>
internal sealed class AzureAppendBlobs(
    BatonStorage storage, string container, Func<BlobContainerClient, LogContainer> open, TimeProvider? time) : IAppendBlobs
{
    /// <summary>The largest append that Azure's scalability targets allow.</summary>
    public const int MaxBlockBytes = 4 * 1024 * 1024;

    /// <summary>Three times what Azure needs for the largest append.</summary>
    private static readonly TimeSpan MaxTransferTime = TimeSpan.FromMilliseconds(200);

    /// <summary>Azure keeps the name of a deleted container from being used for at least 30 s. This leaves time for two calls.</summary>
    private static readonly TimeSpan ConfirmedFor = TimeSpan.FromSeconds(10);

    private readonly BlobContainerClient _blobs = storage.SingleAttemptBlobs.GetBlobContainerClient(container);
    private readonly LogContainer _container = open(storage.SingleAttemptBlobs.GetBlobContainerClient(container));
    private volatile bool _isPrepared;

    // When a call last showed that the container is the cluster's; 0 for never.
    private long _confirmedAt;

    private bool NeedsCheck => _isPrepared
        && Volatile.Read(ref _confirmedAt) is var confirmedAt && (confirmedAt == 0 || time?.GetElapsedTime(confirmedAt) > ConfirmedFor);

    /// <summary>See <see cref="LogContainer.PrepareAsync"/>. If the container is refused, each later call says so.</summary>
    public async Task PrepareAsync(CancellationToken cancellationToken)
    {
        if (await open(storage.Blobs.GetBlobContainerClient(container)).PrepareAsync(cancellationToken).ConfigureAwait(false))
        {
            Confirm();
        }

        _isPrepared = true;
    }

    /// <inheritdoc cref="LogContainer.FindProblemAsync"/>
    public Task<ServiceProblem?> FindProblemAsync(CancellationToken cancellationToken) =>
        storage.Hedges.BlobReads.RunAsync(_container.FindProblemAsync, TimeSpan.Zero, cancellationToken);

    public Task CreateAsync(string blob, CancellationToken cancellationToken) => CallAsync(
        $"create a blob of {container}",
        async () =>
        {
            if (NeedsCheck)
            {
                await CheckContainerAsync(cancellationToken).ConfigureAwait(false);
            }

            try
            {
                var options = new AppendBlobCreateOptions { Conditions = new AppendBlobRequestConditions { IfNoneMatch = ETag.All } };
                await WriteAsync(ct => _blobs.GetAppendBlobClient(blob).CreateAsync(options, ct), 0, cancellationToken)
                    .ConfigureAwait(false);
            }
            catch (RequestFailedException failure)
                when (failure.Status is 409 or 412 && failure.ErrorCode is "BlobAlreadyExists" or "ConditionNotMet")
            {
                // There already: whose it is shows at the first append.
            }

            return true;
        },
        cancellationToken);

    public Task<AppendOutcome> AppendAsync(string blob, long position, ReadOnlyMemory<byte> block, CancellationToken ct) => CallAsync(
        $"append to a blob of {container}",
        async () =>
        {
            var attempts = 0;
            try
            {
                await WriteAsync(
                    token =>
                    {
                        attempts++;
                        return SendBlockAsync(blob, position, block, token);
                    },
                    block.Length,
                    ct).ConfigureAwait(false);
                Confirm();
                return AppendOutcome.Appended;
            }
            catch (RequestFailedException failure) when (failure.Status == 412)
            {
                return AppendOutcome.PositionMoved;
            }
            catch (RequestFailedException failure) when (failure is { Status: 409, ErrorCode: "BlobIsSealed" })
            {
                return AppendOutcome.Sealed;
            }
            catch (RequestFailedException failure) when (failure.ErrorCode == BlobErrorCode.BlobNotFound)
            {
                await CheckContainerAsync(ct).ConfigureAwait(false);

                // Another attempt may have stored the block before the blob was deleted, and it can no longer be read back.
                return attempts == 1
                    ? AppendOutcome.Missing
                    : throw new WalStorageUncertainException($"append to a blob of {container}", failure);
            }
        },
        ct);

    public Task SealAsync(string blob, CancellationToken cancellationToken) => CallAsync(
        $"seal a blob of {container}",
        async () =>
        {
            try
            {
                await WriteAsync(ct => _blobs.GetAppendBlobClient(blob).SealAsync(cancellationToken: ct), 0, cancellationToken)
                    .ConfigureAwait(false);
            }
            catch (RequestFailedException failure) when (failure is { Status: 409, ErrorCode: "BlobIsSealed" })
            {
                // Sealed before: the same.
            }
            catch (RequestFailedException failure) when (failure.ErrorCode == BlobErrorCode.BlobNotFound)
            {
                await CheckContainerAsync(cancellationToken).ConfigureAwait(false);
                throw new WalBlobMissingException(blob, failure);
            }

            return true;
        },
        cancellationToken);

    public Task<bool> IsOpenAsync(string blob, CancellationToken cancellationToken) => CallAsync(
        $"read the properties of a blob of {container}",
        async () =>
        {
            try
            {
                var client = _blobs.GetAppendBlobClient(blob);
                var properties = await storage.Hedges.BlobReads
                    .RunAsync(ct => client.GetPropertiesAsync(cancellationToken: ct), TimeSpan.Zero, cancellationToken)
                    .ConfigureAwait(false);
                return !properties.Value.IsSealed;
            }
            catch (RequestFailedException failure) when (failure.ErrorCode == BlobErrorCode.BlobNotFound)
            {
                await CheckContainerAsync(cancellationToken).ConfigureAwait(false);
                return false;
            }
        },
        cancellationToken);

    public Task<int> ReadAsync(string blob, long offset, Memory<byte> target, CancellationToken cancellationToken) => CallAsync(
        $"read a blob of {container}",
        async () =>
        {
            try
            {
                var options = new BlobDownloadOptions { Range = new HttpRange(offset, target.Length) };

                // Hedged until the response begins. So a long download is not repeated, and only one attempt fills the target.
                using var answer = await storage.Hedges.BlobReads.RunAsync(
                    async ct => (await _blobs.GetAppendBlobClient(blob).DownloadStreamingAsync(options, ct).ConfigureAwait(false)).Value,
                    TimeSpan.Zero,
                    cancellationToken).ConfigureAwait(false);
                var read = await answer.Content.ReadAtLeastAsync(target, target.Length, throwOnEndOfStream: false, cancellationToken)
                    .ConfigureAwait(false);
                return read == target.Length || EndsAt(answer.Details, offset + read)
                    ? read
                    : throw new WalStorageUncertainException($"read a blob of {container}");
            }
            catch (RequestFailedException failure) when (failure.Status == 416)
            {
                return 0;
            }
            catch (RequestFailedException failure) when (failure.ErrorCode == BlobErrorCode.BlobNotFound)
            {
                await CheckContainerAsync(cancellationToken).ConfigureAwait(false);
                throw new WalBlobMissingException(blob, failure);
            }
            catch (RequestFailedException failure)
                when (failure is { Status: 412 } or { Status: 409, ErrorCode: "BlobModifiedWhileReading" })
            {
                // The blob has grown meanwhile: 409 is the service's refusal to go on, 412 the client's own after a broken download.
                throw new WalStorageUncertainException($"read a blob of {container}", failure);
            }
        },
        cancellationToken);

    public Task<IReadOnlyList<string>> ListAsync(string prefix, CancellationToken cancellationToken) => CallAsync<IReadOnlyList<string>>(
        $"list blobs of {container}",
        async () =>
        {
            var names = new List<string>();
            var those = new GetBlobsOptions { Prefix = prefix };
            await foreach (var item in _blobs.GetBlobsAsync(those, cancellationToken).ConfigureAwait(false))
            {
                names.Add(item.Name);
            }

            if (names.Count == 0 && NeedsCheck)
            {
                await CheckContainerAsync(cancellationToken).ConfigureAwait(false);
            }

            names.Remove(LogContainer.Marker);
            return names;
        },
        cancellationToken);

    public Task DeleteAsync(string blob, CancellationToken cancellationToken) => CallAsync(
        $"delete a blob of {container}",
        async () =>
        {
            try
            {
                await _blobs.GetAppendBlobClient(blob).DeleteAsync(cancellationToken: cancellationToken).ConfigureAwait(false);
            }
            catch (RequestFailedException failure) when (failure.ErrorCode == BlobErrorCode.BlobNotFound)
            {
                await CheckContainerAsync(cancellationToken).ConfigureAwait(false);
            }

            return true;
        },
        cancellationToken);

    private Task<T> CallAsync<T>(string call, Func<Task<T>> send, CancellationToken ct) => AzureWalStorage.CallAsync(
        call,
        async () =>
        {
            try
            {
                return await send().ConfigureAwait(false);
            }
            catch (RequestFailedException failure) when (LogContainer.IsAbsent(failure))
            {
                throw new WalFaultedException(_container.Deleted, failure);
            }
        },
        ct);

    private async Task CheckContainerAsync(CancellationToken ct)
    {
        if (await FindProblemAsync(ct).ConfigureAwait(false) is { } problem)
        {
            throw new WalFaultedException(problem);
        }

        Confirm();
    }

    private void Confirm() => Volatile.Write(ref _confirmedAt, Math.Max(1, time?.GetTimestamp() ?? 0));

    private Task<T> WriteAsync<T>(Func<CancellationToken, Task<T>> send, int bytes, CancellationToken ct) =>
        storage.Hedges.BlobWrites.RunAsync(send, MaxTransferTime * bytes / MaxBlockBytes, ct);

    private async Task<BlobAppendInfo> SendBlockAsync(string blob, long position, ReadOnlyMemory<byte> block, CancellationToken ct)
    {
        using var content = new ReadOnlyMemoryStream(block);
        var options = new AppendBlobAppendBlockOptions { Conditions = new() { IfAppendPositionEqual = position } };
        return await _blobs.GetAppendBlobClient(blob).AppendBlockAsync(content, options, ct).ConfigureAwait(false);
    }

    // A short answer is taken for the end of a log: so it must be the blob's, and not that of an answer which was cut.
    // "bytes 0-99/1234", or the whole blob.
    private static bool EndsAt(BlobDownloadDetails answer, long end) =>
        end == (answer.ContentRange is { } range
            && long.TryParse(range.AsSpan(range.LastIndexOf('/') + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var length)
                ? length
                : answer.ContentLength);
}
