using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Text;
using Baton.Kafka;

namespace Baton.Gateway.Kafka.Admin;

/// <summary>The outcome of an admin request for one topic or broker.</summary>
/// <param name="Error">Kafka's error code.</param>
/// <param name="Message">What is wrong, and the fix.</param>
/// <param name="Topic">The topic that was created or deleted, where it is known.</param>
internal sealed record AdminResult(KafkaError Error, string? Message = null, TopicView? Topic = null)
{
    public static AdminResult Ok { get; } = new(KafkaError.None);

    public static AdminResult Duplicate { get; } = new(KafkaError.InvalidRequest, "The request names it more than once: name it once.");

    public static AdminResult UnknownTopic(string name) =>
        new(KafkaError.UnknownTopicOrPartition, $"There is no topic '{Names.Shown(name)}'.");

    /// <summary>Null where Kafka allows the name.</summary>
    public static AdminResult? InvalidName(string name) => KafkaNames.IsValid(name) ? null : new(
        KafkaError.InvalidTopicException,
        $"Invalid topic name '{Names.Shown(name)}': give 1 to {KafkaNames.MaxLength} letters, digits, dots, underscores and dashes.");

    /// <summary>A node's refusal; an invalid argument becomes <paramref name="invalid"/>.</summary>
    public static AdminResult Of(ApiException refusal, KafkaError invalid = KafkaError.InvalidRequest) =>
        new(refusal.Error.Code == ApiErrorCode.InvalidArgument ? invalid : refusal.ToKafka(), refusal.Message);

    /// <summary>With the client's name for a topic. A node gets the stored name, and knows no other if there is no such topic.</summary>
    public AdminResult ForTopic(string name) => Message is null ? this : this with { Message = KafkaText.WithTopics(Message, [name]) };
}
