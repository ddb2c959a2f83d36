using System.Text.Json;
using Baton.Core.Api;
using Baton.Core.Metadata;
using Baton.Edge.Jobs;
using Baton.Node.Channels;
using Baton.Node.Settings;
using Microsoft.Extensions.Options;

namespace Baton.Node.Metadata;

/// <summary>Tells the catalogue, now and then, how far the partitions led here can be read, where that has moved. What is lost is told the next time; what comes late changes nothing, since the catalogue keeps the highest.</summary>
internal sealed class HighWatermarks(
    ChannelTable channels,
    MetadataCopy copy,
    MetadataForwarder forwarder,
    MetadataWriter writer,
    IOptions<ClusterSettings> cluster,
    IOptions<MetadataSettings> settings) : IJobSource
{
    public IEnumerable<Job> Jobs() =>
    [
        new("high-watermarks", "Check that the node reaches the metadata leader. Clients are not affected.", RunAsync)
        {
            Interval = TimeSpan.FromMilliseconds(settings.Value.HighWatermarkIntervalMs),
            DelaysFirstRun = true,
        },
    ];

    private async Task RunAsync(JobRun run)
    {
        foreach (var some in Moved().Chunk(MetadataLimits.MaxCommandsPerRequest))
        {
            await TellAsync(some, run, run.Token);
        }
    }

    private List<MetadataCommand> Moved()
    {
        var state = copy.State;
        var moved = new List<MetadataCommand>();
        foreach (var led in channels.Held())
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
            var body = JsonSerializer.SerializeToUtf8Bytes(new MetadataCommandsRequest(commands), BatonJson.Options);
            var request = new ForwardedRequest(HttpMethod.Post, "/metadata/commands", $"Bearer {cluster.Value.Secret}", "application/json", body);
            if (await forwarder.AnswerAsync(request, async (led, _) => Results.Json(await writer.WriteAsync(led, commands, producer: null, ct), BatonJson.Options), ct) is ForwardedAnswer { Status: not StatusCodes.Status200OK } refused)
            {
                run.Fail($"the metadata leader responded {refused.Status}");
            }
        }
        catch (ApiException e)
        {
            run.Fail(e.Message);
        }
    }
}
