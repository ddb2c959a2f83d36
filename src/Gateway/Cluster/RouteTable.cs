using Baton.Core.Http.Messages;

namespace Baton.Gateway.Cluster;

/// <summary>
/// The last route that was heard. Looking a channel up takes no lock; who waits for a change of one channel is told of that alone, and where nobody waits there is nothing to tell. A route of a lower version is never taken.
/// </summary>
internal sealed class RouteTable(TimeProvider time, Random random)
{
    private readonly Lock _taking = new();
    private volatile Known _known = new(-1, null, new Dictionary<string, Destination>(StringComparer.Ordinal), []);

    /// <summary>The route's version; -1 before the first.</summary>
    public long Version => _known.Version;

    /// <summary>The cluster that it is of; null while the control plane has not said.</summary>
    public string? ClusterId => _known.ClusterId;

    /// <summary>How many channels it has.</summary>
    public int Channels => _known.Channels.Count;

    /// <summary>Their names.</summary>
    public IEnumerable<string> ChannelNames => _known.Channels.Keys;

    /// <summary>The version of the last route that added or removed a channel; -1 before the first.</summary>
    public long ChannelsVersion => _known.ChannelsVersion;

    /// <summary>Neither a node nor the control plane responds, so the route may be of any age.</summary>
    public bool IsCutOff { get; set; }

    /// <summary>How many live nodes there are.</summary>
    public int Nodes => _known.Nodes.Length;

    /// <summary>The live nodes. Each is left when it fails or restarts.</summary>
    public IReadOnlyList<Destination> LiveNodes => _known.Nodes;

    /// <summary>Is cancelled when there is a newer route than now.</summary>
    public CancellationToken Superseded => _known.Newer.Token;

    /// <summary>Is called with the channels that the previous route had and a new one lacks. Add to it with <c>+=</c>.</summary>
    public Action<IReadOnlySet<string>>? ChannelsDeleted { get; set; }

    /// <summary>Where requests of <paramref name="channel"/> go; null where the route does not know it.</summary>
    public Destination? Find(string channel) => _known.Channels.GetValueOrDefault(channel);

    /// <summary>One of the live nodes, another for each <paramref name="turn"/>; null where there is none.</summary>
    public Destination? AnyNode(int turn) => _known.Nodes is { Length: > 0 } nodes ? nodes[(int)((uint)turn % (uint)nodes.Length)] : null;

    /// <summary>The incarnation of a live node, as far as the route says.</summary>
    public long? IncarnationOf(string nodeId) => Array.Find(_known.Nodes, n => n.Leader!.NodeId == nodeId)?.Leader!.Incarnation;

    /// <summary>Takes a route that is newer than the last. Ends when all who waited for what changed have been told.</summary>
    /// <returns>False where it is not newer, and was not taken.</returns>
    public async Task<bool> TakeAsync(RouteView route)
    {
        Known before;
        Known after;
        lock (_taking)
        {
            before = _known;
            if (route.Version <= before.Version)
            {
                return false;
            }

            _known = after = Next(before, route);
        }

        if (before.Channels.Keys.Where(c => !after.Channels.ContainsKey(c)).ToHashSet(StringComparer.Ordinal) is { Count: > 0 } deleted)
        {
            ChannelsDeleted?.Invoke(deleted);
        }

        // Told when the new one can be looked up.
        var left = before.Channels
            .Where(c => !after.Channels.TryGetValue(c.Key, out var now) || now != c.Value)
            .Select(c => c.Value)
            .Concat(before.Nodes.Except(after.Nodes));
        await Task.WhenAll(left.Select(d => d.LeaveAsync()).Append(before.Newer.CancelAsync()));
        return true;
    }

    private Known Next(Known before, RouteView route)
    {
        var channels = new Dictionary<string, Destination>(route.Channels.Count + (route.Offline?.Count ?? 0), StringComparer.Ordinal);
        foreach (var channel in route.Offline ?? [])
        {
            channels[channel] = Same(before.Channels.GetValueOrDefault(channel), null);
        }

        foreach (var (channel, entry) in route.Channels)
        {
            channels[channel] = Same(before.Channels.GetValueOrDefault(channel), entry);
        }

        // Of a node alone nothing is asked that a term would matter for.
        var nodes = route.Channels.Values.Concat(route.Others ?? [])
            .DistinctBy(e => e.NodeId, StringComparer.Ordinal)
            .OrderBy(e => e.NodeId, StringComparer.Ordinal)
            .Select(e => Same(Array.Find(before.Nodes, n => n.Leader!.NodeId == e.NodeId), e with { Term = 0 }))
            .ToArray();
        var hasSameChannels = channels.Count == before.Channels.Count && channels.Keys.All(before.Channels.ContainsKey);
        return new Known(route.Version, route.ClusterId, channels, nodes)
        {
            ChannelsVersion = hasSameChannels ? before.ChannelsVersion : route.Version,
        };
    }

    private Destination Same(Destination? before, RouteEntry? leader) =>
        before is not null && before.Leader == leader ? before : new Destination(leader, time, random);

    private sealed record Known(long Version, string? ClusterId, IReadOnlyDictionary<string, Destination> Channels, Destination[] Nodes)
    {
        public long ChannelsVersion { get; init; } = -1;

        public CancellationTokenSource Newer { get; } = new();
    }
}
