using System.Globalization;

namespace Baton.Bench.Idle;

internal enum StorageKind
{
    TableRead,
    TableQuery,
    TableWrite,
    BlobRead,
    BlobWrite,
    Queue,
}

/// <summary>Transactions of one kind on one table or container, as Azurite got them.</summary>
/// <param name="What">The table, the container or the queue.</param>
/// <param name="Kind">As Azure's price list has them.</param>
/// <param name="OfHub">On the task hub: the Durable extension's own.</param>
/// <param name="ByNodes">How many came from nodes.</param>
/// <param name="ByApp">How many came from the function app and its host.</param>
internal sealed record StorageUse(string What, StorageKind Kind, bool OfHub, int ByNodes, int ByApp)
{
    /// <summary>As in <c>host.json</c>.</summary>
    public const string Hub = "BatonOperations";

    /// <summary>What is sent like a write, and has the price of a read.</summary>
    private static readonly string[] Others = ["comp=lease", "comp=metadata", "comp=properties"];

    /// <summary>Reads what Azurite has written.</summary>
    /// <param name="file">Its log. What came by way of <see cref="DevHost.Chaos.Network.StorageRelay"/> is the nodes'.</param>
    /// <param name="connectionString">Says which of its ports has which service.</param>
    /// <param name="window">What counts.</param>
    public static IReadOnlyList<StorageUse> Read(string file, string connectionString, Window window)
    {
        var services = connectionString.Split(';').Select(p => p.Split('=', 2))
            .Where(p => p[0].EndsWith("Endpoint", StringComparison.Ordinal))
            .ToDictionary(p => new Uri(p[1]).Port.ToString(CultureInfo.InvariantCulture), p => p[0], StringComparer.Ordinal);
        var requests = from line in File.ReadLines(file).Select(l => l.Split(' ', 5))
                       where window.Has(long.Parse(line[0], CultureInfo.InvariantCulture))
                       let address = new Uri(new Uri("http://azurite"), line[4])
                       let path = Uri.UnescapeDataString(address.AbsolutePath).Split('/')
                       let resource = path.ElementAtOrDefault(2) ?? ""
                       let what = resource.Split('(')[0]
                       let kind = KindOf(services[line[1]], line[3], resource, address.Query)
                       where kind is not null
                       let ofHub = what.StartsWith(Hub, StringComparison.OrdinalIgnoreCase)
                       group !line[2].EndsWith($":{line[1]}", StringComparison.Ordinal) by (what, kind.Value, ofHub) into same
                       select new StorageUse(
                           same.Key.what, same.Key.Value, same.Key.ofHub, same.Count(isNode => isNode), same.Count(isNode => !isNode));
        return [.. requests.OrderBy(u => u.OfHub).ThenBy(u => u.Kind).ThenByDescending(u => u.ByNodes + u.ByApp)];
    }

    // https://learn.microsoft.com/azure/storage/blobs/map-rest-apis-transaction-categories; null: free.
    private static StorageKind? KindOf(string service, string method, string resource, string query) => service switch
    {
        "TableEndpoint" when method != "GET" => StorageKind.TableWrite,
        "TableEndpoint" when resource.Contains("PartitionKey=", StringComparison.Ordinal) => StorageKind.TableRead,
        "TableEndpoint" => StorageKind.TableQuery,
        "QueueEndpoint" => StorageKind.Queue,
        _ when method == "DELETE" => null,
        _ when query.Contains("comp=list", StringComparison.Ordinal) => StorageKind.BlobWrite,
        _ when method != "PUT" || Others.Any(o => query.Contains(o, StringComparison.Ordinal)) => StorageKind.BlobRead,
        _ => StorageKind.BlobWrite,
    };
}
