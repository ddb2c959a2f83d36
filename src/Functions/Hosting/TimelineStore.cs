using System.Security.Cryptography;
using System.Text;
using Baton.Core.Operations;
using Baton.Edge.Hosting;
using Baton.Storage.Status;

namespace Baton.Functions.Hosting;

/// <summary>Something that happened to the cluster: <c>GET /api/timeline</c>.</summary>
/// <param name="Id">Unique for one happening: writing it twice keeps one row.</param>
/// <param name="Kind">What it is: see <see cref="TimelineKinds"/>.</param>
/// <param name="At">When (UTC).</param>
/// <param name="Summary">One sentence for an operator.</param>
/// <param name="OperationId">The operation it belongs to, if any.</param>
/// <param name="Steps">Timings, where there are steps.</param>
internal sealed record TimelineEntry(
    string Id,
    string Kind,
    DateTimeOffset At,
    string Summary,
    string? OperationId = null,
    IReadOnlyList<TimelineStep>? Steps = null)
{
    /// <summary>Who ordered it, if they said so.</summary>
    public string? By { get; init; }

    /// <summary>Why, if they said so.</summary>
    public string? Reason { get; init; }

    /// <inheritdoc cref="Core.Audit.ChangeEntry.Was"/>
    public IReadOnlyList<string>? Was { get; init; }

    /// <inheritdoc cref="Core.Audit.ChangeEntry.Undo"/>
    public IReadOnlyList<string>? Undo { get; init; }

    /// <inheritdoc cref="Core.Audit.ChangeEntry.Omitted"/>
    public long? Omitted { get; init; }

    /// <summary>The same with who ordered it, and why.</summary>
    public TimelineEntry OrderedBy(OrderNote? order) => this with { By = order?.By, Reason = order?.Reason };
}

/// <summary>A step of a happening and how long it took.</summary>
internal sealed record TimelineStep(string Name, long ElapsedMs, string? Detail = null);

/// <summary>Kinds of <see cref="TimelineEntry"/>.</summary>
internal static class TimelineKinds
{
    /// <summary>A forced promotion has fenced in.</summary>
    public const string PromotionStarted = "promotionStarted";

    /// <summary>A forced promotion is done.</summary>
    public const string PromotionFinished = "promotionFinished";

    /// <summary>Channels got new leaders.</summary>
    public const string Failover = "failover";

    /// <summary>A channel was moved because an operator wanted it to.</summary>
    public const string Moved = "moved";

    /// <summary>An operator removed a node.</summary>
    public const string NodeRemoved = "nodeRemoved";

    /// <summary>An operator has moved everything off a node that stays, or lets it lead again.</summary>
    public const string NodeDrained = "nodeDrained";

    /// <summary>What became of a switchover between clusters that an operator scheduled.</summary>
    public const string Switchover = "switchover";

    /// <summary>A leader failed on purpose; and what clients saw of it.</summary>
    public const string Drill = "drill";

    /// <summary>A damaged log is rewritten, or that has failed.</summary>
    public const string Repair = "repair";

    /// <summary>A process was not taken in as a node, because another has its id.</summary>
    public const string NodeRefused = "nodeRefused";

    /// <summary>Copies and leaderships were evened out over the nodes.</summary>
    public const string Rebalanced = "rebalanced";

    /// <summary>A topic was restored to a point in time.</summary>
    public const string TopicRestored = "topicRestored";

    /// <summary>A pass of reconciliation.</summary>
    public const string Reconciled = "reconciled";

    /// <summary>A configuration is in force.</summary>
    public const string ConfigurationApplied = "configurationApplied";

    /// <summary>A configuration that came by replication was refused.</summary>
    public const string ConfigurationRefused = "configurationRefused";

    /// <summary>Another cluster was promoted in this one's place.</summary>
    public const string Superseded = "superseded";

    /// <summary>The witness has listed or removed the secondary, or a promotion by it did or did not happen.</summary>
    public const string Witness = "witness";

    /// <summary>A webhook is not taken, or was given up.</summary>
    public const string HookFailed = "hookFailed";

    /// <summary>A webhook of which the timeline had said that it is not taken was taken.</summary>
    public const string HookDelivered = "hookDelivered";

    /// <summary>A planned promotion was refused by the hook that may do so, or ordered without asking it.</summary>
    public const string PromotionVeto = "promotionVeto";

    /// <summary>A queue message that nobody can act on.</summary>
    public const string DeadLetter = "deadLetter";

    /// <summary>Automatic failover was paused.</summary>
    public const string Paused = "paused";

    /// <summary>A pause is over.</summary>
    public const string Resumed = "resumed";

    /// <summary>A node seems to be gone, and a pause keeps others from taking over.</summary>
    public const string HeldBack = "heldBack";

    /// <summary>An order that is none of the above was carried out.</summary>
    public const string Ordered = "ordered";

    /// <summary>An operation was given up.</summary>
    public const string OperationFailed = "operationFailed";
}

/// <summary>Table <c>Timeline</c>: append-only; row keys run backwards in time, so that the newest come first.</summary>
internal sealed class TimelineStore(ControlPlaneTables tables, RecordedTexts texts)
{
    /// <summary>The most entries an answer holds.</summary>
    public const int MaxEntries = 1000;

    /// <summary>Adds an entry, its words on one line and with Kafka's names; the same again changes nothing.</summary>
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
    /// <param name="last">How many at most.</param>
    /// <param name="cancellationToken">Gives up.</param>
    public Task<IReadOnlyList<TimelineEntry>> ReadAsync(int last, CancellationToken cancellationToken) =>
        TimelineRow.ReadAsync<TimelineEntry>(tables.Timeline, last, cancellationToken);

    // Ids may hold what an outside monitor called its event; a row key takes only some characters.
    private static string KeyOf(string id) =>
        id.Length <= 200 && id.All(c => char.IsAsciiLetterOrDigit(c) || c is '.' or '_' or '-') ? id : Convert.ToHexStringLower(SHA256.HashData(Encoding.UTF8.GetBytes(id)));
}
