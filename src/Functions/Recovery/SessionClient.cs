using Baton.Core.Http.Routes;
using Baton.Core.Recovery;
using Baton.Core.Runtime.Errors;
using Baton.Functions.Cluster;

namespace Baton.Functions.Recovery;

/// <summary>Calls a session's replica, and the leader of the session's term.</summary>
internal sealed class SessionClient(RecoveryCalls calls, RecoveryRun run, Uri leader)
{
    // A replica fails a step itself after 10 s.
    private const int StepTimeoutMs = 11_000;

    private string Channel => run.Sender.Replica.Channel;

    /// <exception cref="NodeCallException">The channel has no leader at the session's term.</exception>
    public static SessionClient For(RecoveryRun run, StepContext context)
    {
        var (name, term) = (run.Sender.Replica.Channel, run.Sender.Epoch);
        return context.State.Channels.GetValueOrDefault(name) is { Leader: { } id } channel && channel.Term == term
            && context.State.Nodes.GetValueOrDefault(id) is { } node
            ? new SessionClient(context.Calls, run, node.Endpoint)
            : throw new NodeCallException(NodeCallFailure.Unreachable, $"channel {name} has no leader at term {term}");
    }

    public static RecordMark? MarkOf(ReplicaPositionResponse? record) => record is null ? null : new RecordMark(record.Term, record.Crc);

    /// <summary>Binds the replica to the session. It then rejects sessions with lower ids.</summary>
    public Task ConnectAsync(CancellationToken ct)
    {
        var request = new ReplicaConnectRequest(run.SessionId, run.Sender.Epoch, leader);
        return CallReplicaAsync(ReplicaRoutes.ConnectReplica, request, waitMs: 0, ct);
    }

    /// <summary>Runs a step. If the replica has dropped the session, as after its idle timeout, connects and repeats the step.</summary>
    public async Task<StepOutcome> WithReconnectAsync(Func<SessionClient, Task<StepOutcome>> step, CancellationToken ct)
    {
        try
        {
            return await step(this);
        }
        catch (NodeCallException e) when (e.Reason?.Code == ErrorReason.NoActiveSession)
        {
            await ConnectAsync(ct);
            return await step(this);
        }
    }

    public Task<ReplicaHandshakeResponse> HandshakeAsync(CancellationToken ct) =>
        CallReplicaAsync(ReplicaRoutes.ShakeHands, new ReplicaSessionRequest(run.SessionId), waitMs: 0, ct);

    public async Task<RecordMark?> ReplicaRecordAsync(long lsn, CancellationToken ct) =>
        MarkOf(await CallReplicaAsync(ReplicaRoutes.ReadPosition, new ReplicaPositionRequest(run.SessionId, lsn), waitMs: 0, ct));

    public Task<TResponse> CallReplicaAsync<TRequest, TResponse>(
        HttpRoute<TRequest, TResponse> step, TRequest body, int waitMs, CancellationToken ct)
        where TRequest : notnull
    {
        var call = new RecoveryCall(Channel, step.Sending(body), body, TimeSpan.FromMilliseconds(StepTimeoutMs + waitMs));
        return calls.CallAsync<TResponse>(run.Sender.Endpoint.ControlAddress, call, ct);
    }

    public async Task<RecordMark?> LeaderRecordAsync(long lsn, CancellationToken ct) =>
        MarkOf((await LeaderHistoryAsync(lsn, verifySnapshot: false, ct)).Record);

    /// <summary>A response at another term counts as none: it may describe other records.</summary>
    public async Task<ChannelHistoryResponse> LeaderHistoryAsync(long? lsn, bool verifySnapshot, CancellationToken ct)
    {
        var request = new ChannelHistoryRequest(lsn, verifySnapshot);
        var call = new RecoveryCall(Channel, ReplicaRoutes.ReadHistory, request, NodeClient.ControlTimeout);
        var log = await calls.CallAsync<ChannelHistoryResponse>(leader, call, ct);
        return log.Term == run.Sender.Epoch
            ? log
            : throw new NodeCallException(
                NodeCallFailure.TimedOut, $"{leader} leads channel {Channel} at term {log.Term}, not {run.Sender.Epoch}");
    }
}
