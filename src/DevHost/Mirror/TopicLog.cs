using System.Text;
using Baton.Core.Http.Messages;
using Baton.Core.Http.Routes;
using Baton.Core.Log.Wal;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Cdc;
using Baton.DevHost.Chaos;
using Baton.DevHost.Clusters;

namespace Baton.DevHost.Mirror;

/// <summary>Reads a Kafka topic over HTTP, so that no Kafka client is its own witness. An offset is its LSN less one.</summary>
internal sealed class TopicLog(LocalCluster cluster, string topic)
{
    private const int PageSize = 1_000;

    /// <summary>The channel of each partition.</summary>
    public async Task<IReadOnlyList<string>> ChannelsAsync(CancellationToken cancellationToken)
    {
        var route = MetadataRoutes.ReadTopic.At(KafkaNames.TopicOf(topic));
        var response = await cluster.Client.NodeAsync(cluster.Gateway, route, asControlPlane: false, cancellationToken);
        return [.. response.Value.Topic!.Partitions.Select(p => p.Channel)];
    }

    /// <summary>Every message that readers see.</summary>
    public Task<IReadOnlyList<KafkaMessage>> ReadAsync(CancellationToken cancellationToken) =>
        ReadAsync(Isolation.Committed, cancellationToken);

    /// <summary>Every message that readers with this isolation see.</summary>
    public async Task<IReadOnlyList<KafkaMessage>> ReadAsync(Isolation isolation, CancellationToken cancellationToken)
    {
        var messages = new List<KafkaMessage>();
        foreach (var (partition, channel) in (await ChannelsAsync(cancellationToken)).Index())
        {
            messages.AddRange(Messages(partition, await cluster.Client.ReadAllAsync(channel, isolation, cancellationToken)));
        }

        return messages;
    }

    /// <summary>The messages in the ranges that <c>GET /api/salvage</c> lists, once it has counted them.</summary>
    /// <exception cref="InvalidOperationException">A range has another number of messages than it says.</exception>
    public async Task<IReadOnlyList<KafkaMessage>> SalvageAsync(CancellationToken cancellationToken)
    {
        var channels = await ChannelsAsync(cancellationToken);
        IReadOnlyList<ChannelSalvage> listed = [];
        await ClusterClient.UntilAsync(
            $"cluster {cluster.ClusterId} has counted the salvage of topic {topic}",
            async () => (listed = (await cluster.Client.SalvageAsync(cancellationToken)).Channels)
                .All(c => c.Salvage is not null || !channels.Contains(c.Channel, StringComparer.Ordinal)),
            TwoClusters.Patience,
            cancellationToken);
        var messages = new List<KafkaMessage>();
        foreach (var (partition, channel) in channels.Index())
        {
            foreach (var range in listed.Where(c => c.Channel == channel).SelectMany(c => c.Salvage!.Ranges))
            {
                var found = Messages(partition, await ReadAsync(channel, range, cancellationToken));
                messages.AddRange(found.Count == range.Count
                    ? found
                    : throw new InvalidOperationException($"The salvage of {channel} lists {range}, which has {found.Count} messages."));
            }
        }

        return messages;
    }

    private static List<KafkaMessage> Messages(int partition, IEnumerable<ReadMessage> records) =>
    [
        .. from record in records
           where record.Type == WalRecordType.Message
           select new KafkaMessage(partition, record.Lsn - 1, Encoding.UTF8.GetString(record.Payload)),
    ];

    private async Task<List<ReadMessage>> ReadAsync(string channel, SalvageRange range, CancellationToken cancellationToken)
    {
        var records = new List<ReadMessage>();
        for (var from = range.FirstLsn; from <= range.LastLsn;)
        {
            var route = MessageRoutes.ReadMessages.At(channel)
                .With(InQuery.From, from)
                .With(InQuery.Max, PageSize)
                .WithFlag(InQuery.Salvage);
            var response = await cluster.Client.LeaderAsync(channel, route, false, cancellationToken);
            var page = response.Value;
            records.AddRange(page.Messages.Where(m => m.Lsn <= range.LastLsn));
            from = page.NextLsn > from ? page.NextLsn : long.MaxValue;
        }

        return records;
    }
}
