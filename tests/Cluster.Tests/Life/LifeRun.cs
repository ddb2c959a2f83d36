using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Runtime;
using Microsoft.Extensions.Logging;

namespace Baton.Cluster.Tests.Life;

/// <summary>A life that kept every promise.</summary>
/// <param name="Length">In virtual time.</param>
/// <param name="Facts">How many the ledger holds.</param>
/// <param name="Skipped">The events that did not apply when their time came, or had no effect.</param>
internal sealed record LifeSummary(TimeSpan Length, int Facts, IReadOnlyList<LifeEvent> Skipped)
{
    /// <inheritdoc cref="Standbys.Records"/>
    public int StandbyRecords { get; init; }

    /// <summary>How often the framework's consumer has restarted.</summary>
    public int Restarts { get; init; }

    public override string ToString() =>
        $"{Length.TotalMinutes:F1} minutes, {Facts} facts, {Restarts} restarts, "
        + $"skipped [{string.Join(',', Skipped.Select(e => e.Number))}]";
}

/// <summary>One life: its events happen to a <see cref="TestCluster"/> while applications use it.</summary>
internal sealed partial class LifeRun
{
    /// <summary>The source of the log's line for each event.</summary>
    public const string EventMark = "EVENT";

    /// <summary>Longer than every timeout that a recovery may have to wait for, the timer's five minutes among them.</summary>
    private static readonly TimeSpan RecoveryTimeout = TimeSpan.FromMinutes(8);

    /// <summary>Longer than a client's own timeouts, which status cannot see.</summary>
    private static readonly TimeSpan UnexplainedStall = TimeSpan.FromSeconds(100);

    private static readonly TimeSpan StallThreshold = TimeSpan.FromSeconds(45);
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(2);

    private readonly TestCluster _cluster;
    private readonly LifePlan _plan;
    private readonly Ledger _ledger;
    private readonly Pace _pace;
    private readonly Topics _topics;
    private readonly Users _users;
    private readonly Applications _applications;
    private readonly PairOperator? _pair;
    private readonly StaticMembers _staticMembers;
    private readonly Importer _importer;
    private readonly Rights _rights;
    private readonly Retries _retries;
    private readonly Zombies _zombies;
    private readonly Standbys _standbys;
    private readonly History _history;
    private readonly Archive? _archive;
    private readonly Mistakes? _mistakes;
    private readonly Mailer _mailer;
    private readonly NewGroups _newGroups;
    private readonly NewConsumers _newConsumers;
    private readonly PromotionReaders _promotionReaders;
    private readonly Damage _damage;
    private readonly Auditor _auditor;
    private readonly Restarts _restarts;
    private readonly List<Task> _running = [];
    private readonly List<LifeEvent> _skipped = [];

    // Each does one thing at a time, beside the others and beside the faults.
    private Task _administrator = Task.CompletedTask, _operator = Task.CompletedTask, _deployer = Task.CompletedTask;
    private TimeSpan _faultsUntil, _unseenFaultsUntil;
    private string _waitingFor = "";

    private LifeRun(TestCluster cluster, LifePlan plan)
    {
        (_cluster, _plan, _ledger, _pace) = (cluster, plan, new Ledger(cluster), new Pace(cluster));
        (_topics, _users) = (new Topics(cluster, _ledger), new Users(cluster, _ledger));
        _applications = new Applications(cluster, _ledger, _topics, _pace);
        _staticMembers = new StaticMembers(cluster);
        _importer = new Importer(cluster, _ledger);
        (_rights, _retries) = (new Rights(cluster, _ledger, _topics, _pace), new Retries(cluster, _ledger, _topics));
        _zombies = new Zombies(cluster, _ledger);
        _standbys = new Standbys(cluster);
        _history = new History(cluster, plan);
        _archive = plan.SetUp.HasFlag(Features.Since) ? new Archive(cluster, plan.SetUp) : null;
        _mistakes = plan.SetUp.HasFlag(Features.Undo) ? new Mistakes(cluster, _ledger, _topics, _applications.Payments) : null;
        _mailer = new Mailer(cluster, ledger: _ledger, restores: _mistakes is not null);
        _newGroups = new NewGroups(cluster, _topics);
        _newConsumers = new NewConsumers(cluster, _ledger, _topics, _pace);
        _promotionReaders = new PromotionReaders(cluster, _ledger, _topics);
        _damage = new Damage(cluster, _ledger, _topics);
        _auditor = new Auditor(cluster, _ledger, _topics, _applications, _importer);
        _restarts = new Restarts(_applications.Framework, plan.Shape);
        _pair = plan.Shape == Shape.OneRegion ? null : new PairOperator(cluster, plan.Shape, plan.SetUp, _ledger);
    }

    /// <exception cref="ViolationException">A promise was broken.</exception>
    public static async Task<LifeSummary> RunAsync(LifePlan plan, Action<string> log, LogLevel level = LogLevel.Information)
    {
        LifeSummary? summary = null;
        var paging = plan.SetUp.HasFlag(Features.Pages) ? LifePlan.PagedLogs : [];
        string[] paired = plan.Shape == Shape.OneRegion ? [] : ["Cluster:Paired=true"];
        var cluster = new ClusterPlan
        {
            Seed = plan.Seed,
            Regions = plan.Shape == Shape.OneRegion ? 1 : 2,
            HasPairName = plan.Shape != Shape.OneRegion,
            Settings = ["Metadata:ConsumerSessionTimeoutMs=15000", .. plan.Settings, .. paging, .. paired],
            Timeout = RecoveryTimeout * (plan.Events.Count + 2),
            OnLog = log,
            LogLevel = level,
        };
        await TestCluster.RunAsync(cluster, async started => summary = await new LifeRun(started, plan).LiveAsync(plan.Events));
        return summary!;
    }

    private async Task<LifeSummary> LiveAsync(IReadOnlyList<LifeEvent> events)
    {
        // Most lives run as in Kubernetes, and the others as on machines with fixed addresses.
        foreach (var node in _cluster.Regions.SelectMany(region => region.Nodes))
        {
            node.MovesAtRestart = _cluster.Plan.Seed % 5 != 4;
        }

        _cluster.Log.OnException = _damage.CheckLogged;
        new LogStarts(_cluster, _ledger).Watch();
        await WithinDeadlineAsync(SetUpAsync());
        _cluster.Clock.Watch(WatchStatusAsync());
        foreach (var next in events)
        {
            _cluster.Log.Write(EventMark, $"{next}");
            _restarts.OnEvent(next);
            await (next.Kind switch
            {
                EventKind.Settle => SettleAsync(),
                EventKind.SlowStorageUnderBurst => OverloadAsync(next),
                EventKind.DamageSegment or EventKind.DamageJournal => DamageAsync(next),
                _ when LifePlan.Procedures.Contains(next.Kind) => RunProcedureAsync(next),
                _ => StartAsync(next),
            });
        }

        if (events is not [.., { Kind: EventKind.Settle or > EventKind.Reattach }])
        {
            await SettleAsync();
        }

        return new LifeSummary(_cluster.Now, _ledger.Count, _skipped)
        {
            StandbyRecords = _standbys.Records,
            Restarts = _applications.Framework.Restarts.Count,
        };
    }

    // An override is safe only while the other cluster is down, so no fault may keep the two apart when that one returns.
    private async Task RunProcedureAsync(LifeEvent procedure)
    {
        await _cluster.UntilAsync("faults end", () => _cluster.Now > _faultsUntil);
        if (_plan.Allows(procedure.Kind))
        {
            await WithinDeadlineAsync(RunAsync());
        }
        else
        {
            _skipped.Add(procedure);
        }

        await SettleAsync();

        async Task RunAsync()
        {
            _waitingFor = "the commands of the operator, and a rolling restart";
            await Task.WhenAll(_operator, _deployer);
            var primary = await UntilHealthyAsync();

            // A topic that is restored during a stall stays incomplete, and the promotion would lose its old messages.
            await (procedure.Kind == EventKind.KeepAll ? _administrator : Task.CompletedTask);
            _promotionReaders.Resume();
            _pace.Rush();
            await _cluster.AdvanceAsync(Lead);
            _waitingFor = $"the procedure {procedure.Kind}";
            _ledger.BeginOutage();
            await (procedure.Kind switch
            {
                EventKind.KeepAll => CommitUnmirroredAsync(primary, procedure),
                EventKind.LoseRegionAfterRestore => RestoreUnmirroredAsync(primary, procedure),
                _ => Task.CompletedTask,
            });
            if (!await _pair!.RunProcedureAsync(procedure, primary, _pace))
            {
                _skipped.Add(procedure);
            }
        }
    }

    // A second fault could take the only other copy, so it begins with healthy clusters and meets none.
    private async Task DamageAsync(LifeEvent damage)
    {
        await SettleAsync();
        _ledger.BeginOutage();
        _waitingFor = $"the recovery from {damage.Kind}";
        var recovery = damage.Kind == EventKind.DamageSegment
            ? _damage.RepairSegmentAsync(_ledger.Acknowledging)
            : _damage.StopWithDamagedJournalAsync(_ledger.Acknowledging, damage.Duration);
        await WithinDeadlineAsync(recovery);
        if (!await recovery)
        {
            _skipped.Add(damage);
        }
    }

    private async Task SettleAsync()
    {
        await _cluster.UntilAsync("faults end", () => _cluster.Now > _faultsUntil);
        await WithinDeadlineAsync(CheckAsync());
    }

    private async Task WithinDeadlineAsync(Task recovery)
    {
        if (await Task.WhenAny(recovery, _cluster.AdvanceAsync(RecoveryTimeout)) != recovery)
        {
            throw new ViolationException(
                Promise.Recovers, $"{RecoveryTimeout} after the last fault, the test still waits for {_waitingFor}");
        }

        await recovery;
    }

    private async Task CheckAsync()
    {
        _waitingFor = "the commands of the operator, and a rolling restart";
        await Task.WhenAll(_operator, _deployer);
        await UntilHealthyAsync();
        _promotionReaders.Pause();
        _waitingFor = "the administrator's requests, and the clients of events";
        await Task.WhenAll(_running);

        var mark = _pace.Mark();
        while (_pace.Behind(mark) is [_, ..] behind)
        {
            _waitingFor = $"the applications {string.Join(", ", behind)}";
            await _cluster.AdvanceAsync(Lead);
        }

        var primary = await UntilHealthyAsync();
        _waitingFor = "the undoing of a mistake";
        await (_mistakes?.UndoAndRepeatAsync(primary, mark) ?? Task.CompletedTask);
        _waitingFor = "the group with the clients' defaults";
        await _mailer.AuditAndChangeAsync(primary);
        _waitingFor = "a transaction in the archive";
        await (_archive?.WriteAsync(primary) ?? Task.CompletedTask);
        _waitingFor = "`baton verify`";
        while (_pair is not null
            && await _cluster.Operator.RunAsync($"verify {_cluster.PeerOf(primary)} -c {primary}") is { Succeeded: false } verified)
        {
            _waitingFor = $"`baton verify`:\n{verified.Output}";
            await _cluster.AdvanceAsync(PollInterval);
        }

        _waitingFor = "the audit of retries, passwords and rights";
        await Task.WhenAll(_retries.AuditAsync(primary), _users.AuditAsync(), _rights.AuditAsync(primary));
        _waitingFor = "the audit of logs and offsets";
        await _auditor.AuditAsync(primary, mark);
        await _history.AuditAsync();
        _waitingFor = "the audit of groups that reset to the latest offset";
        await (_archive?.AuditAsync(primary) ?? Task.CompletedTask);
        await _newGroups.AuditAsync(primary);
        _waitingFor = "the audit of replicas";
        await _topics.AuditReplicasAsync(primary);
        _waitingFor = "the audit of standbys";
        await _standbys.AuditAsync();
        Quotas.Audit(_cluster);
        _restarts.Audit();
        _ledger.Secure(mark);
        _cluster.Log.Write("AUDIT", $"passed at {primary}");
    }

    private async Task<Region> UntilHealthyAsync()
    {
        while (true)
        {
            _waitingFor = "a protected pair, and the cutover of the running import";
            if ((_pair is null ? _cluster.A : await _pair.RepairAsync()) is { } primary
                && await _importer.CompleteAsync(primary) && await IsAllWellAsync())
            {
                return primary;
            }

            await _cluster.AdvanceAsync(PollInterval);
        }
    }

    private async Task<bool> IsAllWellAsync()
    {
        foreach (var region in _cluster.Regions)
        {
            if (await _cluster.Operator.RunAsync($"status -c {region}") is { Succeeded: false } status)
            {
                _waitingFor = $"the status of {region}:\n{status.Output}";
                return false;
            }
        }

        return true;
    }

    private async Task WatchStatusAsync()
    {
        for (var explainedAt = _cluster.Now; _cluster.Test.IsAlive;)
        {
            await _cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
            var stuck = _pace.Behind(_cluster.Now - StallThreshold);
            if (stuck.Count == 0 || _cluster.Now < _unseenFaultsUntil || !await IsAllWellAsync())
            {
                explainedAt = _cluster.Now;
            }
            else if (_cluster.Now - explainedAt > UnexplainedStall)
            {
                throw new ViolationException(
                    Promise.HonestStatus, $"all is well for {UnexplainedStall}, but these are stuck: {string.Join(", ", stuck)}");
            }
        }
    }
}
