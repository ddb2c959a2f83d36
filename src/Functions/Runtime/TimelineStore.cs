using System.Security.Cryptography;
using System.Text;
using Baton.Core.Cluster.Operations;
using Baton.Edge.Hosting;
using Baton.Storage.Status;

namespace Baton.Functions.Runtime;

/// <summary>An event in <c>GET /api/timeline</c>. Writing the same id and time twice leaves one row.</summary>
/// <schema name="id">description: Unique per event. Writing the entry twice keeps one row.</schema>
/// <schema name="kind">description: 'The kind of event: `failover`, `moved`, `promotionFinished` and so on.'</schema>
/// <schema name="summary">description: One sentence for an operator.</schema>
/// <schema name="operationId">description: 'The operation it belongs to, if any.'</schema>
/// <schema name="steps">description: 'Timings, if the event has steps.'</schema>
internal sealed record TimelineEntry(
    string Id,
    string Kind,
    DateTimeOffset At,
    string Summary,
    string? OperationId = null,
    IReadOnlyList<TimelineStep>? Steps = null)
{
    /// <summary>The command's verified principal. What the caller says of itself follows as <c>(client: …)</c>.</summary>
    public string? By { get; init; }

    /// <summary>The command's reason, if given.</summary>
    public string? Reason { get; init; }

    /// <summary>The old values of a destructive change.</summary>
    /// <inheritdoc cref="Core.Monitoring.Audit.ChangeEntry.Was"/>
    public IReadOnlyList<string>? Was { get; init; }

    /// <summary>The <c>baton</c> commands that undo it, in order, quoted for bash.</summary>
    /// <inheritdoc cref="Core.Monitoring.Audit.ChangeEntry.Undo"/>
    public IReadOnlyList<string>? Undo { get; init; }

    /// <summary>How many changes of a burst have their undo only in a node's log.</summary>
    /// <inheritdoc cref="Core.Monitoring.Audit.ChangeEntry.Omitted"/>
    public long? Omitted { get; init; }

    public TimelineEntry RequestedBy(OrderNote? author) => this with { By = author?.By, Reason = author?.Reason };
}

/// <summary>A step of an event and its duration.</summary>
internal sealed record TimelineStep(string Name, long ElapsedMs, string? Detail = null);

/// <summary>The values of <see cref="TimelineEntry.Kind"/>.</summary>
internal static class TimelineKinds
{
    public const string PromotionStarted = "promotionStarted";
    public const string PromotionFinished = "promotionFinished";
    public const string Failover = "failover";
    public const string Moved = "moved";
    public const string NodeRemoved = "nodeRemoved";
    public const string Drill = "drill";
    public const string Rebalanced = "rebalanced";
    public const string TopicRestored = "topicRestored";
    public const string Reconciled = "reconciled";
    public const string ConfigurationApplied = "configurationApplied";
    public const string HookFailed = "hookFailed";
    public const string DeadLetter = "deadLetter";
    public const string Paused = "paused";
    public const string Resumed = "resumed";
    public const string OperationFailed = "operationFailed";

    /// <summary>A node was drained or undrained.</summary>
    public const string NodeDrained = "nodeDrained";

    /// <summary>The outcome of a scheduled switchover between clusters.</summary>
    public const string Switchover = "switchover";

    /// <summary>A damaged log was rewritten, or the rewrite failed.</summary>
    public const string Repair = "repair";

    /// <summary>A join was rejected, because another process has the node's id.</summary>
    public const string NodeRefused = "nodeRefused";

    /// <summary>A configuration that arrived by replication was rejected.</summary>
    public const string ConfigurationRefused = "configurationRefused";

    /// <summary>Another cluster was promoted in this one's place.</summary>
    public const string Superseded = "superseded";

    /// <summary>The witness listed or removed the secondary, or decided on a promotion.</summary>
    public const string Witness = "witness";

    /// <summary>A webhook was delivered after a <see cref="HookFailed"/> entry.</summary>
    public const string HookDelivered = "hookDelivered";

    /// <summary>The veto hook rejected a planned promotion, or was skipped.</summary>
    public const string PromotionVeto = "promotionVeto";

    /// <summary>A pause deferred a failover.</summary>
    public const string HeldBack = "heldBack";

    /// <summary>A command that has no kind of its own.</summary>
    public const string Ordered = "ordered";
}

/// <summary>Table <c>Timeline</c>: append-only; row keys run backwards in time, so that the newest come first.</summary>
internal sealed class TimelineStore(ControlPlaneTables tables, RecordedTexts texts)
{
    /// <summary>The most entries in a response.</summary>
    public const int MaxEntries = 1000;

    /// <summary>Adds an entry, with its text on one line and in Kafka's names. It is idempotent.</summary>
    public async Task AddAsync(TimelineEntry entry, CancellationToken cancellationToken)
    {
        var summary = await texts.RewriteAsync(entry.Summary, cancellationToken);
        var steps = new List<TimelineStep>();
        foreach (var step in entry.Steps ?? [])
        {
            steps.Add(step.Detail is null ? step : step with { Detail = await texts.RewriteAsync(step.Detail, cancellationToken) });
        }

        var shown = entry with { Id = OneLine.Of(entry.Id), Summary = OneLine.Of(summary), Steps = entry.Steps is null ? null : steps };
        await TimelineRow.AddAsync(tables.Timeline, entry.At, KeyOf(entry.Id), shown, cancellationToken);
    }

    /// <summary>The newest entries.</summary>
    public Task<IReadOnlyList<TimelineEntry>> ReadAsync(int last, CancellationToken cancellationToken) =>
        TimelineRow.ReadAsync<TimelineEntry>(tables.Timeline, last, cancellationToken);

    // An id may come from an external monitor, and a row key allows only some characters.
    private static string KeyOf(string id) =>
        id.Length <= 200 && id.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-')
            ? id
            : Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(id)));
}
