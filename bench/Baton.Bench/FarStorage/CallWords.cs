using Baton.DevHost.Chaos;

namespace Baton.Bench.FarStorage;

/// <summary>Says what a storage call does for a channel that gets another leader.</summary>
internal static class CallWords
{
    public const string WriteState = "write the state";
    public const string Append = "append to the log";

    /// <summary>What a call does with the cluster's state; null for none, and for a look whether it has changed.</summary>
    public static string? OfState(StorageCall call)
    {
        var (path, query) = Split(call);
        return !path.Contains("/ClusterState(", StringComparison.Ordinal) || query.Contains("$select", StringComparison.Ordinal) ? null
            : call.Method == "GET" ? "read the state"
            : WriteState;
    }

    /// <summary>What a call does with the manifest and the blobs of a channel; null where it does nothing with them.</summary>
    public static string? OfLog(StorageCall call, string channel)
    {
        var (path, query) = Split(call);
        bool Has(string text) => path.Contains(text, StringComparison.Ordinal);
        return Has($"/WalManifests(PartitionKey='{channel}'") ? (call.Method == "GET" ? "read the manifest" : "write the manifest")
            : Has($"/snapshots/{channel}/") ? $"{Verb(call, query)} a snapshot"
            : !Has($"/wal/{channel}/") ? null
            : query.Contains("comp=appendblock", StringComparison.Ordinal) ? Append
            : $"{Verb(call, query)} the segment of term {Term(path)}";
    }

    private static string Verb(StorageCall call, string query) => call.Method switch
    {
        "GET" => "read",
        "HEAD" => "get the properties of",
        "DELETE" => "delete",
        _ when query.Contains("comp=seal", StringComparison.Ordinal) => "seal",
        _ when query.Contains("comp=appendblock", StringComparison.Ordinal) => "append to",
        _ => "create",
    };

    // <term, 10 digits>-<first LSN, 20 digits>.seg
    private static string Term(string path) => path[(path.LastIndexOf('/') + 1)..].Split('-')[0].TrimStart('0');

    private static (string Path, string Query) Split(StorageCall call)
    {
        var target = Uri.UnescapeDataString(call.Target);
        var end = target.IndexOf('?', StringComparison.Ordinal);
        return end < 0 ? (target, "") : (target[..end], target[end..]);
    }
}
