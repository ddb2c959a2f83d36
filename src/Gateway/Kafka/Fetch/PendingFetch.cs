using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Fetch;
using Baton.Gateway.Cluster;
using Baton.Gateway.Failover.Forwarding;
using Baton.Gateway.Kafka.Connections;
using Baton.Kafka;
using FetchRequest = Baton.Kafka.Messages.FetchRequest;
using NodeFetch = Baton.Core.Http.Messages.FetchRequest;

namespace Baton.Gateway.Kafka.Fetch;

/// <summary>
/// One fetch, until its response has been sent. It waits at the gateway, and reads only the partitions that may have something for it.
/// Memory is reserved for the time of a read, so an idle fetch has none.
/// </summary>
internal sealed class PendingFetch(
    FetchRequest request,
    List<PartitionFetch> partitions,
    KafkaCall call,
    Func<RouteEntry, LeaderSession> sessionOf,
    RouteTable routes,
    RouteDemand demand,
    AnswerMemory memory,
    TimeSpan memoryTimeout,
    TimeProvider time) : IDisposable
{
    /// <summary>Bytes of one read: each is held in memory, and clients ask again.</summary>
    public const int MaxBytes = 6 * 1024 * 1024;

    /// <summary>The room of a fetch that has waited. It is at the end, and one block may wake thousands like it.</summary>
    private const int TailBytes = 256 * 1024;

    /// <summary>The room of a read when the budget has none.</summary>
    private const int LeastBytes = 4 * 1024;

    /// <summary>kafka-python 2.0 reads uncommitted with this version, and would hand a control batch to the application.</summary>
    private const short VersionWithoutControl = 4;

    private readonly Isolation _isolation = request.IsolationLevel == 0 ? Isolation.All : Isolation.Committed;
    private readonly int _minBytes = Math.Clamp(Math.Min(request.MinBytes, request.MaxBytes), 1, MaxBytes);
    private readonly long _began = time.GetTimestamp();
    private readonly CancellationTokenSource _hasRecords = new();
    private int _heldBytes;
    private bool _hasWaited;
    private bool _lacksLeader;
    private bool _demandsRoute;

    private bool IsEnough => partitions.Exists(p => p.HasMore || p.IsTopicGone || p.Error != KafkaError.None)
        || (_heldBytes > 0 && partitions.Sum(p => p.Records.Length) >= (memory.IsScarce ? 1 : _minBytes));

    /// <summary>Reads until there is enough, the time is over, or a later request waits for this one.</summary>
    public async Task RunAsync(TimeSpan wait, CancellationToken stopping)
    {
        foreach (var partition in partitions)
        {
            partition.Ends = partition.Partition!.Ends is { IsWatched: true } ends && partition.NextLsn <= ends.Found.EndLsn
                && partition.NextLsn >= (_isolation == Isolation.All ? ends.Found.EndLsn : ends.Found.StableLsn) ? ends : null;
        }

        while (true)
        {
            var newerRoute = routes.Superseded;
            await ReadAsync(isLast: false);
            var left = wait - time.GetElapsedTime(_began);
            if (IsEnough || left <= TimeSpan.Zero || call.Hurried.IsCompleted || stopping.IsCancellationRequested)
            {
                break;
            }

            using var end = CancellationTokenSource.CreateLinkedTokenSource(newerRoute, stopping, call.Aborted);
            await WaitAsync(left, end.Token);
        }

        DemandRoute(false);
        await ConfirmAsync();
        await ReadAsync(isLast: true);
        call.Client.ToldEnds.Clear();
        partitions.ForEach(p => call.Client.ToldEnds[p.Partition!] = p.Ends?.Found.EndLsn);
    }

    public void Dispose()
    {
        memory.GiveBack(_heldBytes);
        DemandRoute(false);
        _hasRecords.Dispose();
    }

    private void DemandRoute(bool demands)
    {
        if (demands != _demandsRoute)
        {
            _demandsRoute = demands;
            (demands ? (Action)demand.Enter : demand.Leave)();
        }
    }

    private async Task WaitAsync(TimeSpan left, CancellationToken end)
    {
        left = left > LeaderSession.Backoff && partitions.Exists(p => p.Ends is null) ? LeaderSession.Backoff : left;
        var wake = new TaskCompletionSource(TaskCreationOptions.RunContinuationsAsynchronously);

        // A timer drops fractions of a millisecond.
        using var timer = time.CreateTimer(_ => wake.TrySetResult(), null, left + TimeSpan.FromMilliseconds(1), Timeout.InfiniteTimeSpan);
        using var registration = end.UnsafeRegister(_ => wake.TrySetResult(), null);
        DemandRoute(_lacksLeader);
        partitions.ForEach(p => p.Ends?.Watch.Session.BeginWait(p.Ends, wake));
        await Task.WhenAny(wake.Task, call.Hurried);
        partitions.ForEach(p => p.Ends?.Watch.Session.EndWait(p.Ends, wake));
        (_hasWaited, _lacksLeader) = (true, false);
    }

    /// <summary>
    /// A change may still be on its way, so an end from before this fetch counts only once its leader has responded to a later call.
    /// A fetch that new records have woken may repeat the ends of the connection's last response without that.
    /// </summary>
    private async Task ConfirmAsync()
    {
        var mayRepeat = _hasWaited && _heldBytes > 0;
        var unconfirmed = partitions.FindAll(p => !p.WasRead && p.Ends is { } ends && !ends.Watch.Session.IsConfirmed(_began)
            && !(mayRepeat && call.Client.ToldEnds.GetValueOrDefault(p.Partition!) == ends.Found.EndLsn));
        await Task.WhenAll(unconfirmed.Select(p => p.Ends!).DistinctBy(ends => ends.Watch.Session)
            .Select(ends => ends.Watch.Session.SendAsync(new NodeFetch([]), 0, ends.Route.Left, call.Aborted)));
        unconfirmed.ForEach(p => p.Ends = p.Ends!.Watch.Session.IsConfirmed(_began) ? p.Ends : null);
    }

    /// <summary>Reads the partitions whose ends are unknown or out of date. The last round reads none a second time.</summary>
    private Task ReadAsync(bool isLast)
    {
        call.Aborted.ThrowIfCancellationRequested();
        var stale = new List<StalePartition>();
        foreach (var partition in partitions.Where(p => p.Ends is not { IsCurrent: true } && !(isLast && p.WasRead)))
        {
            partition.Ends = null;
            if (routes.Find(partition.Partition!.Channel) is { Leader: { } leader } route
                && sessionOf(leader) is var session && !session.IsDown(isLast))
            {
                partition.WasRead = true;
                stale.Add(new StalePartition(partition, partition.Partition.Channel, route, session));
            }
            else
            {
                _lacksLeader = true;
            }
        }

        return stale.Count == 0
            ? Task.CompletedTask
            : Task.WhenAll(stale.GroupBy(p => p.Session).SelectMany(ofNode => ofNode.Chunk(NodeFetch.MaxChannels)).Select(ReadLeaderAsync));
    }

    private async Task ReadLeaderAsync(StalePartition[] stale)
    {
        var share = memory.TakeShare(_hasWaited ? Math.Max(TailBytes, _minBytes) : MaxBytes, LeastBytes);
        var response = await SendAsync(stale, share);
        if (response is { NeededBytes: > 0 and var needed })
        {
            // A fetch that has records does not wait for memory, since it might be waiting for what it holds itself.
            using var timeout = new CancellationTokenSource(memoryTimeout, time);
            using var giveUp = CancellationTokenSource.CreateLinkedTokenSource(timeout.Token, _hasRecords.Token, call.Aborted);
            response = await memory.TakeAsync(needed, giveUp.Token) ? await SendAsync(stale, needed) : response;
            stale[0].Fetch.HasMore = response?.NeededBytes > 0;
        }

        if (share < Math.Min(TailBytes, request.MaxBytes) && response?.Reads.Any(read => read.Found.HasMore) == true)
        {
            memory.OnReadCut();
        }

        // A leader that is only slow or overloaded needs no newer route, for which nodes would poll the storage.
        if (response?.Reads.Any(read => read.Found.Error == ApiErrorCode.NotLeader) ?? stale[0].Session.IsDown(isLastAttempt: false))
        {
            _lacksLeader = true;
        }

        var (hidesControl, hasSkipped) = (call.Header.Version <= VersionWithoutControl && _isolation == Isolation.All, false);
        foreach (var ((fetch, channel, route, session), read) in stale.Zip(response?.Reads ?? []))
        {
            var ends = session.EndsOf(channel, route, read, response!.Position);
            hasSkipped |= fetch.Add(ends, read.Batches[0], hidesControl, call.Client.AwaitedEnds);
        }

        await (Array.Exists(stale, p => !p.Fetch.Records.IsEmpty) ? _hasRecords.CancelAsync()
            : hasSkipped ? ReadLeaderAsync(stale)
            : Task.CompletedTask);
    }

    /// <summary>Reads into memory that was taken for it, and keeps only as much as the batches need.</summary>
    private async Task<SessionResponse?> SendAsync(StalePartition[] stale, int roomBytes)
    {
        var bytes = 0;
        try
        {
            var wanted = stale.Select(p => new ChannelToFetch(p.Channel, p.Fetch.NextLsn, p.Route.Leader!.Term, p.Fetch.BytesLeft)
            {
                TopicId = p.Fetch.Partition!.TopicId,
            });
            var fetch = new NodeFetch([.. wanted], MaxBytes: Math.Clamp(request.MaxBytes, 0, MaxBytes), Isolation: _isolation);
            var response = await stale[0].Session.SendAsync(fetch, roomBytes, stale[0].Route.Left, call.Aborted);
            bytes = response?.Reads.Sum(read => read.Found.Bytes) ?? 0;
            return response;
        }
        finally
        {
            Interlocked.Add(ref _heldBytes, bytes);
            memory.GiveBack(roomBytes - bytes);
        }
    }

    private sealed record StalePartition(PartitionFetch Fetch, string Channel, Destination Route, LeaderSession Session);
}
