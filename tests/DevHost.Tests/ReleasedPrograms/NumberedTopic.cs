using System.Text;
using Baton.DevHost.Clusters;
using Baton.DevHost.Tests.EndToEnd;

namespace Baton.DevHost.Tests.ReleasedPrograms;

/// <summary>A topic of one partition whose messages count up. Each write has its own producer, so a gateway may restart between.</summary>
internal sealed class NumberedTopic
{
    /// <summary>No channel can have this name, so the cluster state stores it.</summary>
    public const string Name = "Orders";

    private readonly List<string> _acknowledged = [];

    private NumberedTopic()
    {
    }

    /// <summary>Creates it, with its first messages.</summary>
    public static async Task<NumberedTopic> CreateAsync(LocalCluster cluster)
    {
        using var admin = new Clients($"{cluster.Kafka}").Admin();
        await admin.CreateTopicsAsync([new() { Name = Name, NumPartitions = 1, ReplicationFactor = 2 }]);
        var topic = new NumberedTopic();
        await topic.WriteAsync(cluster);
        return topic;
    }

    public async Task WriteAsync(LocalCluster cluster)
    {
        using var producer = new Clients($"{cluster.Kafka}").Producer(c => c.EnableIdempotence = true);
        List<string> texts = [.. Enumerable.Range(_acknowledged.Count, 10).Select(number => $"message {number}")];
        await Task.WhenAll(texts.Select(text => producer.ProduceAsync(Name, Clients.Message(text)))).WaitAsync(OneCluster.Patience);
        _acknowledged.AddRange(texts);
    }

    /// <summary>The cluster has every acknowledged message, once and in order.</summary>
    public void AssertWhole(LocalCluster cluster) =>
        Assert.Equal(_acknowledged, new Clients($"{cluster.Kafka}").ReadAll(Name).Select(r => Encoding.UTF8.GetString(r.Message.Value!)));
}
