using System.Globalization;
using Baton.Core.Http.Routes;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Time;
using Baton.Gateway.Cluster;
using Baton.Gateway.Failover.Forwarding;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Gateway.Kafka.Admin;

/// <summary>
/// A partition's leader checks batches against its own replica of the metadata, which lags a little. The response to a config change waits
/// for those leaders, so that the next produce meets the new config.
/// </summary>
internal sealed class ConfigPropagation(LeaderCalls leaders, RouteTable routes, TimeProvider time, ILogger<ConfigPropagation> log)
{
    /// <summary>The change is committed, so a leader that is slower than this must not make it fail.</summary>
    private static readonly TimeSpan MaxWait = TimeSpan.FromSeconds(2);

    /// <summary>Waits until the leaders of the changed topics have the change, or <see cref="MaxWait"/> is over.</summary>
    public async Task AwaitLeadersAsync(AlterConfigsResponse response, CancellationToken ct)
    {
        using var end = new Deadline(MaxWait, time, ct);
        try
        {
            var (channels, lsn) = (new List<string>(), 0L);
            foreach (var changed in response.Responses.Where(r => r is { Type: ConfigResources.Topic, Error: KafkaError.None }))
            {
                var route = MetadataRoutes.ReadTopic.At(KafkaNames.TopicOf(changed.Name));
                if (await leaders.GetAsync(null, route, QueryString.Empty, end.Token) is { Topic: { } topic } read)
                {
                    channels.AddRange(topic.Partitions.Select(p => p.Channel));
                    lsn = Math.Max(lsn, read.Lsn);
                }
            }

            // Any local read waits for the LSN; this one is short.
            var query = QueryString.Create("local", "true").Add("max", "1").Add("minLsn", lsn.ToString(CultureInfo.InvariantCulture));
            await Task.WhenAll(channels.GroupBy(c => routes.Find(c)?.Leader?.NodeId, StringComparer.Ordinal)
                .Where(ofNode => ofNode.Key is not null)
                .Select(ofNode => leaders.GetAsync(ofNode.First(), MetadataRoutes.ListNodes, query, end.Token)));
        }
        catch (Exception e) when (e is ApiException or OperationCanceledException && !ct.IsCancellationRequested)
        {
            log.LogInformation("Not every partition leader has confirmed a config change; each applies it later: {Reason}", e.Message);
        }
    }
}
