using System.Collections.Concurrent;
using System.Runtime.CompilerServices;
using Baton.Core.Cluster;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Status;
using Baton.Node.Cluster;
using Baton.Node.Log.Channels;

namespace Baton.Node.Pairs.Mirroring;

/// <summary>
/// Tells the gateways of a primary which secondaries serve no Kafka clients, as Kafka's controller fences a broker without heartbeats.
/// A secondary's fetch of the metadata is its heartbeat. This decides only which brokers clients are shown, so a wrong verdict loses
/// nothing. It is kept in memory for one term: a new metadata leader gives every secondary a whole session.
/// </summary>
internal sealed class SecondaryPresence(MirrorRole role, ChannelTable channels, TimeProvider time)
{
    /// <summary>Kafka's <c>broker.session.timeout.ms</c>.</summary>
    private static readonly TimeSpan SessionTimeout = TimeSpan.FromSeconds(9);

    /// <summary>A gateway checks once a second whether a poll is due, and the poll takes time too.</summary>
    private static readonly TimeSpan GatewayTimeout = MirrorHealth.IdlePollInterval + TimeSpan.FromSeconds(3);

    private readonly ConditionalWeakTable<LedChannel, ConcurrentDictionary<string, Heartbeat>> _heartbeats = [];
    private long _polledAt = time.GetTimestamp();

    /// <summary>On a secondary: see <see cref="MirrorMetadataRequest.HasNoGateway"/>.</summary>
    public bool HasNoGateway => time.GetElapsedTime(Volatile.Read(ref _polledAt)) >= GatewayTimeout;

    /// <summary>A gateway of this cluster has polled this node.</summary>
    public void OnGatewayPoll() => Volatile.Write(ref _polledAt, time.GetTimestamp());

    /// <summary>A secondary fetches the metadata. One that starts from the beginning has none to serve clients with yet.</summary>
    public void OnFetch(MirrorMetadataRequest request)
    {
        if (request.SinceLsn > 0 && role.Mirror?.Peer(request.ClusterId) is not null && Heartbeats() is { } heartbeats)
        {
            heartbeats[request.ClusterId] = new Heartbeat(time.GetTimestamp(), request.HasNoGateway);
        }
    }

    /// <summary>The role for gateways: <see cref="MirrorRole.CheckedViewAsync"/>, with the unreachable secondaries.</summary>
    public async Task<MirrorRoleView> ViewAsync(CancellationToken ct)
    {
        var view = await role.CheckedViewAsync(ct);
        if (Heartbeats() is not { } heartbeats)
        {
            return view;
        }

        // A cluster that becomes a secondary again starts a new session.
        var secondaries = view.Secondaries ?? [];
        foreach (var former in heartbeats.Keys.Except(secondaries, StringComparer.Ordinal))
        {
            heartbeats.TryRemove(former, out _);
        }

        var sessionStart = new Heartbeat(time.GetTimestamp(), HasNoGateway: false);
        var unreachable = secondaries.Where(id => IsUnreachable(heartbeats.GetOrAdd(id, sessionStart))).ToList();
        return unreachable.Count == 0 ? view : view with { UnreachableSecondaries = unreachable };
    }

    private bool IsUnreachable(Heartbeat last) => last.HasNoGateway || time.GetElapsedTime(last.At) >= SessionTimeout;

    /// <summary>Null unless this node leads the metadata.</summary>
    private ConcurrentDictionary<string, Heartbeat>? Heartbeats() =>
        channels.Find(MetadataChannel.Name) is { } led ? _heartbeats.GetOrCreateValue(led) : null;

    private sealed record Heartbeat(long At, bool HasNoGateway);
}
