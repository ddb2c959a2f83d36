using Baton.DevHost.Clusters;

namespace Baton.ReleasedData;

/// <summary>A batch that an idempotent producer has sent to partition 0 of a topic. It has two messages.</summary>
/// <param name="Topic">The topic.</param>
/// <param name="Name">What the values of its messages begin with.</param>
/// <param name="ProducerId">Its producer.</param>
/// <param name="Sequence">Its first sequence.</param>
/// <param name="Bytes">The batch as it was sent.</param>
/// <param name="Offset">The offset at which it was acknowledged.</param>
public sealed record SentBatch(string Topic, string Name, long ProducerId, int Sequence, byte[] Bytes, long Offset)
{
    /// <summary>The messages of each batch.</summary>
    public const int Count = 2;

    /// <summary>Sends the first batch of a new producer.</summary>
    public static async Task<SentBatch> SendFirstAsync(LocalCluster cluster, string topic, string name) =>
        await SendAsync(cluster, topic, name, (await RawProducer.InitAsync(cluster)).Id, sequence: 0);

    /// <summary>Sends a batch.</summary>
    public static async Task<SentBatch> SendAsync(LocalCluster cluster, string topic, string name, long producerId, int sequence)
    {
        var bytes = RawBatch.Of(producerId, sequence, ValuesOf(name));
        return new(topic, name, producerId, sequence, bytes, await RawBatch.SendAsync(cluster, topic, bytes));
    }

    /// <summary>The values of its messages.</summary>
    public string[] Values() => ValuesOf(Name);

    /// <summary>Sends the producer's next batch.</summary>
    public Task<SentBatch> SendNextAsync(LocalCluster cluster, string name) =>
        SendAsync(cluster, Topic, name, ProducerId, Sequence + Count);

    /// <summary>Sends the same bytes again, and returns the offset of the response.</summary>
    public Task<long> SendAgainAsync(LocalCluster cluster) => RawBatch.SendAsync(cluster, Topic, Bytes);

    private static string[] ValuesOf(string name) => [.. Enumerable.Range(1, Count).Select(number => $"{name} {number}")];
}
