using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Runtime;

namespace Baton.Cluster.Tests.Life;

/// <content>What <c>read_uncommitted</c> consumers have seen. That includes the records of open and aborted transactions.</content>
internal sealed partial class Ledger
{
    private readonly Dictionary<(Partition Partition, Message Message), Fact> _uncommitted = [];

    public void ReadUncommitted(Polled polled)
    {
        if (!Topics.IsTransactional(polled.Partition.Topic))
        {
            Read(polled);
            return;
        }

        foreach (var message in polled.Messages)
        {
            CheckReadable(polled, message, whyHidden: null);
            var fact = new Fact(message, "read uncommitted", polled.From, cluster.Now);
            if (!_uncommitted.ContainsKey((polled.Partition, message)))
            {
                CheckOffset(polled.Partition, _uncommitted[(polled.Partition, message)] = fact);
            }
        }
    }

    /// <summary>Compares all records of a log that is never cleaned up with what was read before <paramref name="until"/>.</summary>
    public void AuditUncommitted(Polled log, TimeSpan until)
    {
        var present = log.Messages.ToHashSet();
        var seen = _uncommitted.Where(entry => entry.Key.Partition == log.Partition && entry.Value.At < until);
        foreach (var (key, fact) in seen.Where(entry => !present.Contains(entry.Key.Message)).ToList())
        {
            // A cut also sets aside what the promoted cluster itself has shown.
            if (!MayBeLost(fact.At, log.Partition.Topic))
            {
                throw new ViolationException(Promise.NothingLost, $"{log.Partition} at {log.From} lacks {fact}");
            }

            _uncommitted.Remove(key);
        }

        ReadUncommitted(log);
    }
}
