namespace Baton.Core.Cluster.Operations;

/// <summary>How an operation stands.</summary>
public enum OperationStatus
{
    /// <summary>At work, or waiting for its next attempt.</summary>
    Running,

    /// <summary>Done.</summary>
    Succeeded,

    /// <summary>Given up, with an error.</summary>
    Failed,

    /// <summary>Ended by an operator.</summary>
    Terminated,
}

/// <summary>One step of an operation, recorded before it starts.</summary>
/// <param name="Name">The same name in code, API, timeline and docs.</param>
/// <param name="At">When it began (UTC).</param>
/// <param name="Detail">What it is doing or did.</param>
public sealed record OperationStep(string Name, DateTimeOffset At, string? Detail = null);

/// <summary><c>GET /api/operations/{id}</c>: the record that outlives any orchestration instance.</summary>
/// <param name="Id">Its id.</param>
/// <param name="Kind">The orchestration's name.</param>
/// <param name="Status">How it stands.</param>
/// <param name="Attempt">The current attempt; instance ids are {id}-{attempt}.</param>
/// <param name="StartedAt">When it was requested (UTC).</param>
/// <param name="FinishedAt">When it ended (UTC).</param>
/// <param name="Steps">Its steps so far.</param>
/// <param name="Error">Why it failed; while it runs, why the last attempt failed.</param>
public sealed record Operation(
    string Id,
    string Kind,
    OperationStatus Status,
    int Attempt,
    DateTimeOffset StartedAt,
    DateTimeOffset? FinishedAt,
    IReadOnlyList<OperationStep> Steps,
    Runtime.Errors.Problem? Error = null)
{
    /// <summary>The verified principal that requested it. What the caller says of itself follows as <c>(client: …)</c>.</summary>
    public string? By { get; init; }

    /// <summary>Why, if they said so.</summary>
    public string? Reason { get; init; }

    /// <summary>
    /// Of a change of the replicate configuration that has succeeded: what its request is answered with, a promotion's report included.
    /// </summary>
    public Http.Messages.UpdateReplicateConfigurationResponse? Result { get; init; }
}
