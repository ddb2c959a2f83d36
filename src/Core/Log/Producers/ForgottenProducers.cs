using System.Collections.Immutable;
using System.Runtime.InteropServices;
using System.Text.Json.Serialization;
using Baton.Core.Runtime.Time;

namespace Baton.Core.Log.Producers;

/// <summary>
/// An upper bound on the Kafka producers that have written to a partition and are no longer in its table. It has one entry for each issuer,
/// however many producers were forgotten. It is stored with the producer table, so the two always fit.
/// </summary>
public sealed record ForgottenProducers
{
    /// <summary>The bound of an empty log.</summary>
    public static ForgottenProducers None { get; } = new();

    /// <summary>By <see cref="IssuedId.Issuer"/>, the highest of those that have expired or were evicted.</summary>
    public ImmutableSortedDictionary<int, ProducerBound> Highest { get; init; } = ImmutableSortedDictionary<int, ProducerBound>.Empty;

    /// <summary>When a snapshot without a bound was opened. Any producer that is as old may have been forgotten.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public long UnknownThroughTick { get; init; }

    /// <summary>The table has missed records: the primary had deleted or compacted them, or a repair could not restore them.</summary>
    [JsonIgnore(Condition = JsonIgnoreCondition.WhenWritingDefault)]
    public bool LacksRecords { get; init; }

    /// <summary>
    /// The bound for a snapshot of a version before 0.5.0, which does not say what it has forgotten. It errs only if two leaders' clocks
    /// differ by <c>Node:ProducerIdExpirationMs</c>.
    /// </summary>
    public static ForgottenProducers Unknown(DateTimeOffset now) =>
        new() { UnknownThroughTick = TimeTicks.FromInstant(now), LacksRecords = true };

    /// <summary>The bound with one more producer, whose last batch had <paramref name="epoch"/>.</summary>
    internal ForgottenProducers With(long producerId, short epoch)
    {
        if (IssuedId.Of(producerId) is not { } id)
        {
            return this;
        }

        var before = Highest.GetValueOrDefault(id.Issuer);
        return this with { Highest = Highest.SetItem(id.Issuer, new(Math.Max(before.Tick, id.Tick), Math.Max(before.Epoch, epoch))) };
    }

    /// <summary>Whether the table may have had batches of this producer in this epoch. A later epoch begins its sequences again.</summary>
    internal bool MayInclude(KafkaStamp stamp) =>
        IssuedId.Of(stamp.ProducerId) is not { } id
        || id.Tick <= UnknownThroughTick
        || (Highest.TryGetValue(id.Issuer, out var highest) && id.Tick <= highest.Tick && stamp.Epoch <= highest.Epoch);
}

/// <summary>No forgotten producer of one issuer is above either number.</summary>
/// <param name="Tick">See <see cref="IssuedId.Tick"/>.</param>
/// <param name="Epoch">The producer's epoch.</param>
[StructLayout(LayoutKind.Auto)]
public readonly record struct ProducerBound(long Tick, short Epoch);
