using Baton.Cluster.Tests.Clients;
using Baton.Cluster.Tests.Clusters;

namespace Baton.Cluster.Tests.Life;

/// <content>What each event does.</content>
internal sealed partial class LifeRun
{
    private const int StormClients = 50;

    /// <summary>From the start of a rush to its event.</summary>
    private static readonly TimeSpan Lead = TimeSpan.FromMilliseconds(200);

    /// <summary>Time for every application to commit, and too little for a witness to let the primary go on alone.</summary>
    private static readonly TimeSpan MirrorStall = TimeSpan.FromSeconds(3);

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
        if (next.Kind is <= EventKind.RestoreTopic or > EventKind.Replay)
        {
            _pace.Rush();
            Run(_applications.CommitOnceAsync(delay: TimeSpan.Zero));
        }

        _importer.Step();
        await _cluster.AdvanceAsync(Lead);
        var region = next.AtSecondary && _pair is not null ? _cluster.PeerOf(_ledger.Acknowledging) : _ledger.Acknowledging;
        if (next.Kind == EventKind.LoseRegionAfterCommit)
        {
            await CommitUnmirroredAsync(region, next);
        }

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
        EventKind.ChangeUser => Enqueue(ref _administrator, () => DoAsync(_users.ChangeAsync(next))),
        EventKind.ChangeRights => Enqueue(ref _administrator, () => DoAsync(_rights.ChangeAsync())),
        EventKind.AddMember => Task.FromResult(_applications.AddMember()),
        EventKind.StopMember => Task.FromResult(_applications.StopMember(next.Choice)),
        EventKind.KillMember => Do(() => _applications.KillMember(next.Choice)),
        EventKind.ZombieMembers => DoAsync(_zombies.RunAsync()),
        EventKind.AbandonTransaction => DoAsync(_applications.Payments.AbandonAsync(next)),
        EventKind.RestartStaticMembers => Enqueue(ref _administrator, _staticMembers.RestartAsync),
        EventKind.SwitchGroupProtocol => Do(() => _applications.SwitchGroupProtocol(next.Choice)),
        EventKind.ConnectionStorm => Enqueue(ref _administrator, () => DoAsync(ConnectAllAsync(next))),
        EventKind.Replay => Do(_applications.Replay),
        EventKind.RollingRestart => Enqueue(ref _deployer, () => DoAsync(RestartAsync(region))),
        EventKind.Switchover => Enqueue(ref _operator, _pair!.SwitchOverAsync),
        EventKind.Detach => Enqueue(ref _operator, _pair!.DetachAsync),
        EventKind.Reattach => Enqueue(ref _operator, _pair!.ReattachAsync),
        _ => BreakAsync(region, next),
    };

    // Under RPO 0 nothing that the secondary lacks may be acknowledged or read now. Otherwise the cut has to stay consistent.
    private async Task CommitUnmirroredAsync(Region region, LifeEvent loss)
    {
        Run(_applications.CommitOnceAsync(delay: MirrorStall / 2));
        await _cluster.AdvanceAsync(MirrorStall / 4);
        Faults.StallMirroring(_cluster, region, loss.Choice, MirrorStall + loss.Duration);
        Run(Enqueue(ref _administrator, () => DoAsync(_rights.ChangeAsync())));
        for (var half = 0; half < 2; half++)
        {
            _pace.Rush();
            await _cluster.AdvanceAsync(MirrorStall / 2);
        }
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
