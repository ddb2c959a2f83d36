using Baton.Cli.Runtime.Text;
using Baton.Core.Pairs.Roles;
using Baton.Kafka;

namespace Baton.Cli.Kafka;

/// <summary>A Kafka cluster cannot be read.</summary>
internal sealed class SourceException(string problem, string advice) : CannotLookException(problem, advice)
{
    /// <summary>The broker's error, if it sent one.</summary>
    public KafkaError Error { get; init; }

    /// <summary>The same call may succeed later.</summary>
    public bool IsTransient { get; init; }

    /// <summary>Whether an error passes by itself, or with fresh metadata. Only metadata decides that a topic is gone.</summary>
    public static bool IsRetriable(KafkaError error) => error
        is KafkaError.UnknownServerError or KafkaError.RequestTimedOut or KafkaError.NetworkException or KafkaError.ThrottlingQuotaExceeded
        or KafkaError.UnknownTopicOrPartition or KafkaError.UnknownTopicId or KafkaError.InconsistentTopicId
        or KafkaError.LeaderNotAvailable or KafkaError.NotLeaderOrFollower or KafkaError.ReplicaNotAvailable or KafkaError.KafkaStorageError
        or KafkaError.BrokerNotAvailable or KafkaError.FencedLeaderEpoch or KafkaError.UnknownLeaderEpoch or KafkaError.OffsetNotAvailable
        or KafkaError.CoordinatorLoadInProgress or KafkaError.CoordinatorNotAvailable or KafkaError.NotCoordinator
        or KafkaError.UnstableOffsetCommit;

    /// <summary>The source returned <paramref name="error"/>.</summary>
    /// <param name="error">Its error.</param>
    /// <param name="action">What failed, such as <c>read orders-0</c>.</param>
    /// <param name="operation">The ACL operation that this needs.</param>
    public static SourceException Of(KafkaError error, string action, string operation = "Describe")
    {
        var advice = error switch
        {
            KafkaError.TopicAuthorizationFailed => $"Give the user the ACL {operation} on the topic.",
            KafkaError.GroupAuthorizationFailed => $"Give the user the ACL {operation} on the group.",
            KafkaError.ClusterAuthorizationFailed => $"Give the user the ACL {operation} on the cluster.",
            KafkaError.DelegationTokenRequestNotAllowed => "Log in with a password or a client certificate.",
            KafkaError.UnstableOffsetCommit => "An open transaction has committed offsets for it. Let that transaction end.",
            _ => "Check the source's brokers and their logs.",
        };
        return new SourceException($"The source failed to {Printable.Plain(action)}: {error}.", advice)
        {
            Error = error,
            IsTransient = IsRetriable(error),
        };
    }

    /// <inheritdoc cref="Of"/>
    public static void ThrowIf(KafkaError error, string action, string operation = "Describe")
    {
        if (error != KafkaError.None)
        {
            throw Of(error, action, operation);
        }
    }

    /// <summary>An address as text. A broker may advertise anything.</summary>
    public static string Name(KafkaAddress address) =>
        Printable.Plain(address.Host.Contains(':', StringComparison.Ordinal) ? $"[{address.Host}]" : address.Host) + $":{address.Port}";
}
