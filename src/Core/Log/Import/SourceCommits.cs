using Baton.Core.Coordination.Transactions;
using Baton.Core.Log.Producers;
using Baton.Core.Metadata;

namespace Baton.Core.Log.Import;

/// <summary>
/// An import copies no producers, and a restored Flink job repeats its last commit. The outcome at the source is unknown here, so that is
/// never confirmed. Flink continues if it is fenced, and would then skip the records of a transaction that a cutover left behind.
/// <para>
/// Kafka's response, INVALID_PRODUCER_ID_MAPPING, would keep the job restarting. So Baton returns PRODUCER_FENCED, but only if some topic's
/// cutover is clean or accepted, and none is unclean. An open transaction at the cutover, or <c>abort --keep</c>, makes it unclean. After a
/// promotion other errors apply, but an unclean cutover still stops producer ids that Baton did not issue.
/// </para>
/// </summary>
public static class SourceCommits
{
    /// <summary>The response to a commit, given the <paramref name="error"/> of <see cref="TransactionCoordinator.End"/>.</summary>
    public static TransactionError ErrorOf(MetadataState state, ProducerIdentity who, TransactionError error)
    {
        if (state.Transactions.Producers.GetValueOrDefault(who.TransactionalId)?.ProducerId == who.ProducerId)
        {
            return error;
        }

        return TopicImport.AreAllCutoversClean(state) switch
        {
            true when error == TransactionError.InvalidProducerIdMapping => TransactionError.ProducerFenced,

            // The errors after a promotion let Flink continue too. They are meant for Baton's own producers.
            false when IssuedId.Of(who.ProducerId) is null => TransactionError.InvalidProducerIdMapping,
            _ => error,
        };
    }
}
