using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Runtime;
using Baton.Cluster.Tests.Log.Aged;
using Baton.Core.Cluster;
using Baton.Node.Cluster;
using Baton.Node.Log.Channels;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Calls;

namespace Baton.Cluster.Tests.Life;

/// <summary>The old topic that a life may start with, which no application uses, and the pages of all logs.</summary>
internal sealed class History(TestCluster cluster, LifePlan plan)
{
    /// <summary>Two levels of pages.</summary>
    private const int Segments = 140;

    private AgedTopic? _topic;

    /// <summary>The manifest of a topic's first partition, as its leader has it; null without a leader.</summary>
    public static WalManifest? ManifestOf(Region region, string topic) => region.Nodes.Where(node => node.IsStarted)
        .Select(node => node.Service<MetadataCopy>().State.Topics.TryGetValue(topic, out var state)
            ? node.Service<ChannelTable>().Find(state.ChannelOf(0))?.Log.Storage.Manifest
            : null)
        .FirstOrDefault(manifest => manifest is not null);

    public async Task SetUpAsync()
    {
        if (plan.History is { } given)
        {
            var history = LogHistory.OfTinySegments(Segments, LogHistory.ThreeYears) with { Layout = given };
            _topic = await AgedTopic.CreateAsync(cluster, history, replicas: 3);
        }
    }

    /// <summary>Deletes a page of each log. Returns whether the applications' logs had any.</summary>
    public async Task<bool> LosePagesAsync(Region region, int choice)
    {
        var stored = new StoredLogs(cluster, region);
        try
        {
            var logs = (await stored.BlobsAsync("", BlobNames.PageSuffix)).ToLookup(blob => blob.Split('/')[0], StringComparer.Ordinal);
            await stored.DeleteAsync(logs.Select(pages => pages.ElementAt(choice % pages.Count())));
            return logs.Any(pages => pages.Key is not (AgedTopic.Channel or MetadataChannel.Name));
        }
        catch (WalStorageUncertainException)
        {
            // Another event has broken the storage, so this one counts as skipped.
            return false;
        }
    }

    public async Task AuditAsync()
    {
        if (_topic is null)
        {
            return;
        }

        foreach (var region in cluster.Regions)
        {
            if (plan.SetUp.HasFlag(Features.Since) && ManifestOf(region, AgedTopic.Name) is not { Start.IsPartial: false })
            {
                continue;
            }

            var client = new KafkaClient(cluster, $"historian.{region}", new ClientOptions { PinnedTo = region });
            var read = await Consumer.ReadAllAsync(client, _topic.Partition, _ => _topic.EndOffset);
            client.Process.Kill();
            if (!read.Messages.SequenceEqual(_topic.MessagesFrom(0)))
            {
                throw new ViolationException(Promise.NothingLost, $"the history at {region} differs, with {read.Messages.Count} messages");
            }
        }
    }
}
