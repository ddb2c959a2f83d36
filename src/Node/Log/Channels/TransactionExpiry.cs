using Baton.Core.Runtime.Errors;
using Baton.Node.Cluster;
using Baton.Node.Log.Partitions;

namespace Baton.Node.Log.Channels;

/// <summary>Ends a channel's HTTP transactions that have expired, and its Kafka transactions that have lost their coordinator.</summary>
internal sealed class TransactionExpiry(Partition partition, MirrorRole role)
{
    /// <summary>While the channel accepts no record of its own. Any other append ends the same HTTP transactions.</summary>
    private static readonly TimeSpan Backoff = TimeSpan.FromSeconds(1);

    private readonly ChannelLog _log = partition.Log;

    /// <summary>Returns when to run again; null if no transaction is open.</summary>
    public async Task<TimeSpan?> RunAsync(CancellationToken ct)
    {
        try
        {
            var (durable, next) = await _log.WriteLockedAsync(QueueEndsAsync, ct);
            await _log.SettledAsync(durable.WaitAsync(ct));
            return next;
        }
        catch (ApiException)
        {
            // The log is overloaded, or the role has just changed. If the log has ended, it tells the channel's owner itself.
            return _log.Ended ? null : Backoff;
        }
        catch (InvalidDataException) when (_log.Ended)
        {
            // The log has just faulted, for this very reason.
            return null;
        }
    }

    private async Task<(Task Durable, TimeSpan? Next)> QueueEndsAsync()
    {
        var (machine, durable) = (_log.Machine, Task.CompletedTask);
        if (machine.OpenTransactionCount == 0)
        {
            return (durable, null);
        }

        // A secondary gets the ends of its transactions from the primary. Promoted, it rolls them back with its gap.
        if (partition.Mirror.CheckEndsTransactions() is not null)
        {
            return (durable, Backoff);
        }

        await partition.Writes.AdmitOwnRecordsAsync(machine.OpenTransactionCount);
        var now = _log.Now;
        if (machine.PrepareTimeTick(now) is { } tick)
        {
            durable = await _log.QueueAsync(tick);
        }

        foreach (var open in machine.OpenKafkaTransactions)
        {
            if (role.OutcomeOfOrphan(_log.Name, open.TxnId) is { } commit)
            {
                durable = await _log.QueueAsync(machine.PrepareMarker(new(open.TxnId, open.ProducerId, commit), now));
            }
        }

        return (durable, machine.TimeToExpiry(now) ?? (machine.OpenKafkaTransactions.Count > 0 ? Backoff : null));
    }
}
