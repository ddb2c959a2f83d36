using Baton.Core.Coordination.Groups;
using Baton.Core.Coordination.Transactions;
using Baton.Kafka;

namespace Baton.Node.Coordination.KafkaApis;

/// <summary>The errors of the coordinator's rules have Kafka's codes.</summary>
internal static class KafkaErrors
{
    public static KafkaError ToKafka(this GroupError error) => (KafkaError)(short)error;

    public static KafkaError ToKafka(this TransactionError error) => (KafkaError)(short)error;
}
