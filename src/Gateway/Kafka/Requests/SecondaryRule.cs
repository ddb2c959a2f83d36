using Baton.Gateway.Pairs;
using Baton.Kafka;

namespace Baton.Gateway.Kafka.Requests;

/// <summary>What happens to a whole request at a cluster that is not the primary. <see cref="PairRouting"/> decides when.</summary>
/// <param name="Question">What the router is asked before the handler runs; null for nothing.</param>
/// <param name="RedirectError">The error that makes the client look for the primary.</param>
internal sealed record SecondaryRule(Ask? Question, KafkaError RedirectError)
{
    /// <summary>The handler runs. It asks the router about each topic, or the nodes check their role, or any cluster may respond.</summary>
    public static SecondaryRule Handle { get; } = new(null, KafkaError.None);

    /// <summary>The list is empty, because clients add up the lists of all brokers.</summary>
    public static SecondaryRule ListNothing { get; } = new(Ask.ListGroups, KafkaError.CoordinatorNotAvailable);

    /// <summary>The client is sent to the primary's coordinator.</summary>
    public static SecondaryRule Redirect(Ask question) => new(question, KafkaError.NotCoordinator);
}
