using Baton.Cluster.Tests.Clients;
using Baton.Cluster.Tests.Clusters;
using Baton.Cluster.Tests.Runtime;
using Microsoft.Extensions.Logging;

namespace Baton.Cluster.Tests.Life;

/// <summary>One life: its events happen to a <see cref="TestCluster"/> while applications use it.</summary>
internal sealed class LifeRun
{
    /// <summary>The source of the log's line for each event.</summary>
    public const string EventMark = "EVENT";

    private const int StormClients = 50;

    /// <summary>Longer than every timeout that a recovery may have to wait for, the timer's five minutes among them.</summary>
    private static readonly TimeSpan RecoveryTimeout = TimeSpan.FromMinutes(8);

    /// <summary>Longer than a client's own timeouts, which status cannot see.</summary>
    private static readonly TimeSpan UnexplainedStall = TimeSpan.FromSeconds(100);

    /// <summary>As in Kafka, Metadata responses may be behind a change for a moment.</summary>
    private static readonly TimeSpan MetadataLag = TimeSpan.FromSeconds(30);

    private static readonly TimeSpan StallThreshold = TimeSpan.FromSeconds(45);
    private static readonly TimeSpan PollInterval = TimeSpan.FromSeconds(2);

    private readonly TestCluster _cluster;
    private readonly Ledger _ledger;
    private readonly Topics _topics;
    private readonly Users _users;
    private readonly Applications _applications;
    private readonly PairOperator? _pair;
    private readonly StaticMembers _staticMembers;
    private readonly Importer _importer;

    // Each does one thing at a time, beside the others and beside the faults.
    private Task _administrator = Task.CompletedTask, _operator = Task.CompletedTask, _deployer = Task.CompletedTask;
    private TimeSpan _faultsUntil, _unseenFaultsUntil;
    private string _waitingFor = "";

    private LifeRun(TestCluster cluster, Shape shape)
    {
        (_cluster, _ledger) = (cluster, new Ledger(cluster));
        (_topics, _users) = (new Topics(cluster, _ledger), new Users(cluster, _ledger));
        _applications = new Applications(cluster, _ledger, _topics);
        _staticMembers = new StaticMembers(cluster);
        _importer = new Importer(cluster, _ledger);
        _pair = shape == Shape.OneRegion ? null : new PairOperator(cluster, shape, _ledger);
    }

    /// <summary>Returns a line about it.</summary>
    /// <exception cref="ViolationException">A promise was broken.</exception>
    public static async Task<string> RunAsync(LifePlan plan, Action<string> log, LogLevel level = LogLevel.Information)
    {
        var summary = "";
        var cluster = new ClusterPlan
        {
            Seed = plan.Seed,
            Regions = plan.Shape == Shape.OneRegion ? 1 : 2,
            Settings = ["Metadata:ConsumerSessionTimeoutMs=15000", .. plan.Settings],
            Timeout = RecoveryTimeout * (plan.Events.Count + 2),
            OnLog = log,
            LogLevel = level,
        };
        await TestCluster.RunAsync(cluster, async started => summary = await new LifeRun(started, plan.Shape).LiveAsync(plan.Events));
        return summary;
    }

    private async Task<string> LiveAsync(IReadOnlyList<LifeEvent> events)
    {
        await WithinDeadlineAsync(SetUpAsync());
        _cluster.Clock.Watch(WatchStatusAsync());
        foreach (var next in events)
        {
            _cluster.Log.Write(EventMark, $"{next}");
            await (next.Kind switch
            {
                EventKind.Settle => SettleAsync(),
                _ when LifePlan.Procedures.Contains(next.Kind) => RunProcedureAsync(next),
                _ => StartAsync(next),
            });
        }

        if (events is not [.., { Kind: EventKind.Settle or > EventKind.Reattach }])
        {
            await SettleAsync();
        }

        return $"{_cluster.Now.TotalMinutes:F1} minutes, {_ledger.Count} facts";
    }

    private async Task SetUpAsync()
    {
        await UntilHealthyAsync();
        await _topics.SetUpAsync();
        await _staticMembers.SetUpAsync();
        _applications.Start();
        await CheckAsync();
    }

    private async Task StartAsync(LifeEvent next)
    {
        _applications.Rush(TimeSpan.FromSeconds(1));
        _importer.Step();
        await _cluster.AdvanceAsync(TimeSpan.FromMilliseconds(200));
        var region = next.AtSecondary && _pair is not null ? _cluster.PeerOf(_ledger.Acknowledging) : _ledger.Acknowledging;
        Action start = next.Kind switch
        {
            <= EventKind.RestoreTopic => () => Enqueue(ref _administrator, () => _topics.ChangeAsync(next)),
            EventKind.ChangeUser => () => Enqueue(ref _administrator, () => _users.ChangeAsync(next)),
            EventKind.AddMember => _applications.AddMember,
            EventKind.StopMember => () => _applications.StopMember(next.Choice),
            EventKind.KillMember => () => _applications.KillMember(next.Choice),
            EventKind.RestartStaticMembers => () => Enqueue(ref _administrator, _staticMembers.RestartAsync),
            EventKind.SwitchGroupProtocol => () => _applications.SwitchGroupProtocol(next.Choice),
            EventKind.ConnectionStorm => () => Enqueue(ref _administrator, () => ConnectAllAsync(next)),
            EventKind.Replay => _applications.Replay,
            EventKind.RollingRestart => () => Enqueue(ref _deployer, () => RestartAsync(region)),
            EventKind.Switchover => () => Enqueue(ref _operator, _pair!.SwitchOverAsync),
            EventKind.Detach => () => Enqueue(ref _operator, _pair!.DetachAsync),
            EventKind.Reattach => () => Enqueue(ref _operator, _pair!.RepairAsync),
            _ => () => Break(region, next),
        };
        start();
        await _cluster.AdvanceAsync(next.Wait);
    }

    // An override is safe only while the other cluster is down, so no fault may keep the two apart when that one returns.
    private async Task RunProcedureAsync(LifeEvent procedure)
    {
        await _cluster.UntilAsync("faults end", () => _cluster.Now > _faultsUntil);
        await WithinDeadlineAsync(RunAsync());
        await SettleAsync();

        async Task RunAsync()
        {
            _waitingFor = "the commands of the operator, and a rolling restart";
            await Task.WhenAll(_operator, _deployer);
            var primary = await UntilHealthyAsync();
            _applications.Rush(TimeSpan.FromSeconds(1));
            await _cluster.AdvanceAsync(TimeSpan.FromMilliseconds(200));
            _waitingFor = $"the procedure {procedure.Kind}";
            await _pair!.RunProcedureAsync(procedure, primary);
        }
    }

    private void Break(Region region, LifeEvent fault)
    {
        var end = _cluster.Now + fault.Duration;
        _faultsUntil = end > _faultsUntil ? end : _faultsUntil;
        if (fault.Kind is EventKind.PauseClient or EventKind.PauseGateway or EventKind.KillGateway)
        {
            _unseenFaultsUntil = _faultsUntil;
        }

        if (fault.Kind == EventKind.PauseClient)
        {
            _applications.PauseClient(fault.Choice, fault.Duration);
            return;
        }

        Faults.Inject(_cluster, region, fault);
        if (LifePlan.RegionFaults.Contains(fault.Kind) && _pair is not null)
        {
            Enqueue(ref _operator, () => _pair.PromoteAsync(region, end));
        }
    }

    /// <summary>Many new clients look a topic up at once, and each must find it.</summary>
    private Task ConnectAllAsync(LifeEvent storm) => Task.WhenAll(Enumerable.Range(0, StormClients).Select(async number =>
    {
        var client = new KafkaClient(_cluster, $"storm{storm.Number}.{number}", new ClientOptions());
        await client.RetryAsync(() => client.TopicAsync(Topics.Orders));
        client.Process.Kill();
    }));

    private static async Task RestartAsync(Region region)
    {
        foreach (var server in region.Servers)
        {
            await server.RestartAsync();
        }
    }

    private void Enqueue(ref Task person, Func<Task> work)
    {
        _cluster.Clock.Watch(person = AfterAsync(person));

        async Task AfterAsync(Task earlier)
        {
            await earlier;
            await work();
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
        _waitingFor = "the administrator's requests";
        await _administrator;

        var mark = _cluster.Now;
        while (_applications.Behind(mark) is [_, ..] behind)
        {
            _waitingFor = $"the applications {string.Join(", ", behind)}";
            await _cluster.AdvanceAsync(PollInterval);
        }

        var primary = await UntilHealthyAsync();
        _waitingFor = "`baton verify`";
        while (_pair is not null && !(await _cluster.Operator.RunAsync($"verify {_cluster.PeerOf(primary)} -c {primary}")).Succeeded)
        {
            await _cluster.AdvanceAsync(PollInterval);
        }

        _waitingFor = "the audit";
        await AuditAsync(primary, mark);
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

    private async Task AuditAsync(Region primary, TimeSpan mark)
    {
        var client = new KafkaClient(_cluster, "auditor", new ClientOptions { PinnedTo = primary });
        var present = (await client.RetryAsync(client.MetadataAsync)).Topics;
        for (var deadline = _cluster.Now + MetadataLag; _topics.Compare(present) is { } difference;)
        {
            if (_cluster.Now > deadline)
            {
                throw new ViolationException(Promise.NothingLost, difference);
            }

            await client.BackOffAsync(new IOException(difference), failures: 5);
            present = (await client.RetryAsync(client.MetadataAsync)).Topics;
        }

        _topics.Learn(present);

        // The copy first, so that it is a beginning of its input.
        var logs = new Dictionary<(string Topic, int Index), Polled>();
        foreach (var partition in present.OrderBy(topic => topic.Name != Topics.Copy).SelectMany(Partition.Of))
        {
            _ledger.Audit(logs[(partition.Topic, partition.Index)] = await Consumer.ReadAllAsync(client, partition), mark);
        }

        foreach (var copy in logs.Values.Where(log => log.Partition.Topic == Topics.Copy))
        {
            var input = logs[(Topics.Orders, copy.Partition.Index)].Messages;
            var wrong = Enumerable.Range(0, copy.Messages.Count)
                .FirstOrDefault(i => copy.Messages[i].Value != input.ElementAtOrDefault(i).Value, -1);
            if (wrong >= 0)
            {
                throw new ViolationException(
                    Promise.OnceInOrder, $"{copy.Partition} has {copy.Messages[wrong]} for {input.ElementAtOrDefault(wrong)}");
            }
        }

        await _importer.AuditAsync(primary, logs);
        await _users.AuditAsync();
        _ledger.Secure(mark);
        client.Process.Kill();
    }

    private async Task WatchStatusAsync()
    {
        for (var explainedAt = _cluster.Now; _cluster.Test.IsAlive;)
        {
            await _cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
            var stuck = _applications.Behind(_cluster.Now - StallThreshold);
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
