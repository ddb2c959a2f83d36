using System.Text.Json;
using Azure;
using Azure.Storage.Blobs;
using Azure.Storage.Blobs.Models;
using Baton.Core.Promotion.Witness;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Core.Runtime.Time;

namespace Baton.Storage.Witness;

/// <summary>
/// The witness in its storage account. A write that lost to another throws <see cref="RequestFailedException"/>. Every other failure is an
/// <see cref="ApiException"/> that names the blob and the fix, and never the signature.
/// </summary>
public sealed class WitnessBlob
{
    private const int MaxBytes = 16 * 1024;

    /// <summary>For one call with its retry and its access token.</summary>
    private static readonly TimeSpan CallTimeout = TimeSpan.FromSeconds(5);

    private readonly BlobClient _blob;
    private readonly string _uri;
    private readonly TimeProvider _time;

    internal WitnessBlob(BlobClient blob, string uri, TimeProvider time) => (_blob, _uri, _time) = (blob, uri, time);

    /// <summary>The record and its ETag; a null record if the blob does not exist.</summary>
    /// <exception cref="ApiException">Unavailable: it cannot be read. Conflict: it holds something else.</exception>
    public Task<(WitnessRecord? Record, ETag ETag)> ReadAsync(CancellationToken cancellationToken) => CallAsync(
        "read",
        async ct =>
        {
            try
            {
                var options = new BlobDownloadOptions { Range = new HttpRange(0, MaxBytes) };
                var blob = (await _blob.DownloadContentAsync(options, ct).ConfigureAwait(false)).Value;
                return (Parse(blob.Content), blob.Details.ETag);
            }
            catch (RequestFailedException e) when (e.ErrorCode == BlobErrorCode.BlobNotFound)
            {
                return ((WitnessRecord?)null, default(ETag));
            }
        },
        cancellationToken);

    /// <summary>Replaces the blob that has <paramref name="etag"/>, or creates it if that is the default.</summary>
    /// <exception cref="ApiException">Unavailable: it may or may not have been written.</exception>
    public Task WriteAsync(WitnessRecord record, ETag etag, CancellationToken cancellationToken)
    {
        var options = new BlobUploadOptions
        {
            Conditions = etag == default ? new() { IfNoneMatch = ETag.All } : new() { IfMatch = etag },
            HttpHeaders = new() { ContentType = "application/json" },
        };
        var content = BinaryData.FromObjectAsJson(record, BatonJson.Options);
        return CallAsync("written", ct => _blob.UploadAsync(content, options, ct), cancellationToken);
    }

    /// <summary>Proves the right to write without changing anything: the service authorises a request before it checks the ETag.</summary>
    /// <exception cref="ApiException">Unavailable: it cannot be written.</exception>
    public async Task CheckWriteAsync(WitnessRecord record, CancellationToken cancellationToken)
    {
        try
        {
            await WriteAsync(record, new ETag("\"0x1\""), cancellationToken).ConfigureAwait(false);
        }
        catch (RequestFailedException e) when (HasLost(e))
        {
            // The expected response.
        }
    }

    private static bool HasLost(RequestFailedException e) => e.Status == 412 || e.ErrorCode == BlobErrorCode.BlobAlreadyExists;

    private static string Reason(Exception e) => e switch
    {
        AggregateException { InnerException: { } inner } => Reason(inner),
        OperationCanceledException => "it did not respond in time",
        RequestFailedException { Status: 0 } failed => $"it cannot be reached ({failed.ErrorCode ?? "no connection"})",
        RequestFailedException { Status: 401 or 403 } failed =>
            $"access was denied ({failed.ErrorCode}). Give the function app its role, or set a signature that may read and write",
        RequestFailedException { Status: 404 } failed => $"its container does not exist ({failed.ErrorCode}). Create the container",
        RequestFailedException failed => $"it responded {failed.Status} ({failed.ErrorCode})",
        _ => "the connection failed",
    };

    private WitnessRecord Parse(BinaryData content)
    {
        try
        {
            var record = content.ToObjectFromJson<WitnessRecord>(BatonJson.Options);
            return record is { Pair: not null, Primary: not null, InSync: not null } ? record : throw new JsonException("incomplete");
        }
        catch (JsonException)
        {
            throw ApiError.Conflict($"The blob {_uri} exists and is not a witness: name another blob.").ToException();
        }
    }

    private async Task<T> CallAsync<T>(string done, Func<CancellationToken, Task<T>> call, CancellationToken cancellationToken)
    {
        using var limit = new Deadline(CallTimeout, _time, cancellationToken);
        try
        {
            return await call(limit.Token).ConfigureAwait(false);
        }
        catch (Exception e) when (e is RequestFailedException failed
            ? !HasLost(failed)
            : e is AggregateException or IOException or OperationCanceledException && !cancellationToken.IsCancellationRequested)
        {
            throw new ApiException(ApiErrorCode.Unavailable, $"The witness {_uri} could not be {done}: {Reason(e)}.");
        }
    }
}
