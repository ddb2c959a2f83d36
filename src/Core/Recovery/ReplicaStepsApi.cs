using System.Text.Json;
using System.Text.Json.Serialization;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;

namespace Baton.Core.Recovery;

/// <summary><c>POST /replicas/steps</c>: steps of many recovery sessions, which the node runs in any order.</summary>
/// <param name="Steps">1 to <see cref="MaxSteps"/>.</param>
/// <schema name="steps">minItems: 1, maxItems: 500</schema>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record ReplicaStepsRequest(IReadOnlyList<ReplicaStep> Steps) : IRequestBody
{
    /// <summary>The most steps in one request.</summary>
    public const int MaxSteps = 500;
}

/// <summary>One step.</summary>
/// <param name="Channel">The channel.</param>
/// <param name="Step">The last segment of the step's own route, such as <c>connect</c> or <c>history</c>.</param>
/// <param name="Request">The body of that route, or the query of <c>history</c>.</param>
/// <schema name="request">
/// anyOf: [{$ref: ReplicaConnectRequest}, {$ref: ReplicaSessionRequest}, {$ref: ReplicaPositionRequest}, {$ref: ReplicaCatchUpRequest},
/// {$ref: ReplicaTruncateRequest}, {$ref: ReplicaRebuildRequest}, {$ref: ChannelHistoryRequest}]
/// </schema>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record ReplicaStep(string Channel, string Step, JsonElement Request)
{
    /// <summary>The step that a channel's leader serves.</summary>
    public const string History = "history";
}

/// <summary>The query of <c>GET /channels/{ch}/history</c>, as the request of a step.</summary>
/// <param name="Lsn">The record to return.</param>
/// <param name="VerifySnapshot">Reads and verifies the newest snapshot.</param>
/// <schema name="lsn">minimum: 1</schema>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record ChannelHistoryRequest(long? Lsn = null, bool VerifySnapshot = false) : IRequestBody;

/// <summary>One line of the response.</summary>
/// <param name="Index">The step's position in the request.</param>
/// <param name="Response">What the step's own route returns, if the step has succeeded.</param>
/// <param name="Problem">Otherwise its error.</param>
public sealed record ReplicaStepResult(int Index, JsonElement? Response = null, Problem? Problem = null)
{
    /// <summary>The response's content type.</summary>
    public const string MediaType = "application/x-ndjson";
}
