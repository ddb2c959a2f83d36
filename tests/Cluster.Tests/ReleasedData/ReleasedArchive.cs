using System.Formats.Tar;
using System.IO.Compression;
using System.Text;
using System.Text.Json;
using System.Text.Json.Nodes;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Core.Runtime.Json;
using Baton.ReleasedData;

namespace Baton.Cluster.Tests.ReleasedData;

/// <summary>A folder of tests/ReleasedData in memory. It turns Azurite's databases into the test cluster's models.</summary>
internal sealed class ReleasedArchive
{
    /// <summary>The tables of Durable's task hub begin so. The test cluster has a hub of its own.</summary>
    private const string TaskHub = "BatonOperations";

    private readonly Dictionary<string, byte[]> _files = new(StringComparer.Ordinal);

    public ReleasedArchive(string commit)
    {
        var path = Path.Combine(DocsPage.Root, "tests", "ReleasedData", commit, "clusters");
        Manifest = JsonSerializer.Deserialize<Manifest>(File.ReadAllText($"{path}.json"), BatonJson.Options)!;
        using var tar = new TarReader(new GZipStream(File.OpenRead($"{path}.tar.gz"), CompressionMode.Decompress));
        while (tar.GetNextEntry() is { } entry)
        {
            var bytes = new byte[entry.Length];
            entry.DataStream?.ReadExactly(bytes);
            _files[entry.Name["./".Length..]] = bytes;
        }
    }

    public Manifest Manifest { get; }

    /// <summary>A cluster's storage, its nodes' replicas and its replication secret.</summary>
    public RegionImage ImageOf(Region region)
    {
        var secrets = JsonNode.Parse(_files[$"secrets-{region.Id}.json"])!;
        var name = (string)secrets["account"]!["name"]!;
        var account = new ModelAccount(name, region.Client.Cluster.Test);
        LoadBlobs("azurite", name, account);
        LoadTables(name, account);
        var disks = region.Nodes.ToDictionary(node => node.Host, node => DiskOf(node.Host), StringComparer.Ordinal);
        return new RegionImage(account, disks, TimeSpan.Zero) { ReplicationSecret = (string)secrets["replicationSecret"]! };
    }

    /// <summary>Adds the witness's blob to an account that has its container.</summary>
    public void LoadWitness(ModelAccount account) => LoadBlobs("witness/azurite", "batonwitness", account);

    private static void Create(ModelAccount account, HttpRequestMessage request, string body)
    {
        using var response = account.Serve(request, Encoding.UTF8.GetBytes(body));
        Assert.True(response.IsSuccessStatusCode || (int)response.StatusCode == 409, $"{request.RequestUri}: {response.StatusCode}");
    }

    private static IEnumerable<JsonNode> RowsOf(JsonNode database, string collection) =>
        database["collections"]!.AsArray().Single(c => (string)c!["name"]! == collection)!["data"]!.AsArray().Select(row => row!);

    private void LoadBlobs(string folder, string name, ModelAccount account)
    {
        var database = JsonNode.Parse(_files[$"{folder}/__azurite_db_blob__.json"])!;
        foreach (var container in RowsOf(database, "$CONTAINERS_COLLECTION$").Where(row => (string)row["accountName"]! == name))
        {
            var url = $"http://storage/{account.Name}/{container["name"]}?restype=container";
            using var request = new HttpRequestMessage(HttpMethod.Put, url);
            Create(account, request, "");
        }

        foreach (var row in RowsOf(database, "$BLOBS_COLLECTION$").Where(row => (string)row["accountName"]! == name))
        {
            account.Blobs((string)row["containerName"]!)[(string)row["name"]!] = BlobOf(folder, row);
        }
    }

    private ModelBlob BlobOf(string folder, JsonNode row)
    {
        var properties = row["properties"]!;
        var blob = new ModelBlob((string)properties["blobType"]!, (string)properties["contentType"]!)
        {
            ETag = (string)properties["etag"]!,
            Modified = (DateTimeOffset)properties["lastModified"]!,
            IsSealed = (bool?)properties["isSealed"] == true,
        };

        // A blob that was uploaded at once has no list of blocks.
        var blocks = (row["committedBlocksInOrder"]?.AsArray() ?? []).Prepend(row);
        foreach (var extent in blocks.Select(block => block!["persistency"]).OfType<JsonNode>())
        {
            blob.Append(_files[$"{folder}/__blobstorage__/{extent["id"]}"].AsSpan((int)extent["offset"]!, (int)extent["count"]!));
        }

        Assert.Equal((int)properties["contentLength"]!, blob.Length);
        return blob;
    }

    private void LoadTables(string name, ModelAccount account)
    {
        var database = JsonNode.Parse(_files["azurite/__azurite_db_table__.json"])!;
        var tables = RowsOf(database, "$TABLES_COLLECTION$").Where(row => (string)row["account"]! == name).Select(row => $"{row["table"]}");
        foreach (var table in tables.Where(table => !table.StartsWith(TaskHub, StringComparison.Ordinal)))
        {
            using var request = new HttpRequestMessage(HttpMethod.Post, $"http://storage/{account.Name}/Tables");
            Create(account, request, $$"""{"TableName":"{{table}}"}""");
            foreach (var row in RowsOf(database, $"{name}${table}"))
            {
                var key = new ModelRowKey((string)row["PartitionKey"]!, (string)row["RowKey"]!);
                var properties = ModelRow.Parse(JsonSerializer.SerializeToUtf8Bytes(row["properties"]));
                properties.Remove("PartitionKey");
                properties.Remove("RowKey");
                var written = ModelRow.ParseTime((string)row["lastModifiedTime"]!);
                account.Table(table)!.Set(key, new ModelRow(key, properties, written, (string)row["eTag"]!));
            }
        }
    }

    private ModelReplicaDisk DiskOf(string node)
    {
        var disk = new ModelReplicaDisk();
        foreach (var (path, bytes) in _files.Where(file => file.Key.StartsWith($"replicas/{node}/__blocks/", StringComparison.Ordinal)))
        {
            if (int.TryParse(Path.GetFileNameWithoutExtension(path), provider: null, out var file))
            {
                disk.Write(file, 0, [bytes]);
                disk.Flush(file);
            }
        }

        return disk;
    }
}
