using Baton.Kafka.Records;

namespace Baton.Cluster.Tests.Harness.Clients;

/// <summary>How producers with a producer id differ. None of it may decide whether a batch is a repeat.</summary>
/// <param name="Software">See <see cref="ClientOptions.Software"/>.</param>
/// <param name="IsTransactional">Otherwise it is only idempotent.</param>
/// <param name="Codec">Its <c>compression.type</c>.</param>
/// <param name="Records">In each batch.</param>
internal sealed record ProducerKind(string Software, bool IsTransactional, Compression Codec, int Records)
{
    /// <summary>Every combination. From 65 records on, an offset in a batch takes two bytes.</summary>
    public static IReadOnlyList<ProducerKind> All { get; } =
    [
        .. from software in (string[])["", "apache-kafka-java", "librdkafka"]
           from isTransactional in (bool[])[false, true]
           from codec in Enum.GetValues<Compression>()
           from records in (int[])[1, 3, 70]
           select new ProducerKind(software, isTransactional, codec, records),
    ];
}
