using System.Collections.Immutable;
using System.Globalization;

namespace Baton.DevHost.Mirror;

/// <summary>A producer.</summary>
/// <param name="Name">Its messages are <c>name:number</c>, numbered from 0.</param>
/// <param name="IsIdempotent">Only then Kafka promises that its retries keep the order and write nothing twice.</param>
/// <param name="KeepsRetrying">It is set up to outlast an outage, so its application must never see an error.</param>
internal sealed record KafkaProducer(string Name, bool IsIdempotent, bool KeepsRetrying = true);

/// <summary>A message at its place in a topic.</summary>
internal sealed record KafkaMessage(int Partition, long Offset, string Value)
{
    /// <summary>The name of its producer.</summary>
    public string Producer => ProducerOf(Value);

    /// <summary>Its number among the messages of its producer.</summary>
    public long Number => long.Parse(Value.AsSpan(Producer.Length + 1), CultureInfo.InvariantCulture);

    /// <summary>The name of the producer that sent <paramref name="value"/>.</summary>
    public static string ProducerOf(string value) => value.Split(':')[0];

    /// <inheritdoc/>
    public override string ToString() =>
        string.Create(CultureInfo.InvariantCulture, $"{Value} at offset {Offset} of partition {Partition}");
}

/// <summary>A message that was acknowledged to a producer or delivered to a group.</summary>
/// <param name="Client">The producer or the group.</param>
/// <param name="Message">The message.</param>
/// <param name="At">When, by <see cref="KafkaHistory.Now"/>.</param>
/// <param name="InOutage">Between the loss of the primary and the moment when all clients had resumed.</param>
internal sealed record MessageEvent(string Client, KafkaMessage Message, TimeSpan At, bool InOutage);

/// <summary>An error that a client reported.</summary>
/// <param name="Client">Who reported it.</param>
/// <param name="Text">Its words.</param>
/// <param name="InOutage">As in <see cref="MessageEvent"/>.</param>
internal sealed record ErrorEvent(string Client, string Text, bool InOutage);

/// <summary>Everything that the clients of one topic have seen, each list in the order of time.</summary>
internal sealed record KafkaEvents
{
    /// <summary>The producers.</summary>
    public ImmutableList<KafkaProducer> Producers { get; init; } = [];

    /// <summary>The groups. Each has one member.</summary>
    public ImmutableList<string> Groups { get; init; } = [];

    /// <summary>What producers were told is written.</summary>
    public ImmutableList<MessageEvent> Acknowledged { get; init; } = [];

    /// <summary>What groups were given.</summary>
    public ImmutableList<MessageEvent> Consumed { get; init; } = [];

    /// <summary>The last offset that each group has committed in each partition.</summary>
    public ImmutableDictionary<(string Group, int Partition), long> Committed { get; init; } =
        ImmutableDictionary<(string, int), long>.Empty;

    /// <summary>Errors that an application saw, after which its client went on.</summary>
    public ImmutableList<ErrorEvent> Interruptions { get; init; } = [];

    /// <summary>Errors that a client logged and handled by itself.</summary>
    public ImmutableList<ErrorEvent> Logged { get; init; } = [];

    /// <summary>Errors that ended a client.</summary>
    public ImmutableList<string> Failures { get; init; } = [];
}
