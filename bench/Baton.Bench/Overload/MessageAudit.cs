using Baton.Bench.Cost;
using Confluent.Kafka;

namespace Baton.Bench.Overload;

/// <summary>Compares what topics hold with what their producers were told, message by message.</summary>
internal sealed class MessageAudit(OverloadPlan plan)
{
    private const string Lost = "lost";
    private const string Duplicated = "duplicated";
    private const string Reordered = "reordered";
    private const string Failed = "failed";
    private const string Unanswered = "without a response";
    private const string AbortedButRead = "aborted, but read";
    private static readonly string[] Faults = [Lost, Duplicated, Reordered, Failed, Unanswered, AbortedButRead];
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(5);

    private readonly List<(string Fault, ProducerKind Kind, bool IsByTimeout)> _found = [];
    private int _sent;

    /// <summary>Reads one topic. <paramref name="producers"/> are all that wrote to it, in the order of their ids.</summary>
    public void Read(ClientConfig client, IReadOnlyList<RecordingProducer> producers, CancellationToken ct)
    {
        var sent = producers.Select(p => p.Sent.ToList()).ToList();
        HashSet<SentMessage> read = [];
        Dictionary<(int Producer, int Partition), int> newest = [];
        ReadBack.Run(client, [.. producers[0].Partitions.Select(p => new TopicPartitionOffset(p, 0))], Check, Timeout, ct);
        foreach (var (kind, message) in producers.SelectMany(p => p.Sent.Select(message => (p.Kind, message))))
        {
            _sent++;
            var fault = message.Outcome switch
            {
                Outcome.Acknowledged => read.Contains(message) ? null : Lost,
                Outcome.InFlight => Unanswered,
                Outcome.Aborted when read.Contains(message) => AbortedButRead,
                _ => Failed,
            };
            if (fault is not null)
            {
                // A pair's run is there to show that no message times out.
                _found.Add((fault, kind, fault is Failed && !plan.IsPair && message.MayHaveTimedOut(plan.Timeouts)));
            }
        }

        void Check(int partition, byte[] value)
        {
            var (id, sequence) = RecordingProducer.Identify(value);
            var message = sent[id][sequence];
            var kind = producers[id].Kind;
            var isByTimeout = kind == ProducerKind.Plain && message.MayHaveTimedOut(plan.Timeouts);
            if (!read.Add(message))
            {
                _found.Add((Duplicated, kind, isByTimeout));
            }
            else if (sequence < newest.GetValueOrDefault((id, partition)))
            {
                _found.Add((Reordered, kind, isByTimeout));
            }
            else
            {
                newest[(id, partition)] = sequence;
            }
        }
    }

    public void AddTo(Budgets budgets)
    {
        budgets.AddCount("messages sent", _sent);
        foreach (var fault in Faults)
        {
            var kinds = _found.Where(f => f.Fault == fault && !f.IsByTimeout).CountBy(f => f.Kind).ToList();
            budgets.AddCount(fault + string.Concat(kinds.Select(k => $"; {k.Key}: {k.Value}")), kinds.Sum(k => k.Value), 0);
            if (fault is Duplicated or Reordered || (fault is Failed && !plan.IsPair))
            {
                budgets.AddCount($"{fault} after the client's own timeout", _found.Count(f => f.Fault == fault && f.IsByTimeout));
            }
        }
    }
}
