using System.Collections.Concurrent;
using Baton.Core.Repair;
using Baton.Core.Runtime.Errors;
using Baton.Node.Cluster;
using Baton.Node.Log.Channels;
using Baton.Node.Runtime.Settings;
using Baton.Storage.Wal.Repair;
using Baton.Storage.Wal.Store;
using Microsoft.Extensions.Options;

namespace Baton.Node.Repair;

/// <summary>The node's one repair job: a scan of some channels, and then the repair of those that the operator chooses.</summary>
/// <remarks>
/// <code>
/// a channel is   until                                            and serves
/// damaged        a request applies its plan, and its round begins as before
/// waiting        the control plane raises its term by two         as before
/// repairing      its log is rewritten, and opened again           nobody
/// </code>
/// The channels of one of the <see cref="RepairRounds"/> close together, and each opens as soon as it is rewritten.
/// The job is in memory only. <see cref="LogRewrite"/> changes a log in one step, so after a crash a new scan finds what is left to do.
/// </remarks>
internal sealed partial class RepairJobs(
    WalStore store,
    LogRepair logs,
    RecordSources sources,
    Func<TransactionRepair> newTransactionRepair,
    MemoryRescue rescue,
    OpeningHolds holds,
    ScannedDamage scanned,
    ChannelTable channels,
    ICluster cluster,
    IHostApplicationLifetime lifetime,
    IOptions<NodeSettings> node,
    TimeProvider time,
    ILogger<RepairJobs> log)
{
    private const int ChannelsAtOnce = 8;

    /// <summary>How long a channel waits for its terms, and for its opening.</summary>
    private static readonly TimeSpan StepTimeout = TimeSpan.FromMinutes(1);

    /// <summary>How long closed channels wait for the rest of their round, of which one may never get its terms.</summary>
    private static readonly TimeSpan GatherTimeout = TimeSpan.FromSeconds(5);

    private readonly Lock _gate = new();
    private Job? _job;

    /// <exception cref="ApiException">NotFound for another job than the present one; Conflict while a step is running.</exception>
    public RepairView Serve(RepairRequest request)
    {
        lock (_gate)
        {
            if (request.Scan is { } scan && _job?.Id != request.Id)
            {
                if (_job is { IsApplied: true, Work.IsCompleted: false })
                {
                    throw ApiError.Conflict($"Node {node.Value.Id} is running another repair. Try again when it has ended.").ToException();
                }

                _job?.Stop.Cancel();
                _job?.Stop.Dispose();
                var stop = CancellationTokenSource.CreateLinkedTokenSource(lifetime.ApplicationStopping);
                var started = _job = new Job(request.Id, stop, newTransactionRepair());
                string[] names = [.. scan.Distinct(StringComparer.Ordinal)];
                started.Run(names, ct => ScanAsync(started, names, request.WithoutSecondary, ct));
            }

            if (_job is not { } job || job.Id != request.Id)
            {
                throw new ApiException(ApiErrorCode.NotFound, $"Node {node.Value.Id} has restarted or begun another repair. Run it again.");
            }

            var isRunning = !job.Work.IsCompleted;
            if (!isRunning)
            {
                FailUnfinished(job);
            }

            if (request.Apply is { } apply && !job.IsApplied)
            {
                if (isRunning)
                {
                    throw ApiError.Conflict("The scan has not ended yet.").ToException();
                }

                job.IsApplied = true;
                string[] names = [.. job.Plans.Keys.Intersect(apply, StringComparer.Ordinal)];
                isRunning = names.Length > 0;
                if (isRunning)
                {
                    job.Run(names, ct => RepairAsync(job, names, ct));
                }
            }

            return new RepairView(
                isRunning,
                job.Scanned.Count,
                job.Rescued,
                [.. job.Reports.Values.OrderBy(r => r.Channel, StringComparer.Ordinal)]);
        }
    }

    private Task ScanAsync(Job job, IReadOnlyList<string> names, bool withoutSecondary, CancellationToken ct)
    {
        var opening = OpenAsync();
        return ForEachAsync(job, names, async channel =>
        {
            ct.ThrowIfCancellationRequested();
            if (await (await opening)(channel) is { } remains)
            {
                var (plan, report) = await logs.ScanAsync(remains, withoutSecondary, ct);
                report = await job.Transactions.PlanAsync(plan, report, ct);
                scanned.Note(channel, report.Damage is [var first, ..] ? first : null);
                if (report.Damage.Count == 0 && await WhyNewTermAsync(remains, ct) is { } reason)
                {
                    report = report with { Damage = [reason] };
                }

                if (report.Damage.Count > 0)
                {
                    job.Plans[channel] = plan;
                    Report(job, report);
                }
                else
                {
                    store.ReadFailures.Forget(channel);
                }
            }

            job.Scanned.Add(channel);
            job.Unfinished.TryRemove(channel, out _);
        });

        async Task<Func<string, Task<LogRemains?>>> OpenAsync()
        {
            await store.CheckContainersAsync(ct);
            job.Rescued = await rescue.RunAsync(ct);
            var reading = store.Damaged.ReadRemainsAsync(names, job.Slots, ct);
            await Task.WhenAll(reading, sources.PrepareAsync(names, ct));
            return await reading;
        }
    }

    /// <summary>Why a channel whose log is whole needs a new term; null if it needs none.</summary>
    private async Task<string?> WhyNewTermAsync(LogRemains remains, CancellationToken ct)
    {
        var channel = remains.Manifest.Channel;
        var failure = channels.Failures().FirstOrDefault(f => f.Channel == channel).Failure;
        if (failure is { IsDamage: true })
        {
            return $"it did not open: {failure.Cause.Message}";
        }

        var wasOpened = channels.Find(channel) is not null || failure is { IsFence: true };
        return wasOpened && await store.Damaged.LacksTenureAsync(remains.Manifest, ct)
            ? "the journal directory no longer lists its leader"
            : null;
    }

    private async Task RepairAsync(Job job, IReadOnlyList<string> names, CancellationToken ct)
    {
        var repairs = names.Select(channel => (channel, channels.Find(channel) is not null, job.Plans[channel].CopiedBytes));
        foreach (var round in RepairRounds.Of(repairs, ChannelsAtOnce))
        {
            var waiting = await HoldAsync(job, round, ct);
            try
            {
                await RewriteWhenClosedAsync(job, waiting, ct);
            }
            finally
            {
                waiting.ForEach(repair => repair.Hold.Dispose());
            }
        }
    }

    /// <summary>Has the channels wait for their terms. One that fails here is left out.</summary>
    private async Task<List<WaitingRepair>> HoldAsync(Job job, IReadOnlyList<string> round, CancellationToken ct)
    {
        var reading = ReadTermsAsync();
        var reports = new ConcurrentQueue<ChannelRepair>();
        await ForEachAsync(job, round, async channel =>
        {
            ct.ThrowIfCancellationRequested();
            var term = (await reading).TryGetValue(channel, out var led) ? led : throw Moved();
            if (channels.Find(channel) is { } current && !await store.Damaged.LacksRowAsync(channel, ct))
            {
                await current.Snapshots.SaveStateAsync(ct);
            }

            reports.Enqueue(await job.Transactions.AbortAsync(job.Reports[channel], ct) with { Term = term });
        });

        // One response shows them all, so that one write grants their terms.
        lock (_gate)
        {
            var waiting = reports.Select(r => new WaitingRepair(r.Channel, r.Term, holds.Add(r.Channel, r.Term))).ToList();
            foreach (var report in reports)
            {
                Report(job, report with { Status = RepairStatus.Waiting });
            }

            return waiting;
        }

        async Task<Dictionary<string, long>> ReadTermsAsync()
        {
            await store.CheckContainersAsync(ct);
            var led = (await cluster.TopologyAsync(ct)).Channels.Where(c => c.Leader == node.Value.Id);
            return led.ToDictionary(c => c.Name, c => c.Term, StringComparer.Ordinal);
        }
    }

    private async Task RewriteWhenClosedAsync(Job job, List<WaitingRepair> round, CancellationToken ct)
    {
        var waiting = round.ToList();
        while (waiting.Count > 0 && await CompletesAsync(Task.WhenAny(waiting.Select(r => r.Hold.Reached)), StepTimeout))
        {
            await CompletesAsync(Task.WhenAll(waiting.Select(r => r.Hold.Reached)), GatherTimeout);
            var closed = waiting.FindAll(r => r.Hold.Reached.IsCompleted);
            waiting = [.. waiting.Except(closed)];
            await RewriteAsync(job, closed, ct);
        }

        waiting.ForEach(repair => Fail(job, repair.Channel, Moved()));
        if (waiting.Count > 0 && waiting.Count == round.Count)
        {
            // Most likely nobody grants terms any more, and every other round would wait as long.
            await job.Stop.CancelAsync();
        }

        async Task<bool> CompletesAsync(Task task, TimeSpan timeout)
        {
            await task.WaitAsync(timeout, time, ct).ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
            return task.IsCompleted;
        }
    }

    private async Task RewriteAsync(Job job, List<WaitingRepair> closed, CancellationToken ct)
    {
        var granted = new Dictionary<string, WaitingRepair>(StringComparer.Ordinal);
        foreach (var repair in closed)
        {
            if (await repair.Hold.Reached == repair.Term + RepairTerms.Count)
            {
                granted[repair.Channel] = repair;
                Report(job, job.Reports[repair.Channel] with { Status = RepairStatus.Repairing });
            }
            else
            {
                repair.Hold.Dispose();
                Fail(job, repair.Channel, Moved());
            }
        }

        if (granted.Count == 0)
        {
            return;
        }

        var terms = granted.ToDictionary(r => r.Key, r => r.Value.Term + 1, StringComparer.Ordinal);
        var beginning = store.Damaged.BeginRewritesAsync(terms, node.Value.Id, job.Slots, ct);
        var openings = new ConcurrentQueue<Task>();
        await ForEachAsync(job, granted.Keys, async channel =>
        {
            using (granted[channel].Hold)
            {
                await logs.RewriteAsync(await (await beginning)(channel), job.Plans[channel], ct);
            }

            // The opening needs no slot.
            openings.Enqueue(TryAsync(job, channel, () => AwaitOpeningAsync(job, channel, ct)));
        });
        await Task.WhenAll(openings);
    }

    private async Task AwaitOpeningAsync(Job job, string channel, CancellationToken ct)
    {
        var report = job.Reports[channel];
        LogRepaired(log, channel, string.Join("; ", report.Effects(inOffsets: false).DefaultIfEmpty("loses no record")));
        await channels.SettledAsync(channel).WaitAsync(StepTimeout, time, ct);
        if (channels.Failures().FirstOrDefault(f => f.Channel == channel).Failure is { } failure)
        {
            throw new InvalidDataException($"The log was rewritten, and did not open: {failure.Cause.Message}");
        }

        Report(job, report with { Status = RepairStatus.Repaired });
        job.Unfinished.TryRemove(channel, out _);
    }

    private static ApiException Moved() =>
        ApiError.Conflict("The channel did not get its new term here. Run the repair again.").ToException();

    private Task ForEachAsync(Job job, IEnumerable<string> names, Func<string, Task> work) => Task.WhenAll(names.Select(async channel =>
    {
        await job.Slots.WaitAsync(CancellationToken.None).ConfigureAwait(ConfigureAwaitOptions.ForceYielding);
        try
        {
            await TryAsync(job, channel, () => work(channel));
        }
        finally
        {
            job.Slots.Release();
        }
    }));

    /// <summary>A channel's failure is in its report. This fails if that cannot be written, as without memory.</summary>
    private async Task TryAsync(Job job, string channel, Func<Task> work)
    {
        try
        {
            await work();
        }
        catch (Exception e)
        {
            Fail(job, channel, e);
        }
    }

    // A channel without a report counts as whole.
    private void FailUnfinished(Job job)
    {
        var cause = job.Work.Exception?.InnerException?.Message ?? "It was cancelled.";
        foreach (var channel in job.Unfinished.Keys)
        {
            Fail(job, channel, $"The job on node {node.Value.Id} failed: {cause} Run the repair again.");
        }
    }

    private void Fail(Job job, string channel, Exception failure)
    {
        LogFailed(log, failure is OperationCanceledException ? LogLevel.Debug : LogLevel.Error, failure, channel);
        Fail(job, channel, failure.Message);
    }

    private void Fail(Job job, string channel, string error)
    {
        var report = job.Reports.GetValueOrDefault(channel) ?? new ChannelRepair(channel, RepairStatus.Failed);
        Report(job, report with { Status = RepairStatus.Failed, Error = error });
        job.Unfinished.TryRemove(channel, out _);
    }

    private void Report(Job job, ChannelRepair report) => job.Reports[report.Channel] = report with { At = time.GetUtcNow() };

    [LoggerMessage(Level = LogLevel.Warning, Message = "The log of channel {Channel} was rewritten: the repair {Effects}")]
    private static partial void LogRepaired(ILogger log, string channel, string effects);

    [LoggerMessage(Message = "Failed to scan or repair channel {Channel}; the operator can run the repair again")]
    private static partial void LogFailed(ILogger log, LogLevel level, Exception exception, string channel);

    /// <summary>A channel that was at <paramref name="Term"/> when it began to wait.</summary>
    private sealed record WaitingRepair(string Channel, long Term, OpeningHolds.Hold Hold);

    private sealed record Job(string Id, CancellationTokenSource Stop, TransactionRepair Transactions)
    {
        public Task Work { get; private set; } = Task.CompletedTask;

        public bool IsApplied { get; set; }

        /// <summary>Each channel holds one while it is scanned or repaired. Its wait handle is not used, so it needs no disposal.</summary>
        public SemaphoreSlim Slots { get; } = new(ChannelsAtOnce);

        public IReadOnlyList<string> Rescued { get; set; } = [];

        public ConcurrentBag<string> Scanned { get; } = [];

        public ConcurrentDictionary<string, RepairPlan> Plans { get; } = new(StringComparer.Ordinal);

        public ConcurrentDictionary<string, ChannelRepair> Reports { get; } = new(StringComparer.Ordinal);

        /// <summary>The channels of the present step that have neither succeeded nor been reported as failed.</summary>
        public ConcurrentDictionary<string, bool> Unfinished { get; } = new(StringComparer.Ordinal);

        public void Run(IEnumerable<string> names, Func<CancellationToken, Task> work)
        {
            foreach (var channel in names)
            {
                Unfinished[channel] = true;
            }

            var ct = Stop.Token;
            Work = Task.Run(() => work(ct), CancellationToken.None);
        }
    }
}
