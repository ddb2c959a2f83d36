using Azure;
using Azure.Storage.Blobs;
using Azure.Storage.Blobs.Models;
using Azure.Storage.Blobs.Specialized;
using Baton.Core.Monitoring.Status;

namespace Baton.Storage.Wal.Calls;

/// <summary>Tells a deleted container from lost blobs. Azure undeletes a container only while its name is free.</summary>
/// <remarks>
/// Provisioning may create a deleted container anew. Nothing may be written there, because the undelete discards it. The marker keeps the
/// real container from ever being empty, so the loss of its only other blob is still damage.
/// <code>
/// the container       no manifest needs it       a manifest needs it
/// has the marker      is used                    is used
/// has other blobs     is marked, and used        is marked, and used: it is of an earlier release, or has lost the marker
/// is empty            is marked, and used        is refused
/// does not exist      is created and marked      is refused. Here any manifest counts
/// </code>
/// </remarks>
/// <param name="client">The container.</param>
/// <param name="manifests">Reads all manifests. One that cannot be decoded is null.</param>
/// <param name="needsIt">Whether a manifest's log may have a blob here.</param>
internal sealed class LogContainer(
    BlobContainerClient client, Func<CancellationToken, IAsyncEnumerable<WalManifest?>> manifests, Func<WalManifest, bool> needsIt)
{
    /// <summary>An empty blob. Its name has no slash, so it is in no channel's folder.</summary>
    public const string Marker = "baton-container";

    private enum State
    {
        Marked,
        Unmarked,
        Empty,
        Absent,
    }

    public ServiceProblem Deleted => Problem("does not exist", "Undelete it.");

    private ServiceProblem Replaced => Problem(
        "is empty, although logs have blobs in it. It was probably deleted and created again",
        $"Delete the empty one with `az storage container delete {Account} --name {client.Name}`, and undelete the earlier one.");

    private string Account => $"--account-name {client.AccountName} --auth-mode login";

    public static bool IsAbsent(RequestFailedException failure) => failure.ErrorCode is "ContainerNotFound" or "ContainerBeingDeleted";

    /// <summary>Why the container is refused; null if it is not.</summary>
    /// <exception cref="RequestFailedException">A call failed.</exception>
    public async Task<ServiceProblem?> FindProblemAsync(CancellationToken ct) =>
        await ProblemOfAsync(await ReadStateAsync(ct).ConfigureAwait(false), ct).ConfigureAwait(false);

    /// <summary>Creates and marks the container, unless it is refused. Returns whether it can be used.</summary>
    /// <exception cref="RequestFailedException">A call failed.</exception>
    public async Task<bool> PrepareAsync(CancellationToken ct)
    {
        var state = await ReadStateAsync(ct).ConfigureAwait(false);
        if (await ProblemOfAsync(state, ct).ConfigureAwait(false) is not null)
        {
            return false;
        }

        if (state == State.Absent)
        {
            await client.CreateIfNotExistsAsync(cancellationToken: ct).ConfigureAwait(false);
        }

        if (state != State.Marked)
        {
            await client.GetAppendBlobClient(Marker).CreateIfNotExistsAsync(cancellationToken: ct).ConfigureAwait(false);
        }

        return true;
    }

    private async Task<ServiceProblem?> ProblemOfAsync(State state, CancellationToken ct)
    {
        try
        {
            return state switch
            {
                State.Absent when await manifests(ct).AnyAsync(ct).ConfigureAwait(false) => Deleted,
                State.Empty when await manifests(ct).AnyAsync(m => m is null || needsIt(m), ct).ConfigureAwait(false) => Replaced,
                _ => null,
            };
        }
        catch (RequestFailedException failure) when (failure.ErrorCode == "TableNotFound")
        {
            // No node has prepared this account yet.
            return null;
        }
    }

    private async Task<State> ReadStateAsync(CancellationToken ct)
    {
        try
        {
            await client.GetBlobClient(Marker).GetPropertiesAsync(cancellationToken: ct).ConfigureAwait(false);
            return State.Marked;
        }
        catch (RequestFailedException failure) when (IsAbsent(failure))
        {
            return State.Absent;
        }
        catch (RequestFailedException failure) when (failure.ErrorCode == BlobErrorCode.BlobNotFound)
        {
            var pages = client.GetBlobsAsync(new GetBlobsOptions(), ct).AsPages(pageSizeHint: 1);
            return await pages.AnyAsync(page => page.Values.Count > 0, ct).ConfigureAwait(false) ? State.Unmarked : State.Empty;
        }
    }

    private ServiceProblem Problem(string what, string firstStep) => new(
        ServiceProblem.Storage,
        "Blob",
        $"Container '{client.Name}' of storage account {client.AccountName} {what}. No record is lost while soft delete keeps it.",
        $"{firstStep} With the role Storage Blob Data Contributor, `az storage container list {Account} --include-deleted` shows its "
        + $"version, and `az storage container restore {Account} --name {client.Name} --deleted-version VERSION` undeletes it. "
        + "The cluster then recovers by itself.");
}
