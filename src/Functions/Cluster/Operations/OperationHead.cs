using System.Globalization;
using Azure;
using Baton.Core.Cluster.Operations;
using Baton.Core.Runtime.Errors;

namespace Baton.Functions.Cluster.Operations;

/// <summary>The head row of an operation.</summary>
/// <param name="Id">The same work always has the same id.</param>
/// <param name="Kind">The name of its orchestration.</param>
/// <param name="Status">The status of the current run.</param>
/// <param name="Attempt">The current attempt.</param>
/// <param name="FirstAttempt">The first attempt of this run; above 1 after the operation was reopened.</param>
/// <param name="Requests">How often it was requested in this run.</param>
/// <param name="StartedAt">When this run was requested.</param>
/// <param name="AttemptAt">When the current attempt was decided.</param>
/// <param name="FinishedAt">When it ended.</param>
/// <param name="Error">Why it failed.</param>
/// <param name="Place">Its row key in the index by time; null if a version without the index wrote it last.</param>
/// <param name="ETag">The row's version.</param>
internal sealed record OperationHead(
    string Id,
    string Kind,
    OperationStatus Status,
    int Attempt,
    int FirstAttempt,
    long Requests,
    DateTimeOffset StartedAt,
    DateTimeOffset AttemptAt,
    DateTimeOffset? FinishedAt,
    ApiError? Error,
    string? Place,
    ETag ETag)
{
    /// <summary>Who requested this run and why, if given.</summary>
    public OrderNote? Order { get; init; }

    /// <summary>Its deletion has begun, and its other rows may be gone: <see cref="OperationDeletion"/>.</summary>
    public bool Expired { get; init; }

    /// <summary>The orchestration instance of the current attempt.</summary>
    public string InstanceId => $"{Id}-{Attempt}";

    /// <summary>False for an instance from before the operation was reopened.</summary>
    public bool IsAttemptOfThisRun(string instanceId) => instanceId.StartsWith($"{Id}-", StringComparison.Ordinal)
        && int.TryParse(instanceId.AsSpan(Id.Length + 1), NumberStyles.None, CultureInfo.InvariantCulture, out var attempt)
        && attempt >= FirstAttempt;

    /// <summary>Also true between attempts.</summary>
    public bool Running => Status == OperationStatus.Running;
}
