using System.Threading.Channels;
using Baton.Core.Audit;
using Baton.Core.Metadata;
using Baton.Core.Retries;
using Baton.Core.Time;
using Baton.Node.Cluster;
using Baton.Node.Leadership;

namespace Baton.Node.Audit;

/// <summary>
/// Records who changed a topic, a user or an ACL: in the log before the response, and on the timeline behind it. The node writes the
/// table itself, so the control plane sleeps on. Entries that wait are lost if the process is killed.
/// </summary>
internal sealed partial class AuditTrail(ICluster cluster, TimeProvider time, Random random, ILogger<AuditTrail> log) : BackgroundService
{
    /// <summary>Entries that are written without a pause. After them one is written in each <see cref="Interval"/>.</summary>
    private const int Burst = 20;

    private const int Attempts = 6;

    private static readonly TimeSpan Interval = TimeSpan.FromSeconds(5);
    private static readonly TimeSpan StopTimeout = TimeSpan.FromSeconds(2);
    private static readonly ExponentialBackoff Backoff = new(FirstMs: 1_000, MaxMs: 30_000);

    private readonly Lock _gate = new();
    private readonly ChangeBacklog _backlog = new();
    private readonly Channel<bool> _added = Channel.CreateBounded<bool>(1);

    /// <summary>Records what durable commands have changed in <paramref name="before"/>.</summary>
    public void Record(MetadataState before, IEnumerable<MetadataCommand> commands, Author author)
    {
        var (changes, at) = (MetadataChange.Of(before, commands), time.GetUtcNow());
        foreach (var change in changes)
        {
            LogChange(log, change.Verb, change.Noun, change.Subject, author.Principal, author.Reason ?? "none given");
        }

        lock (_gate)
        {
            // The timeline sorts by time.
            foreach (var (index, change) in changes.Index())
            {
                _backlog.Add(change, author, at.AddTicks(index));
                _added.Writer.TryWrite(true);
            }
        }
    }

    protected override async Task ExecuteAsync(CancellationToken stoppingToken)
    {
        using var flushing = new Deadline(Timeout.InfiniteTimeSpan, time, CancellationToken.None);
        await using var stop = stoppingToken.Register(() =>
        {
            flushing.Restart(StopTimeout);
            _added.Writer.TryComplete();
        });
        var (tokens, refilledAt) = ((double)Burst, time.GetTimestamp());
        await foreach (var _ in _added.Reader.ReadAllAsync(CancellationToken.None))
        {
            while (Take() is { } entry)
            {
                await WriteAsync(entry, stoppingToken, flushing.Token);
                (tokens, refilledAt) = (Math.Min(Burst, tokens + (time.GetElapsedTime(refilledAt) / Interval)) - 1, time.GetTimestamp());
                await PauseAsync(Interval * Math.Max(0, 1 - tokens), stoppingToken);
            }
        }
    }

    private ChangeEntry? Take()
    {
        lock (_gate)
        {
            return _backlog.Take($"change-{Guid.NewGuid():N}");
        }
    }

    private async Task WriteAsync(ChangeEntry entry, CancellationToken stopping, CancellationToken ct)
    {
        for (var attempt = 1; ; attempt++)
        {
            try
            {
                await cluster.AddToTimelineAsync(entry, ct);
                return;
            }
            catch (ControlPlaneException) when (attempt < Attempts && !stopping.IsCancellationRequested)
            {
                await PauseAsync(Backoff.Delay(attempt - 1, random), stopping);
            }
            catch (Exception e) when (e is ControlPlaneException || ct.IsCancellationRequested)
            {
                LogNotWritten(log, entry.Summary, e.Message);
                return;
            }
        }
    }

    // A node that stops writes what is left without pauses.
    private async Task PauseAsync(TimeSpan pause, CancellationToken stopping) =>
        await Task.Delay(pause, time, stopping).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);

    [LoggerMessage(Level = LogLevel.Information, Message = "{Verb} {Resource} {Subject}. By {Principal}. Reason: {Reason}")]
    private static partial void LogChange(ILogger log, string verb, string resource, string subject, string principal, string reason);

    [LoggerMessage(
        Level = LogLevel.Warning,
        Message = "Gave up adding '{Summary}' to the timeline: {Reason}. Check that nodes may write the table Timeline")]
    private static partial void LogNotWritten(ILogger log, string summary, string reason);
}
