using Baton.Core.Api;
using Baton.Edge.Jobs;
using Baton.Node.Channels;
using Baton.Node.Leadership;
using Baton.Node.Replication;

namespace Baton.Node.Cdc;

/// <summary>
/// Tells the channels led here what they are to send, and to whom. Asks the control plane when it says that its configuration is another than the one last asked for, and when a channel has been opened; not otherwise.
/// One loop; an answer of a configuration older than the one heard of is asked for again. Nothing is lost when it comes late: until then a channel deletes nothing of its log.
/// </summary>
internal sealed class CdcTasks(HeardStanding heard, ChannelTable channels, ControlPlaneClient controlPlane, CdcSurroundings around)
    : IJobSource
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
        if (heard.Now is not { } standing || channels.Held() is not { Count: > 0 } held)
        {
            return;
        }

        // A cluster that was never configured has none, and a thousand channels that open in turn need not ask.
        var tasks = standing.Version == 0 ? None : await controlPlane.CdcTasksAsync(run.Token);
        if (tasks.Version < standing.Version)
        {
            run.Fail($"the control plane returned the tasks of configuration {tasks.Version}, but {standing.Version} is current");
            return;
        }

        await FollowAsync(held, tasks);
    }

    private Task FollowAsync(IReadOnlyList<LedChannel> held, CdcTasksView all)
    {
        var byChannel = all.Tasks.ToLookup(t => t.Channel, StringComparer.Ordinal);
        return Task.WhenAll(held.Select(channel => channel.Cdc.FollowAsync([.. byChannel[channel.Name]], around)));
    }
}
