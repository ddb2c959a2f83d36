using Baton.Core.Pairs.Cdc;
using Baton.Edge.Jobs;
using Baton.Node.Cluster;
using Baton.Node.Log.PChannels;
using Baton.Node.Pairs.Cdc;

namespace Baton.Node.Log.Channels.Upkeep;

/// <summary>
/// Tells the channels that this node leads what to replicate, and to which targets. The job requests the tasks only when the control plane
/// reports a different configuration, or when a channel has been opened. One loop makes all requests. It retries if a response has an
/// older configuration than the reported one. A late response loses nothing: a channel deletes none of its log until it has its tasks.
/// </summary>
internal sealed class CdcTasks(
    HeardStanding heard, ChannelTable channels, ControlPlaneClient controlPlane, CdcSurroundings around) : IJobSource
{
    private static readonly CdcTasksView None = new(0, []);

    public IEnumerable<Job> Jobs() =>
    [
        new("cdc-tasks", "Run `baton doctor`: this node needs the control plane to replicate its channels without a topic.", RunAsync)
        {
            Signals = () => [heard.Changed, channels.Opened],
            Backoff = around.Backoff,
        },
    ];

    private async Task RunAsync(JobRun run)
    {
        // Otherwise each opening would start a run over all channels.
        await channels.YieldToClientsAsync(run.Token);
        if (heard.Now is not { } standing || channels.PChannels() is not { Count: > 0 } held)
        {
            return;
        }

        // A cluster that was never configured has no tasks. A thousand channels that open one after another then cost no requests.
        var tasks = standing.Version == 0 ? None : await controlPlane.CdcTasksAsync(run.Token);
        if (tasks.Version < standing.Version)
        {
            run.Fail($"the control plane returned the tasks of configuration {tasks.Version}, but {standing.Version} is current");
            return;
        }

        await FollowAsync(held, tasks);
    }

    private Task FollowAsync(IReadOnlyList<PChannel> held, CdcTasksView all)
    {
        var byChannel = all.Tasks.ToLookup(t => t.Channel, StringComparer.Ordinal);
        return Task.WhenAll(held.Select(channel => channel.Cdc.FollowAsync([.. byChannel[channel.Name]], around)));
    }
}
