using Baton.Core.Status;
using Baton.Edge.Status;
using Baton.Node.Channels;
using Baton.Node.Runtime.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Node.Hosting.Status;

/// <summary>Reports that writes queue for storage on this node. Unlike a gateway, a leader sees the load of all clients.</summary>
internal sealed class WriteBacklog(ChannelTable channels, IOptions<NodeSettings> node) : IProblemSource
{
    /// <summary>Above the slowest pace and a full block's write.</summary>
    private static readonly TimeSpan OverloadedFrom = TimeSpan.FromSeconds(2);

    /// <summary>How long the oldest queued write has waited.</summary>
    public TimeSpan Oldest => channels.Held().Select(led => led.Log.Backlog).DefaultIfEmpty().Max();

    public IEnumerable<ServiceProblem> Problems()
    {
        var (id, oldest) = (node.Value.Id, Oldest);
        if (oldest >= OverloadedFrom)
        {
            yield return new ServiceProblem(
                ServiceProblem.Overloaded,
                id,
                FormattableString.Invariant($"Node {id} is overloaded: writes have waited {oldest.TotalSeconds:0} s for storage."),
                "Check the storage account's latency. If that is normal, compress, or spread the leaders over more nodes: "
                + "`baton doctor` compares the load with the cluster's size.");
        }
    }
}
