using System.Text.Json.Serialization;
using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Json;

namespace Baton.Core.Monitoring.Drill;

/// <summary><c>POST /api/nodes/{nodeId}/drill</c>: a node is to fail on purpose.</summary>
/// <param name="OutageMs">For how long it is as if gone, up to <see cref="LongestOutageMs"/>.</param>
/// <param name="DryRun">Only says whether the cluster can bear it. The query may say it instead.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record DrillRequest(
    int OutageMs = DrillRequest.UsualOutageMs, [property: JsonConverter(typeof(TrueOrFalse))] bool? DryRun = null) : IRequestBody
{
    /// <summary>Longer than any silence that a cluster should bear, so that it must act.</summary>
    public const int UsualOutageMs = 10_000;

    /// <summary>The shortest that anybody would notice.</summary>
    public const int ShortestOutageMs = 1_000;

    /// <summary>Well below the time after which a node that reaches nobody ends.</summary>
    public const int LongestOutageMs = 30_000;
}

/// <summary>Answer of a drill: 202 where it has begun, 200 of a dry run.</summary>
/// <param name="NodeId">The node.</param>
/// <param name="Preconditions">What must hold, and whether it does.</param>
/// <param name="DrillId">The drill that has begun; absent in a dry run.</param>
public sealed record DrillView(string NodeId, IReadOnlyList<Precondition> Preconditions, string? DrillId = null);

/// <summary><c>POST /outage</c> of a node: the control plane only.</summary>
/// <param name="Ms">For how long it is as if gone.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record OutageRequest(int Ms) : IRequestBody;

/// <summary><c>PUT /api/drills/{drillId}</c>: what the clients of a drill saw, for the timeline.</summary>
/// <param name="NodeId">The node that failed.</param>
/// <param name="Channel">Where the clients wrote.</param>
/// <param name="NewLeader">Who led it instead; absent where nobody took over.</param>
/// <param name="Acknowledged">Writes that were acknowledged.</param>
/// <param name="LongestGapMs">The longest time between two of them.</param>
/// <param name="Errors">Requests that ended in an error.</param>
/// <param name="Lost">Acknowledged writes that are not in the log.</param>
/// <param name="Doubled">Writes that are there more than once.</param>
/// <param name="Misplaced">Writes that stand behind a later one.</param>
/// <param name="Restored">Whether the node leads again what it led.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record DrillReport(
    string NodeId,
    string Channel,
    string? NewLeader,
    int Acknowledged,
    long LongestGapMs,
    int Errors,
    int Lost,
    int Doubled,
    int Misplaced,
    bool Restored) : IRequestBody
{
    /// <summary>The promises that were not kept, as sentences.</summary>
    [JsonIgnore]
    public IReadOnlyList<string> Broken =>
    [
        .. NewLeader is null ? (string[])["no other node took over"] : [],
        .. Errors > 0 ? (string[])[$"clients saw {Errors} errors"] : [],
        .. Lost > 0 ? (string[])[$"{Lost} acknowledged writes are lost"] : [],
        .. Doubled > 0 ? (string[])[$"{Doubled} writes are duplicated"] : [],
        .. Misplaced > 0 ? (string[])[$"{Misplaced} writes are out of order"] : [],
        .. !Restored ? (string[])["the node did not get its leaderships back"] : [],
    ];
}
