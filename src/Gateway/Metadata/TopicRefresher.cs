using Baton.Core.Cluster;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Jobs;
using Baton.Gateway.Cluster;

namespace Baton.Gateway.Metadata;

/// <summary>
/// Lists the topics whenever the route has gained or lost a channel, so that the gateway can describe them while the metadata leader is
/// away. A failover changes no channel's name, and so costs no listing.
/// </summary>
internal sealed class TopicRefresher(TopicDirectory topics, RouteTable routes) : IJobSource
{
    public IEnumerable<Job> Jobs() =>
    [
        new("topics", "Restart the gateway: its Kafka clients get no metadata while the metadata leader is away.", RefreshAsync)
        {
            Interval = TimeSpan.FromSeconds(1),
        },
    ];

    private async Task RefreshAsync(JobRun run)
    {
        if (topics.IsComplete || routes.Find(MetadataChannel.Name)?.Leader is null)
        {
            return;
        }

        try
        {
            await topics.AllAsync(run.Token);
        }
        catch (ApiException e)
        {
            // Status shows that outage by itself.
            run.BackOff(e.Message);
        }
    }
}
