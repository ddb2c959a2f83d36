using Baton.Cluster.Tests.Harness.Clusters;

namespace Baton.Cluster.Tests.Log.Aged;

/// <summary>A call that storage has served, with the size of its response.</summary>
internal sealed record StorageCall(string Method, string Address, long Bytes)
{
    public bool IsListing => Has("comp=list");

    /// <summary>Azure bills listings as blob writes. Deletions are free, and a table call costs 1/170.</summary>
    public bool IsBilledWrite => IsListing || (Method == "PUT" && (Has("/wal/") || Has("/snapshots/")));

    /// <summary>The calls at region a during some work, while <paramref name="counts"/> holds.</summary>
    public static async Task<List<StorageCall>> DuringAsync(TestCluster cluster, Func<Task> work, Func<bool>? counts = null)
    {
        List<StorageCall> calls = [];
        cluster.A.Storage.OnServed = (request, response) =>
        {
            if (counts?.Invoke() != false)
            {
                var address = Uri.UnescapeDataString(request.RequestUri!.PathAndQuery);
                calls.Add(new StorageCall(request.Method.Method, address, response.Content.Headers.ContentLength ?? 0));
            }
        };
        await work();
        cluster.A.Storage.OnServed = null;
        return calls;
    }

    public bool Has(string part) => Address.Contains(part, StringComparison.Ordinal);
}
