using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;

namespace Baton.Cluster.Tests.Life;

/// <content>What each event does.</content>
internal sealed partial class LifeRun
{
    private const int StormClients = 50;

    /// <summary>From the start of a rush to its event.</summary>
    private static readonly TimeSpan Lead = TimeSpan.FromMilliseconds(200);

    /// <summary>Time for a new client to connect, and to begin a transaction.</summary>
    private static readonly TimeSpan WarmUp = TimeSpan.FromSeconds(2);

    private static Task<bool> Do(Action action)
    {
        action();
        return Task.FromResult(true);
    }

    private static async Task<bool> DoAsync(Task work)
    {
        await work;
        return true;
    }

    private static Task<bool> Enqueue(ref Task person, Func<Task<bool>> work)
    {
        var queued = AfterAsync(person);
        person = queued;
        return queued;

        async Task<bool> AfterAsync(Task earlier)
        {
            await earlier;
            return await work();
        }
    }

    private static async Task RestartAsync(Region region)
    {
        foreach (var server in region.Servers)
        {
            await server.RestartAsync();
        }
    }

    private async Task StartAsync(LifeEvent next)
    {
        var region = next.AtSecondary && _pair is not null ? _cluster.PeerOf(_ledger.Acknowledging) : _ledger.Acknowledging;
        if (next.Kind is EventKind.PauseClient or (>= EventKind.KillNode and not EventKind.SlowSecondary))
        {
            _ledger.BeginOutage();
        }

        if (next.Kind == EventKind.Switchover || LifePlan.RegionFaults.Contains(next.Kind))
        {
            _promotionReaders.Resume();
        }

        _importer.Step();
        await (next.Kind switch
        {
            EventKind.LoseRegionAfterCommit => CommitUnmirroredAsync(region, next),
            EventKind.KillNodeInWrite => WriteUnacknowledgedAsync(region),
            <= EventKind.RestoreTopic or > EventKind.LongTransactions => RushAsync(),
            _ => Task.CompletedTask,
        });
        Run(NoteAsync());
        await _cluster.AdvanceAsync(next.Wait);

        async Task NoteAsync()
        {
            if (!await HappenAsync(next, region))
            {
                _skipped.Add(next);
            }
        }
    }

    /// <summary>Runs it beside the next events. The next audit waits for it.</summary>
    private void Run(Task work)
    {
        _running.Add(work);
        _cluster.Clock.Watch(work);
    }

    /// <summary>Returns whether the event has had its effect.</summary>
    private Task<bool> HappenAsync(LifeEvent next, Region region) => next.Kind switch
    {
        <= EventKind.RestoreTopic => Enqueue(ref _administrator, () => _topics.ChangeAsync(next)),
        EventKind.ChangeReplicationFactor => Enqueue(ref _administrator, () => _topics.ChangeFactorAsync(next)),
        EventKind.ChangeUser => Enqueue(ref _administrator, () => DoAsync(_users.ChangeAsync(next))),
        EventKind.ChangeRights => Enqueue(ref _administrator, () => DoAsync(_rights.ChangeAsync())),
        EventKind.AddMember => Task.FromResult(_applications.AddMember()),
        EventKind.StopMember => Task.FromResult(_applications.StopMember(next.Choice)),
        EventKind.KillMember => Do(() => _applications.KillMember(next.Choice)),
        EventKind.ZombieMembers => DoAsync(_zombies.RunAsync()),
        EventKind.AbortTransaction => Enqueue(ref _operator, _applications.Payments.AbortAsOperatorAsync),
        EventKind.LongTransactions => TransactAsync(next.Duration),
        EventKind.RestartStaticMembers => Enqueue(ref _administrator, _staticMembers.RestartAsync),
        EventKind.SwitchGroupProtocol => Do(() => _applications.SwitchGroupProtocol(next.Choice)),
        EventKind.ConnectionStorm => Enqueue(ref _administrator, () => DoAsync(ConnectAllAsync(next))),
        EventKind.VaryRetries => Do(_retries.Vary),
        EventKind.StreamToExpiringTopic => _applications.StreamToExpiringTopicAsync(),
        EventKind.BulkLoad => DoAsync(Task.WhenAll(RushAsync(), _applications.LoadInBulkAsync())),
        EventKind.LosePages => _history.LosePagesAsync(region, next.Choice),
        EventKind.SlowSecondary => Do(() => SlowDownSecondary(next.Duration)),
        EventKind.Replay => Do(_applications.Replay),
        EventKind.RollingRestart => Enqueue(ref _deployer, () => DoAsync(RestartAsync(region))),
        EventKind.Switchover => Enqueue(ref _operator, _pair!.SwitchOverAsync),
        EventKind.ChooseTopics => Enqueue(ref _operator, () => _pair!.ChooseTopicsAsync(next.Choice)),
        EventKind.UnchooseTopics => Enqueue(ref _operator, () => _pair!.UnchooseTopicsAsync(next.Choice)),
        EventKind.Detach => Enqueue(ref _operator, _pair!.DetachAsync),
        EventKind.Reattach => Enqueue(ref _operator, _pair!.ReattachAsync),
        _ => BreakAsync(region, next),
    };

    private void SlowDownSecondary(TimeSpan duration)
    {
        Faults.SlowDownAppends(_cluster, _cluster.PeerOf(_ledger.Acknowledging).Storage, duration, minMs: 500, maxMs: 500);
        _pace.Rush();
    }

    private Task RushAsync()
    {
        _pace.Rush();
        Run(_applications.CommitOnceAsync(delay: TimeSpan.Zero));
        return _cluster.AdvanceAsync(Lead);
    }

    private async Task<bool> TransactAsync(TimeSpan openFor)
    {
        Run(_applications.Payments.RunOnceAsync(openFor, commits: false));
        Run(_applications.Payments.RunOnceAsync(TimeSpan.Zero, commits: null));
        return await _applications.Payments.RunOnceAsync(openFor, commits: true);
    }

    private async Task WriteUnacknowledgedAsync(Region region)
    {
        var (go, timeout) = (_cluster.AdvanceAsync(WarmUp), new ClientOptions().RequestTimeout);
        Run(_applications.SendOnceAsync(go, isIdempotent: false, timeout));
        Run(_applications.SendOnceAsync(_cluster.AdvanceAsync(WarmUp + (Lead / 2)), isIdempotent: true, timeout));
        Run(_applications.CommitOnceAsync(delay: WarmUp + (Lead / 2)));
        Run(_applications.Payments.RunOnceAsync(WarmUp + (Lead / 2), commits: true));
        await go;
        Faults.LoseWriteResponses(_cluster, region.BusiestNode, 2 * Lead);
        await _cluster.AdvanceAsync(Lead);
        await RushAsync();
    }

    private async Task<bool> BreakAsync(Region region, LifeEvent fault)
    {
        var end = _cluster.Now + fault.Duration;
        _faultsUntil = end > _faultsUntil ? end : _faultsUntil;
        if (fault.Kind is EventKind.PauseClient or EventKind.PauseGateway or EventKind.KillGateway or EventKind.ReplaceLiveLeader)
        {
            _unseenFaultsUntil = _faultsUntil;
        }

        if (fault.Kind == EventKind.PauseClient)
        {
            _applications.PauseClient(fault.Choice, fault.Duration);
            return true;
        }

        Faults.Inject(_cluster, region, fault);
        Run(_newConsumers.StartUntilAsync(region, end));

        // By then a replaced leader has a successor.
        _cluster.Clock.Schedule(fault.Duration * 0.75, _pace.Rush);
        if (!LifePlan.RegionFaults.Contains(fault.Kind) || _pair is null)
        {
            return true;
        }

        Run(Enqueue(ref _operator, () => DoAsync(_pair.PromoteAsync(region, end))));
        await _cluster.AdvanceAsync(fault.Duration);
        return fault.Kind != EventKind.LoseRegionAfterCommit || _ledger.Acknowledging != region;
    }

    /// <summary>Many new clients look a topic up at once, and each must find it.</summary>
    private Task ConnectAllAsync(LifeEvent storm) => Task.WhenAll(Enumerable.Range(0, StormClients).Select(async number =>
    {
        var client = new KafkaClient(_cluster, $"storm{storm.Number}.{number}", new ClientOptions());
        await client.RetryAsync(() => client.TopicAsync(Topics.Orders));
        client.Process.Kill();
    }));
}
