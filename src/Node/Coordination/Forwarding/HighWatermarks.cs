using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Jobs;
using Baton.Node.Cluster;
using Baton.Node.Log.Channels;
using Baton.Node.Runtime.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Node.Coordination.Forwarding;

/// <summary>
/// Periodically reports to the metadata leader the high watermarks that have moved, for the partitions that this node leads. The next run
/// repeats a lost report. A late report changes nothing, because the metadata keeps the highest value.
/// </summary>
internal sealed class HighWatermarks(
    ChannelTable channels, MetadataCopy copy, MirrorRole role, MetadataForwarder forwarder, IOptions<MetadataSettings> settings)
    : IJobSource
{
    public IEnumerable<Job> Jobs() =>
    [
        new("high-watermarks", "Check that the node reaches the metadata leader. Clients are not affected.", RunAsync)
        {
            Interval = TimeSpan.FromMilliseconds(settings.Value.HighWatermarkIntervalMs),
            DelaysFirstRun = true,

            // Without a secondary, a new leader of a partition with RPO 0 serves only what was reported.
            Signals = () => [role.Disconnected.Moved],
        },
    ];

    private async Task RunAsync(JobRun run)
    {
        await channels.YieldToClientsAsync(run.Token);
        foreach (var some in Moved().Chunk(MetadataLimits.MaxCommandsPerRequest))
        {
            await TellAsync(some, run, run.Token);
        }
    }

    private List<MetadataCommand> Moved()
    {
        var state = copy.State;
        var moved = new List<MetadataCommand>();
        foreach (var led in channels.Partitions())
        {
            if (state.FindPartition(led.Name) is var (topic, partition) && topic.Partitions.TryGetValue(partition, out var known)
                && led.Visible.Limits() is { StableLsn: var confirmed } && confirmed > known.HighWatermark)
            {
                moved.Add(new SetHighWatermark(topic.Name, partition, confirmed, topic.TopicId));
            }
        }

        return moved;
    }

    private async Task TellAsync(MetadataCommand[] commands, JobRun run, CancellationToken ct)
    {
        try
        {
            var status = await forwarder.SubmitAsync(commands, author: null, ct);
            if (status != StatusCodes.Status200OK)
            {
                run.Fail($"the metadata leader responded {status}");
            }
        }
        catch (ApiException e)
        {
            run.Fail(e.Message);
        }
    }
}
