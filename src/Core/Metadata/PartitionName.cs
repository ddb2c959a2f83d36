using System.Globalization;

namespace Baton.Core.Metadata;

/// <summary>A partition as Kafka's clients know it.</summary>
/// <param name="Topic">The topic's Kafka name.</param>
/// <param name="Partition">Its number.</param>
public readonly record struct PartitionName(string Topic, int Partition)
{
    /// <summary>Kafka's own form: <c>Orders-0</c>.</summary>
    public override string ToString() => string.Create(CultureInfo.InvariantCulture, $"{Topic}-{Partition}");
}
