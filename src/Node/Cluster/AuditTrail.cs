using Baton.Core.Monitoring.Audit;
using Baton.Core.Runtime;
using Baton.Core.Runtime.Time;
using Baton.Edge.Jobs;

namespace Baton.Node.Cluster;

/// <summary>
/// Records who changed a topic, its records, a group, a user or an ACL: in the log before the response, and on the timeline behind it. The
/// node writes the table itself, so the control plane sleeps on. Entries that wait are lost if the process is killed.
/// </summary>
internal sealed partial class AuditTrail(ICluster cluster, TimeProvider time, IdSource ids, ILogger<AuditTrail> log) : IJobSource
{
    /// <summary>Entries that are written without a pause. After them one is written in each <see cref="Interval"/>.</summary>
    private const int Burst = 20;

    private const int Attempts = 6;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(2);
    private static readonly ExponentialBackoff Backoff = new(FirstMs: 1_000, MaxMs: 30_000);

    private readonly Lock _gate = new();
    private readonly ChangeBacklog _backlog = new();
    private readonly RepeatFilter _repeats = new();
    private TaskCompletionSource? _added;
    private double _tokens = Burst;
    private long _refilledAt = time.GetTimestamp();

    /// <summary>Taken from the backlog, and not written yet.</summary>
    private (ChangeEntry Entry, int Attempts)? _writing;

    /// <summary>Records changes that are durable.</summary>
    public void Record(IReadOnlyList<MetadataChange> changes, Author author)
    {
        var at = time.GetUtcNow();
        lock (_gate)
        {
            changes = [.. changes.Where(change => _repeats.Passes(change, author, at))];
        }

        foreach (var change in changes)
        {
            LogChange(log, change.Verb, change.Noun, change.Subject, author.Principal, author.Reason ?? "none given");
            if (change.Undo.Count > 0)
            {
                var commands = string.Join(" && ", change.Undo);
                LogUndo(log, change.Was ?? change.Subject, commands);
            }
        }

        lock (_gate)
        {
            // The timeline sorts by time.
            foreach (var (index, change) in changes.Index())
            {
                _backlog.Add(change, author, at.AddTicks(index));
                _added?.TrySetResult();
            }
        }
    }

    public IEnumerable<Job> Jobs() =>
    [
        new("audit-trail", "Check that nodes may write the table Timeline. The node's log has every change.", RunAsync)
        {
            Backoff = Backoff,
            OnStop = FlushAsync,
        },
    ];

    private async Task RunAsync(JobRun run)
    {
        var added = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);
        lock (_gate)
        {
            _added = added;
            if (_writing is null && _backlog.GathersFor(time.GetUtcNow()) is { } wait)
            {
                run.NextAfter = wait;
                return;
            }
        }

        if (Next() is not var (entry, attempts))
        {
            run.Progress();
            await run.IdleAsync(added.Task);
            run.NextAfter = TimeSpan.Zero;
            return;
        }

        _writing = (entry, attempts + 1);
        try
        {
            await cluster.AddToTimelineAsync(entry, run.Token);
        }
        catch (Exception e) when (attempts + 1 == Attempts && !run.Token.IsCancellationRequested)
        {
            _writing = null;
            LogNotWritten(log, entry.Summary, e.Message);
            throw;
        }

        _writing = null;
        (_tokens, _refilledAt) = (Math.Min(Burst, _tokens + (time.GetElapsedTime(_refilledAt) / Interval)) - 1, time.GetTimestamp());
        run.NextAfter = Interval * Math.Max(0, 1 - _tokens);
    }

    // A node that stops writes what is left without pauses or retries.
    private async Task FlushAsync()
    {
        using var limit = new Deadline(StopTimeout, time, CancellationToken.None);
        for (; Next() is var (entry, _); _writing = null)
        {
            try
            {
                await cluster.AddToTimelineAsync(entry, limit.Token);
            }
            catch (Exception e) when (e is ControlPlaneException || limit.IsCancellationRequested)
            {
                LogNotWritten(log, entry.Summary, e.Message);
            }
        }
    }

    private (ChangeEntry Entry, int Attempts)? Next()
    {
        lock (_gate)
        {
            return _writing ?? (_backlog.Take($"change-{ids.NewGuid():N}") is { } entry ? (entry, 0) : null);
        }
    }

    [LoggerMessage(Level = LogLevel.Information, Message = "{Verb} {Resource} {Subject}. By {Principal}. Reason: {Reason}")]
    private static partial void LogChange(ILogger log, string verb, string resource, string subject, string principal, string reason);

    [LoggerMessage(Level = LogLevel.Information, Message = "Was: {Was}. Undo: {Commands}")]
    private static partial void LogUndo(ILogger log, string was, string commands);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Gave up adding '{Summary}' to the timeline: {Reason}. Check that nodes may write the table Timeline")]
    private static partial void LogNotWritten(ILogger log, string summary, string reason);
}
