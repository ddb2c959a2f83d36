using System.Text;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Channels;
using Baton.Core.Log.Wal;
using Baton.Core.Pairs.Cdc;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Tests.Log.Channels;
using static Baton.Core.Tests.Pairs.Configuration.Configurations;

namespace Baton.Core.Tests.Pairs.Cdc;

/// <summary>
/// Clusters of one channel each that are attached to each other and taken apart, lose their logs or the beginnings of them, and are
/// promoted. Senders go by the rules of the product; storage and network are lists.
/// </summary>
internal sealed class ReplicatedWorld
{
    private static readonly string[] Ids = ["a", "b", "c"];

    private readonly Dictionary<string, Member> _members = Ids.ToDictionary(i => i, i => new Member(new LiveChannel(i, $"{i}-0")));
    private readonly Dictionary<(string Source, string Target), CdcTaskView> _tasks = [];
    private readonly List<string> _story = [];
    private long _broadcasts = 100;
    private int _texts;

    /// <summary>Messages of logs that were lost, with the name that another log has now.</summary>
    private readonly Dictionary<string, string> _lost = new(StringComparer.Ordinal);
    private readonly HashSet<(string Target, string Text)> _throughOthers = [];

    public string Story => string.Join('\n', _story);

    public Member this[string id] => _members[id];

    /// <summary>
    /// What <paramref name="target"/> lacks of all that <paramref name="source"/> shows. Of two logs of one name, one lost and one begun
    /// anew, others cannot tell whose record they have: what is of the old one may be taken for known.
    /// </summary>
    public IReadOnlyList<string> Lacking(string source, string target)
    {
        var (shown, got) = (_members[source].Texts(_members[source].FirstLsn), _members[target].Texts(1));
        return [.. shown.Except(got).Where(t => !(_lost.TryGetValue(t, out var name) && Knows(name == target ? source : target, name)))];
    }

    /// <summary>
    /// What <paramref name="target"/> has twice. Not counted is what came to it through a third cluster that did not have all of it any
    /// more, that followed another again by then, or whose sender never got to the end, and what came so to <paramref name="source"/>: a
    /// record names the cluster that sent it, not the one that wrote it.
    /// </summary>
    public IReadOnlyList<string> Twice(string source, string target)
    {
        var through = _members[source].Channel.Log
            .Where(r => r.Source is { } s && !Text(r).StartsWith(s.ClusterId, StringComparison.Ordinal))
            .Select(Text)
            .ToHashSet();
        var twice = _members[target].Texts(1).GroupBy(t => t).Where(t => t.Count() > 1).Select(t => t.Key);
        return [.. twice.Where(t => !through.Contains(t) && !_throughOthers.Contains((target, t)))];
    }

    /// <summary>A message that nobody wrote before, or none where the cluster takes no writes.</summary>
    public void Write(string id)
    {
        var text = $"{id}{++_texts}";
        Tell($"{id} writes {text}: {_members[id].Channel.Append(LiveChannel.Messages(text)).Error?.Code.ToString() ?? "ok"}");
    }

    /// <summary>Two messages of one transaction, with a third beside it.</summary>
    public void WriteTransaction(string id)
    {
        var channel = _members[id].Channel;
        if (channel.Begin(1_000_000).Answer is { } begun)
        {
            var text = $"{id}{++_texts}";
            channel.AppendTo(begun.TxnId, LiveChannel.Messages(text + ".1"));
            channel.Append(LiveChannel.Messages(text + ".beside"));
            channel.AppendTo(begun.TxnId, LiveChannel.Messages(text + ".2"));
            channel.Commit(begun.TxnId);
            Tell($"{id} writes transaction {text}");
        }
    }

    /// <summary>An operator configures a cluster: it replicates to these others, or stands alone.</summary>
    public void Configure(string id, params string[] targets)
    {
        var channel = _members[id].Channel;
        if (channel.Machine.Role == ClusterRole.Secondary)
        {
            return;
        }

        Assert.Null(channel.Configure(++_broadcasts, Star(id, targets)).Error);
        Tell($"{id} is configured to replicate to [{string.Join(' ', targets)}] at LSN {channel.Log.Count}");
        MakeTasks(id);
    }

    /// <summary>An operator tells a cluster by itself whom it follows.</summary>
    public void Follow(string id, string source, params string[] targets)
    {
        if (_members[id].Channel.Machine.Role != ClusterRole.Secondary)
        {
            Assert.Null(_members[id].Channel.Configure(++_broadcasts, Star(source, targets)).Error);
            Tell($"{id} is configured to follow {source}");
        }
    }

    public void Promote(string id)
    {
        if (_members[id].Channel.Machine.Role == ClusterRole.Secondary)
        {
            Assert.Null(_members[id].Channel.Configure(++_broadcasts, Star(id), forced: true).Error);
            Tell($"{id} is promoted by force");
        }
    }

    /// <summary>A cluster is gone with everything it had, and a new one of its name is there.</summary>
    public void Lose(string id)
    {
        foreach (var text in _members[id].Texts(1))
        {
            _lost[text] = id;
        }

        _members[id] = new Member(new LiveChannel(id, $"{id}-0") { AtMs = _members[id].Channel.AtMs + 1_000 });
        foreach (var pair in _tasks.Keys.Where(k => k.Source == id).ToArray())
        {
            _tasks.Remove(pair);
        }

        Tell($"{id} is lost and begun anew");
    }

    /// <summary>Retention deletes the beginning of a log, as far as nobody who follows needs it.</summary>
    public void Trim(string id, int tenths)
    {
        var member = _members[id];
        var needed = _tasks.Where(t => t.Key.Source == id && CdcTaskRules.HasEdge(member.Channel.Machine.Configuration, id, t.Key.Target))
            .Select(t => _members[t.Key.Target].Channel.Machine.Checkpoint is { HasAny: true } at && at.ClusterId == id ? at.Lsn + 1 : 1)
            .Append(member.Channel.Machine.LastConfirmedLsn + 1).Min();
        member.FirstLsn = Math.Max(member.FirstLsn, Math.Min(needed, member.Channel.Log.Count * tenths / 10));
        Tell($"{id} begins at LSN {member.FirstLsn}");
    }

    /// <summary>A sender begins, sends some requests, and dies. True where there was nothing more to send.</summary>
    public bool Ship(string source, string target, int requests, int maxRecords = 3)
    {
        MakeTasks(source);
        if (!_tasks.TryGetValue((source, target), out var task))
        {
            return true;
        }

        var (from, to) = (_members[source], _members[target].Channel);
        if (Hello(from, to, source, task) is not { } hello)
        {
            // As the sender offers it: before everything else.
            if (!CdcTaskRules.HasEdge(from.Channel.Machine.Configuration, source, target) || task.ConfigLsn < from.FirstLsn
                || to.Replicate(source, task.Channel,
                    DeliveryOrder.Offer(from.Channel.Log[(int)task.ConfigLsn - 1]))[^1].Answer is not { Appended: 1 })
            {
                Tell($"{target} refuses {source}");
                return true;
            }

            hello = Hello(from, to, source, task)!;
        }

        var start = new DeliveryStart(hello, task, source, from.Channel.Machine.Taken);
        var last = from.Channel.Log.Count;
        var fromLsn = start.FromLsn(last, start.CompareLsn(last) is { } at ? from.Find(at)?.TimeTick : null)!.Value;
        var deleted = start.Deleted(fromLsn, from.FirstLsn);
        Send(to, source, task.Channel, [.. start.Preamble(deleted, from.Find(from.FirstLsn)!.TimeTick)]);
        fromLsn = deleted?.LastLsn + 1 ?? fromLsn;

        Tell($"{source} sends to {target} from LSN {fromLsn}");
        var ended = false;
        var messages = Deliveries(from, start.Target, task, source, fromLsn, () => ended = true).ToList();
        foreach (var request in messages.Chunk(maxRecords).Take(requests))
        {
            Send(to, source, task.Channel, request);
        }

        var whole = messages.Count <= requests * maxRecords;
        if (!whole || from.Channel.Machine.Role == ClusterRole.Secondary || to.Machine.Taken.Any(t => t.Missing is not null))
        {
            var others = messages.Where(m => from.Channel.Log[(int)m.Lsn - 1].Source is not null);
            _throughOthers.UnionWith(others.Select(m => (target, Encoding.UTF8.GetString(m.Payload))));
        }

        if (whole && ended)
        {
            _tasks.Remove((source, target));
        }

        return whole;
    }

    // As the control plane does, for each configuration in turn, wherever it came from.
    private void MakeTasks(string id)
    {
        var member = _members[id];
        for (; member.Configured < member.Channel.Log.Count; member.Configured++)
        {
            var record = member.Channel.Log[member.Configured];
            if (record.Type == WalRecordType.AlterReplicateConfig
                && BroadcastPayload.TryDecode(record.Type, record.Payload.Span, out var content, out _))
            {
                var (before, after) = (member.Configuration, content.Message.AlterReplicateConfig!.Configuration);
                foreach (var target in ReplicateRoles.TargetsOf(after, id).Where(t => !CdcTaskRules.HasEdge(before, id, t)))
                {
                    var (lsn, now) = (member.Configured + 1, DateTimeOffset.UnixEpoch);
                    _tasks[(id, target)] =
                        new CdcTaskView($"{id}-0", target, $"{target}-0", "", null, record.BroadcastId, 1, lsn, CdcTaskState.Running, now);
                }

                member.Configuration = after;
            }
        }
    }

    private void Send(LiveChannel to, string source, string channel, params ReadMessage[] records)
    {
        var error = to.Replicate(source, channel, records)[^1].Error;
        Assert.True(error is null, $"{error?.Detail}\n{Story}");
    }

    private static ReplicateResponse? Hello(Member from, LiveChannel to, string source, CdcTaskView task)
    {
        if (to.Replicate(source, task.Channel)[^1].Answer is not { } answer)
        {
            return null;
        }

        var followed = from.Channel.Machine.Taken.FirstOrDefault(t => t.IsOf(task.TargetCluster, task.TargetChannel))?.Position;
        var holds = followed is not { HasAny: true }
            || (followed.Lsn <= to.Log.Count && to.Log[(int)followed.Lsn - 1].TimeTick == followed.TimeTick);
        var machine = to.Machine;
        return new ReplicateResponse(0, 0, answer.Checkpoint, to.Log.Count)
        {
            Knowledge = new TargetKnowledge(machine.Taken, machine.RemembersAll, holds, machine.ReplicatedTxnId),
        };
    }

    private static IEnumerable<ReadMessage> Deliveries(
        Member from, TargetHistory target, CdcTaskView task, string source, long fromLsn, Action ends)
    {
        var order = new DeliveryOrder(new DeliveryTerms(source, task.TargetCluster, task.ConfigLsn), target, 1_000);
        for (var lsn = Math.Max(fromLsn, from.FirstLsn); lsn <= from.Channel.Log.Count; lsn++)
        {
            if (target.PassThrough(lsn) is { } through)
            {
                lsn = through;
                continue;
            }

            var record = from.Channel.Log[(int)lsn - 1];
            var delivery = order.Take(lsn, record);
            foreach (var message in delivery.Messages)
            {
                yield return message;
            }

            if (delivery.ReadBack is { } back && back.FromLsn < from.FirstLsn)
            {
                foreach (var message in back.Instead)
                {
                    yield return message;
                }
            }
            else if (delivery.ReadBack is not null)
            {
                for (var at = delivery.ReadBack.FromLsn; at <= delivery.ReadBack.ThroughLsn; at++)
                {
                    if (delivery.ReadBack.Take(at, from.Channel.Log[(int)at - 1]) is { } message)
                    {
                        yield return message;
                    }
                }

                yield return delivery.ReadBack.Commit;
            }

            if (delivery.Ends)
            {
                ends();
                yield break;
            }
        }
    }

    private static ReplicateConfiguration Star(string source, params string[] targets) =>
        Of([.. targets.Prepend(source).Select(t => Named(t, $"{t}-0"))], [.. targets.Select(t => (source, t))]);

    private static string Text(WalRecord record) => Encoding.UTF8.GetString(record.Payload.Span);

    private bool Knows(string id, string of) => _members[id].Channel.Machine.Taken.Any(h => h.ClusterId == of);

    private void Tell(string what) => _story.Add(what);

    /// <summary>A cluster's log, and where it begins.</summary>
    internal sealed class Member(LiveChannel channel)
    {
        public LiveChannel Channel => channel;

        public long FirstLsn { get; set; } = 1;

        /// <summary>Records that the control plane has seen, and the configuration that they leave in force.</summary>
        public int Configured { get; set; }

        public ReplicateConfiguration? Configuration { get; set; }

        public WalRecord? Find(long lsn) => lsn >= FirstLsn && lsn <= channel.Log.Count ? channel.Log[(int)lsn - 1] : null;

        /// <summary>What a committed reader sees from an LSN on.</summary>
        public IReadOnlyList<string> Texts(long fromLsn)
        {
            var texts = new List<string>();
            for (var lsn = fromLsn; lsn <= channel.Log.Count; lsn++)
            {
                var record = channel.Log[(int)lsn - 1];
                if (record.Type == WalRecordType.Message)
                {
                    texts.Add(Text(record));
                }
                else if (record.Type == WalRecordType.TxnCommit && record.TxnBeginLsn >= fromLsn)
                {
                    var since = channel.Log.Skip((int)record.TxnBeginLsn - 1).Take((int)(lsn - record.TxnBeginLsn));
                    texts.AddRange(since.Where(r => r.Type == WalRecordType.TxnBody && r.TxnId == record.TxnId).Select(Text));
                }
            }

            return texts;
        }
    }
}
