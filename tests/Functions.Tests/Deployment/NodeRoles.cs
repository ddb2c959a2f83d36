using System.Collections.Concurrent;
using Azure;
using Azure.Core;
using Azure.Core.Pipeline;
using Baton.Storage;

namespace Baton.Functions.Tests.Deployment;

/// <summary>
/// Rejects the storage calls that a node's role assignments do not cover, since Azurite has no roles. Creating a container or a table
/// counts as a call on the account.
/// </summary>
/// <param name="assignments">Role and scope of each.</param>
internal sealed class NodeRoles(IReadOnlyList<(string Role, string Scope)> assignments) : HttpPipelineSynchronousPolicy
{
    /// <summary>The rejected calls, except those that create a container or a table.</summary>
    public ConcurrentQueue<string> Rejected { get; } = new();

    /// <summary>Those of the template.</summary>
    public static async Task<NodeRoles> DeployedAsync() =>
        new([.. (await AzdEnvironment.Plain.Value).Main.Assignments.Where(a => a.Who == "nodes").Select(a => (a.Role, a.Scope))]);

    /// <summary>Creates the containers and tables that the template creates.</summary>
    public static async Task ProvisionAsync(string connectionString)
    {
        var infra = (await AzdEnvironment.Plain.Value).Main;
        var storage = BatonStorage.Open(new StorageOptions { ConnectionString = connectionString });
        await Task.WhenAll(infra.Names("Microsoft.Storage/storageAccounts/blobServices/containers")
            .Select(name => storage.Blobs.GetBlobContainerClient(name).CreateIfNotExistsAsync()));
        await Task.WhenAll(infra.Names("Microsoft.Storage/storageAccounts/tableServices/tables")
            .Select(name => storage.Tables.CreateTableIfNotExistsAsync(name)));
    }

    /// <summary>The account as a node sees it.</summary>
    public BatonStorage Open(string connectionString) => BatonStorage.Open(
        new StorageOptions { ConnectionString = connectionString },
        tables => tables.AddPolicy(this, HttpPipelinePosition.PerCall),
        blobs => blobs.AddPolicy(this, HttpPipelinePosition.PerCall));

    public override void OnSendingRequest(HttpMessage message)
    {
        // /account/container/blob, or /account/table(keys)
        var path = message.Request.Uri.ToUri().AbsolutePath.Split('/', StringSplitOptions.RemoveEmptyEntries);
        var scope = path[1].Split('(')[0];
        var reads = message.Request.Method == RequestMethod.Get || message.Request.Method == RequestMethod.Head;
        var creates = scope == "Tables" || (!reads && message.Request.Uri.Query.Contains("restype=container", StringComparison.Ordinal));
        if (!creates && assignments.Any(a => a.Scope == scope && (reads || a.Role.EndsWith("Contributor", StringComparison.Ordinal))))
        {
            return;
        }

        if (!creates)
        {
            Rejected.Enqueue($"{message.Request.Method} {scope}");
        }

        throw new RequestFailedException(403, $"No role covers {scope}.", "AuthorizationPermissionMismatch", innerException: null);
    }
}
