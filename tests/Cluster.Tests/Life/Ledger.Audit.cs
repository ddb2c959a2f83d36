using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Runtime;

namespace Baton.Cluster.Tests.Life;

/// <content>The checks of a partition's whole log.</content>
internal sealed partial class Ledger
{
    /// <summary>Well above the retention and the compaction lag of the topics, so that an audit seldom has to wait for a cleanup.</summary>
    private static readonly TimeSpan CleanupTime = TimeSpan.FromSeconds(50);

    /// <summary>The offset of the last DeleteRecords for <see cref="Topics.Queue"/>.</summary>
    public long DeletedBefore { get; set; }

    /// <summary>Compares a log with what clients were told before <paramref name="until"/>.</summary>
    public void Audit(Polled log, TimeSpan until)
    {
        Read(log);
        var exact = log.Partition.Topic == Topics.Copy ? SinceLastTear(log, until) : log;
        CheckCopies(exact);
        CheckOrder(exact);
        CheckNothingLost(log, until);
        CheckNothingSkipped(log);
    }

    /// <summary>A log that is restored to the time of an earlier audit has all that was read by then, and nothing later.</summary>
    public void AuditPast(Polled log, TimeSpan at)
    {
        foreach (var message in log.Messages)
        {
            CheckReadable(log, message, this[message].At > at ? $"was sent after {at}" : _hidden.GetValueOrDefault(message.Value));
            CheckOffset(log.Partition, new Fact(message, "restored", log.From, cluster.Now));
        }

        var read = _facts[log.Partition].Values.Where(fact => fact.How == "read" && fact.At < at);
        if (read.ExceptBy(log.Messages, fact => fact.Message).FirstOrDefault() is { } lost)
        {
            throw new ViolationException(Promise.NothingLost, $"{log.Partition} at {log.From} is restored to {at} without {lost}");
        }
    }

    /// <summary>The part of the copier's input or output that must be exact. A torn transaction repeats or skips earlier input.</summary>
    /// <param name="log">All of it.</param>
    /// <param name="until">The time of the running audit.</param>
    public Polled SinceLastTear(Polled log, TimeSpan until) =>
        log with { Messages = [.. log.Messages.SkipWhile(message => this[message].At < (HasTears ? until : _tornUntil))] };

    /// <summary>A log's start has just moved. Every message before it must be due for removal by now.</summary>
    public void CheckStart(Partition partition, Region region, long start)
    {
        var early = _facts.GetValueOrDefault(partition, []).Values.FirstOrDefault(fact =>
            fact.Message.Offset >= 0 && fact.Message.Offset < start && !IsExcused(fact) && !IsRemovable(fact.Message, partition));
        if (early is not null)
        {
            var age = cluster.Now - this[early.Message].At;
            throw new ViolationException(
                Promise.NothingLost, $"{partition} at {region} now starts at {start}, past {early}, which is {age.TotalSeconds:F3} s old");
        }
    }

    /// <summary>A message that retention, compaction or DeleteRecords should have removed by <paramref name="time"/>.</summary>
    public Message? FindOverdue(Polled log, TimeSpan time)
    {
        var old = log.Messages.FindAll(m => _byOffset.GetValueOrDefault((log.Partition, m.Offset))?.At < time - CleanupTime);
        var overdue = log.Partition.Topic switch
        {
            Topics.Expiring => old,
            Topics.Compacted or Topics.Balances => old.FindAll(message => IsReplaced(message, old)),
            Topics.Queue => log.Messages.FindAll(message => message.Offset < DeletedBefore),
            _ => [],
        };
        return overdue.Count > 0 ? overdue[0] : null;
    }

    private static bool IsReplaced(Message message, List<Message> log) =>
        log.Exists(later => later.Offset > message.Offset && later.Key == message.Key);

    // Compaction moves no start.
    private bool IsRemovable(Message message, Partition partition) => partition.Topic switch
    {
        Topics.Expiring => cluster.Now - this[message].At >= Topics.Retention,
        Topics.Queue => message.Offset < DeletedBefore,
        _ => false,
    };

    private bool IsCleanedUp(Message message, Polled log, long start) => log.Partition.Topic switch
    {
        Topics.Expiring => message.Offset < start && IsRemovable(message, log.Partition),
        Topics.Compacted or Topics.Balances => IsReplaced(message, log.Messages),
        _ => IsRemovable(message, log.Partition),
    };

    private void CheckNothingLost(Polled log, TimeSpan until)
    {
        var offsets = log.Messages.ToLookup(message => message.Value, message => message.Offset, StringComparer.Ordinal);
        var missing = _facts.GetValueOrDefault(log.Partition, []).Values
            .Where(fact => fact.At < until && !offsets[fact.Message.Value].Any(at => at == fact.Message.Offset || fact.Message.Offset < 0))
            .ToList();
        var unexcused = missing.FindAll(fact => SafeTopics.MustKeep(log.Partition.Topic, fact.At) || !IsExcused(fact));
        if (unexcused.Find(fact => !IsCleanedUp(fact.Message, log, log.LogStart)) is { } lost)
        {
            var elsewhere = string.Join(", ", offsets[lost.Message.Value]);
            throw new ViolationException(
                Promise.NothingLost,
                $"{log.Partition} at {log.From} lacks {lost}. It starts at {log.LogStart}, and has that value at [{elsewhere}]");
        }

        Forget(log.Partition, missing);
    }

    // The logs of an audit are polls too, so this also compares the two clusters.
    private void CheckNothingSkipped(Polled log)
    {
        foreach (var (poll, at) in _polls.Where(p => p.Polled.Partition == log.Partition && !IsExcused(p.Polled.From, p.At)))
        {
            var skipped = log.Messages.Where(m => m.Offset >= poll.Range.From && m.Offset < poll.Range.To).Except(poll.Messages)
                .Where(m => !IsCleanedUp(m, log, poll.LogStart)).ToList();
            if (skipped.Count > 0)
            {
                throw new ViolationException(
                    Promise.NothingLost,
                    $"{log.Partition} at {log.From} has {skipped[0]}. A fetch of {poll.Range} from {poll.From} "
                    + $"at {at.TotalSeconds:F3} s left it out");
            }
        }
    }

    // Without idempotence a retry may write a message again. Only the client's own timeout, a broken connection or an outage explains
    // that. Slow storage does not, and neither does a new leader.
    private void CheckCopies(Polled log)
    {
        var unexplained = log.Messages.CountBy(message => message.Value, StringComparer.Ordinal)
            .Where(copies => _explainedRetries.ContainsKey(copies.Key))
            .Select(copies => (Value: copies.Key, Count: copies.Value - 1 - _explainedRetries[copies.Key]))
            .Where(extra => extra.Count > 0)
            .ToList();
        if (unexplained.Count > 0)
        {
            throw new ViolationException(
                Promise.OnceInOrder,
                $"{log.Partition} has {unexplained.Sum(extra => extra.Count)} duplicates that no fault explains, "
                + $"the first of {unexplained[0].Value}");
        }
    }

    // A plain producer's message may be out of order only after a retry that a fault explains.
    private void CheckOrder(Polled log)
    {
        var last = new Dictionary<string, Message>(StringComparer.Ordinal);
        foreach (var message in log.Messages)
        {
            if (this[message].IdempotentProducer is null && _explainedRetries.GetValueOrDefault(message.Value, -1) != 0)
            {
                continue;
            }

            var producer = this[message].Producer;
            if (last.TryGetValue(producer, out var before) && this[before].Number >= this[message].Number)
            {
                throw new ViolationException(Promise.OnceInOrder, $"{log.Partition} has {message} after {before}");
            }

            last[producer] = message;
        }
    }
}
