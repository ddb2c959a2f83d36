using System.Net;
using Baton.Cluster.Tests.Harness.Platform;

namespace Baton.Cluster.Tests.Throughput;

/// <summary>Counts an account's calls by their price. Deleting a blob is free, and a listing costs as much as a write.</summary>
internal sealed class StorageUse
{
    public long BlobWrites { get; private set; }

    public long BlobReads { get; private set; }

    public long TableCalls { get; private set; }

    /// <summary>Conditional writes of a row that another write has overtaken.</summary>
    public long Conflicts { get; private set; }

    public long JournalledBytes { get; private set; }

    /// <summary>What was appended to the partitions' own logs.</summary>
    public long FlushedBytes { get; private set; }

    public void Count(HttpRequestMessage request, HttpResponseMessage response)
    {
        if (StorageService.IsTable(request))
        {
            TableCalls++;
            Conflicts += response.StatusCode == HttpStatusCode.PreconditionFailed ? 1 : 0;
        }
        else if (request.Method == HttpMethod.Put || request.RequestUri!.Query.Contains("comp=list", StringComparison.Ordinal))
        {
            BlobWrites++;
        }
        else if (request.Method != HttpMethod.Delete)
        {
            BlobReads++;
        }

        if (StorageService.IsAppend(request) && response.IsSuccessStatusCode)
        {
            var bytes = request.Content!.Headers.ContentLength!.Value;
            var isJournal = request.RequestUri!.AbsolutePath.Contains("/__journals", StringComparison.Ordinal);
            JournalledBytes += isJournal ? bytes : 0;
            FlushedBytes += isJournal ? 0 : bytes;
        }
    }
}
