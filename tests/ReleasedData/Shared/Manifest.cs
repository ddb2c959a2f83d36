using System.Text.Json.Nodes;

namespace Baton.ReleasedData;

/// <summary>What a data folder holds, in the words of those who were answered so.</summary>
/// <param name="WrittenBy">The commit that wrote it.</param>
/// <param name="UnderWay">Ids of the operations of cluster a that were not over.</param>
/// <param name="Facts">Single values that the test needs, by name.</param>
/// <param name="Exchanges">Requests and their answers.</param>
public sealed record Manifest(
    string WrittenBy, IReadOnlyList<string> UnderWay, IReadOnlyDictionary<string, JsonNode> Facts, IReadOnlyList<Exchange> Exchanges);

/// <summary>
/// A request and what it was answered when the data was written: what every later version must answer from that data too. Members that may
/// differ are left out of the answer.
/// </summary>
/// <param name="Promise">Which promise it is about.</param>
/// <param name="Cluster">The cluster that is asked.</param>
/// <param name="At"><c>controlPlane</c>, <c>gateway</c>, or the channel whose leader is asked.</param>
/// <param name="Method">GET, POST or PUT.</param>
/// <param name="Path">The path with its query, without a slash before it.</param>
/// <param name="Status">The answer's status.</param>
/// <param name="Answer">The answer's body.</param>
/// <param name="Body">The request's body.</param>
/// <param name="Stamp">The value of <c>X-Baton-Producer</c>.</param>
public sealed record Exchange(
    string Promise,
    string Cluster,
    string At,
    string Method,
    string Path,
    int Status,
    JsonNode? Answer,
    JsonNode? Body = null,
    string? Stamp = null);

/// <summary>A record as a Kafka consumer sees it. Headers are <c>name=value</c>, joined by commas.</summary>
public sealed record KafkaRecord(long Offset, long TimestampMs, string? Key, string? Value, string Headers);
