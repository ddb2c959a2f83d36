using System.Text.Json;
using System.Text.Json.Serialization;

namespace Baton.Core.Api;

/// <summary><c>POST /replicas/steps</c>: steps of many recovery sessions, which the node runs in any order.</summary>
/// <param name="Steps">1 to <see cref="MaxSteps"/>.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record ReplicaStepsRequest(IReadOnlyList<ReplicaStep> Steps) : IRequestBody
{
    /// <summary>The most steps in one request.</summary>
    public const int MaxSteps = 500;
}

/// <summary>One step.</summary>
/// <param name="Channel">The channel.</param>
/// <param name="Step">The last segment of the step's own route, such as <c>connect</c>, or <see cref="History"/>.</param>
/// <param name="Request">The body of that route; for <see cref="History"/> a <see cref="ChannelHistoryRequest"/>.</param>
[JsonUnmappedMemberHandling(JsonUnmappedMemberHandling.Disallow)]
public sealed record ReplicaStep(string Channel, string Step, JsonElement Request)
{
    /// <summary>The step that a channel's leader serves.</summary>
    public const string History = "history";
}

/// <summary>The query of <c>GET /channels/{ch}/history</c>, as the request of a step.</summary>
/// <param name="Lsn">The record to return, if any.</param>
/// <param name="VerifySnapshot">Whether to read and verify the newest snapshot.</param>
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
