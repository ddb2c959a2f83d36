using System.Text.Json.Serialization;

namespace Baton.Cli.Monitoring.Timeline;

/// <summary>An entry of <c>GET /api/timeline</c>.</summary>
/// <param name="Id">Unique for one happening.</param>
/// <param name="Kind">What it is.</param>
/// <param name="At">When (UTC).</param>
/// <param name="Summary">One sentence.</param>
/// <param name="OperationId">The operation it belongs to, if any.</param>
/// <param name="Steps">Timings, where there are steps.</param>
internal sealed record TimelineEntry(
    string Id, string Kind, DateTimeOffset At, string Summary, string? OperationId = null, IReadOnlyList<TimelineStep>? Steps = null)
{
    /// <summary>Who ordered it, if they said so.</summary>
    public string? By { get; init; }

    /// <summary>Why, if they said so.</summary>
    public string? Reason { get; init; }

    /// <inheritdoc cref="Core.Monitoring.Audit.ChangeEntry.Was"/>
    public IReadOnlyList<string>? Was { get; init; }

    /// <inheritdoc cref="Core.Monitoring.Audit.ChangeEntry.Undo"/>
    public IReadOnlyList<string>? Undo { get; init; }

    /// <inheritdoc cref="Core.Monitoring.Audit.ChangeEntry.Omitted"/>
    public long? Omitted { get; init; }

    /// <summary>Both, as people read them behind the summary, which may have the reason already; empty where nothing was said.</summary>
    [JsonIgnore]
    public string Order =>
        (By is null ? "" : $" By {By}.")
        + (Reason is null || Summary.Contains(Reason, StringComparison.Ordinal) ? "" : $" Reason: {Reason}");
}

/// <summary>A step of an entry and how long it took.</summary>
internal sealed record TimelineStep(string Name, double ElapsedMs, string? Detail = null);
