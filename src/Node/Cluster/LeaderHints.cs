using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;
using Baton.Node.Runtime.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Node.Cluster;

/// <summary>
/// Who leads the channels that this node does not, for <c>NotLeader</c> answers. A hint costs its caller nothing: the answer carries what is
/// known and a refresh, one at a time and not more than one a second, runs behind it.
/// </summary>
internal sealed partial class LeaderHints(ICluster cluster, IOptions<NodeSettings> node, TimeProvider time, ILogger<LeaderHints> log)
{
    private static readonly TimeSpan FreshFor = TimeSpan.FromSeconds(1);

    private readonly Lock _lock = new();
    private RouteView? _route;
    private DateTimeOffset _askedAt = DateTimeOffset.MinValue;
    private Task _refresh = Task.CompletedTask;

    /// <summary>The leader of <paramref name="channel"/> as last heard, unless that is this node: it has just said that it does not lead.</summary>
    public LeaderHint? Find(string channel)
    {
        RouteView? route;
        lock (_lock)
        {
            route = _route;
            if (_refresh.IsCompleted && time.GetUtcNow() - _askedAt >= FreshFor)
            {
                _askedAt = time.GetUtcNow();
                _refresh = RefreshAsync();
            }
        }

        return route is not null && route.Channels.TryGetValue(channel, out var entry) && !string.Equals(entry.NodeId, node.Value.Id, StringComparison.Ordinal)
            ? new LeaderHint(entry.NodeId, entry.Endpoint, entry.Term)
            : null;
    }

    /// <summary>Whether the cluster has the channel, as the control plane says now.</summary>
    /// <exception cref="ApiException">Unavailable: it does not answer.</exception>
    public async Task<bool> IsThereAsync(string channel, CancellationToken ct)
    {
        try
        {
            var route = await ReadAsync(ct);
            return route.Channels.ContainsKey(channel) || route.Offline?.Contains(channel, StringComparer.Ordinal) == true;
        }
        catch (ControlPlaneException e)
        {
            LogNoRoute(log, e.Message);
            throw new ApiException(ApiErrorCode.Unavailable, $"cannot check whether channel {channel} exists: the route is unavailable")
            {
                RetryAfterSeconds = 1,
            };
        }
    }

    /// <summary>Every channel that the cluster has, as the control plane says now; null where it does not answer.</summary>
    public async Task<IReadOnlySet<string>?> AllThereAsync(CancellationToken ct)
    {
        try
        {
            var route = await ReadAsync(ct);
            return new HashSet<string>([.. route.Channels.Keys, .. route.Offline ?? []], StringComparer.Ordinal);
        }
        catch (ControlPlaneException e)
        {
            LogNoRoute(log, e.Message);
            return null;
        }
    }

    private async Task<RouteView> ReadAsync(CancellationToken ct)
    {
        var route = await cluster.RouteAsync(ct);
        lock (_lock)
        {
            if (_route is null || _route.Version <= route.Version)
            {
                _route = route;
            }
        }

        return route;
    }

    private async Task RefreshAsync()
    {
        try
        {
            await ReadAsync(CancellationToken.None);
        }
        catch (ControlPlaneException e)
        {
            LogNoRoute(log, e.Message);
        }
    }

    [LoggerMessage(Level = LogLevel.Debug, Message = "Failed to read the route for leader hints: {Reason}")]
    private static partial void LogNoRoute(ILogger log, string reason);
}
