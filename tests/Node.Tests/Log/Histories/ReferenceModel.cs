using System.Text;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Broadcasts;
using Baton.Core.Log.Wal;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime.Errors;
using Baton.Node.Tests.Harness;

namespace Baton.Node.Tests.Log.Histories;

/// <summary>
/// What a channel is, said as simply as can be: the list of what was acknowledged, in order, and beside it the list of what a committed
/// reader sees. Transactions are lists of messages; time is a number. Nothing here is shared with the rules that the node runs by.
/// </summary>
internal sealed partial class ReferenceModel(string channel)
{
    private const long Millisecond = 1_024;

    /// <summary>While a transaction can expire, ticks near the date by a millisecond in so many.</summary>
    private const long Nearing = 2_000;
    private const long DefaultKeepaliveMs = 10_000;
    private const long LongestKeepaliveMs = 3_600_000;
    private const int WritesRemembered = 5;

    private readonly List<Transaction> _open = [];
    private readonly Dictionary<long, Ending> _ended = [];
    private readonly Dictionary<string, List<(HistoryRequest.Append Sent, string Answer)>> _producers = new(StringComparer.Ordinal);
    private readonly Dictionary<(long, string), string> _broadcasts = [];
    private int _leader;

    // What the leader's ticks go by, in two-thousandths of a millisecond, and the time that had passed when it was last looked at.
    private long _shown;
    private long _shownAtMs;
    private long _forced;

    // What the leader before could have stamped at the most: it may have written the time down just before it ended.
    private long _latestBefore;

    // How far the source had been taken over when it was left, unless it has been a target since.
    private ReplicateCheckpoint? _left;
    private long _before;

    private enum End
    {
        Commit,
        Rollback,
        Expiry,
        Configuration,
    }

    /// <summary>Every record, in order.</summary>
    public List<ReadMessage> Log { get; } = [];

    /// <summary>What becomes visible, and where.</summary>
    public List<(long AtLsn, ReadMessage[] Messages)> Visible { get; } = [];

    public ClusterRole Role { get; private set; } = ClusterRole.Standalone;

    public long LastLsn => Log.Count;

    /// <summary>Ids of open transactions, by begin.</summary>
    public IReadOnlyList<long> Open => [.. _open.Select(t => t.Id)];

    public string State => AnswerText.State(LastLsn, LastTick, Role, Checkpoint, Open, _open.Count == 0 ? LastLsn : _open[0].BeginLsn - 1);

    private long LastTick => Log.Count == 0 ? 0 : Log[^1].TimeTick;

    /// <summary>What a reader of this isolation sees of the LSNs from one through another.</summary>
    public IReadOnlyList<string> View(Isolation isolation, long from, long through)
    {
        var seen = isolation == Isolation.All
            ? Log.Where(m => m.Lsn >= from && m.Lsn <= through)
            : Visible.Where(v => v.AtLsn >= from && v.AtLsn <= through).SelectMany(v => v.Messages);
        return [.. seen.Select(AnswerText.Shown)];
    }

    /// <summary>Whether a page's messages are all of one commit.</summary>
    public static bool IsOneCommit(IReadOnlyList<ReadMessage> messages) => messages.Count > 0 && messages[0].CommitLsn is { } commit && messages.All(m => m.CommitLsn == commit);

    /// <summary>Another process leads: what its predecessor went by is forgotten, but for what the log tells.</summary>
    public void NewLeader(Clocks clocks)
    {
        _latestBefore = Now(clocks);
        _leader++;
        (_shown, _shownAtMs) = (Math.Max(clocks.DateMs, LastTick / Millisecond) * Nearing, clocks.PassedMs);
    }

    /// <summary>The leader has written down the time by itself.</summary>
    public void TakeTimeTick(ReadMessage record, Clocks clocks)
    {
        Assert.Equal((LastLsn + 1, WalRecordType.TimeTick), (record.Lsn, record.Type));
        Assert.InRange(record.TimeTick, LastTick + 1, Math.Max(Now(clocks), _latestBefore));
        Put(record with { Payload = [] });
    }

    /// <summary>The answer, after which what it acknowledges is in the lists.</summary>
    public string Answer(HistoryRequest request, Clocks clocks)
    {
        var now = Now(clocks);
        return request switch
        {
            HistoryRequest.Append append => Append(append, now),
            HistoryRequest.Begin begin => Begin(begin.KeepaliveMs, now, clocks.DateMs),
            HistoryRequest.End end => EndByWriter(end, now),
            HistoryRequest.Control { Change: { } change } control => Configure(control, change, now),
            HistoryRequest.Control control => Broadcast(control, now),
            HistoryRequest.Replicate replicate => Replicate(replicate.Records, now),
            _ => throw new ArgumentOutOfRangeException(nameof(request)),
        };
    }

    // Above every tick in the log. The date, unless a transaction is open that may expire: then time is what passes.
    private long Now(Clocks clocks)
    {
        var (date, passed) = (clocks.DateMs * Nearing, clocks.PassedMs - _shownAtMs);
        var counted = _shown + (passed * Nearing);
        _shown = _open.Exists(t => !t.Replicated) ? Math.Clamp(date, counted - passed, counted + passed) : date;
        _shown = Math.Max(_shown, LastTick / Millisecond * Nearing);
        _shownAtMs = clocks.PassedMs;
        var now = Math.Max(LastTick + 1, _shown / Nearing * Millisecond);
        _open.ForEach(t => t.CheckTime(_leader, clocks.PassedMs, now));
        return now;
    }

    private string Append(HistoryRequest.Append append, long now)
    {
        var before = append.Producer is { } producer ? _producers.GetValueOrDefault(producer.Id) : null;
        if (before?.Find(w => w.Sent.Producer == append.Producer) is ({ } sent, var first)
            && sent.TxnId == append.TxnId && sent.Texts.SequenceEqual(append.Texts, StringComparer.Ordinal))
        {
            return first;
        }

        if (append.Texts.Length == 0)
        {
            return AnswerText.Error(ApiErrorCode.InvalidArgument);
        }

        if (before is not null && append.Producer!.Sequence <= before[^1].Sent.Producer!.Sequence)
        {
            return AnswerText.Error(ApiErrorCode.Conflict);
        }

        if (Refusal(append.TxnId, now) is { } refusal)
        {
            return AnswerText.Error(refusal);
        }

        var firstLsn = LastLsn + 1;
        foreach (var text in append.Texts)
        {
            Put(new ReadMessage(LastLsn + 1, now++, append.TxnId is null ? WalRecordType.Message : WalRecordType.TxnBody, null, $"key of {text}", Encoding.UTF8.GetBytes(text), append.TxnId));
        }

        var answer = AnswerText.Written(firstLsn, LastLsn, LastTick);
        Remember(append, answer);
        return answer;
    }

    private void Remember(HistoryRequest.Append append, string answer)
    {
        if (append.Producer is { } producer)
        {
            _producers.TryAdd(producer.Id, []);
            _producers[producer.Id].Add((append, answer));
            _producers[producer.Id] = [.. _producers[producer.Id].TakeLast(WritesRemembered)];
        }
    }

    private string Begin(long keepaliveMs, long now, long dateMs)
    {
        if (Refusal(null, now) is { } refusal)
        {
            return AnswerText.Error(refusal);
        }

        if (keepaliveMs is < 0 or > LongestKeepaliveMs)
        {
            return AnswerText.Error(ApiErrorCode.InvalidArgument);
        }

        var granted = keepaliveMs == 0 ? DefaultKeepaliveMs : keepaliveMs;
        Put(new ReadMessage(LastLsn + 1, now, WalRecordType.TxnBegin, null, null, [], now, granted));
        return AnswerText.Begun(now, DateTimeOffset.FromUnixTimeMilliseconds(dateMs + granted));
    }

    private string EndByWriter(HistoryRequest.End end, long now)
    {
        if (_ended.TryGetValue(end.TxnId, out var ended) && ended.How == (end.Commit ? End.Commit : End.Rollback))
        {
            return AnswerText.Written(ended.Lsn, ended.Lsn, ended.Tick);
        }

        if (Refusal(end.TxnId, now) is { } refusal)
        {
            return AnswerText.Error(refusal);
        }

        Put(new ReadMessage(LastLsn + 1, now, end.Commit ? WalRecordType.TxnCommit : WalRecordType.TxnRollback, null, null, [], end.TxnId));
        return AnswerText.Written(LastLsn, LastLsn, LastTick);
    }

    /// <summary>Why a local write is not taken; null where it is.</summary>
    private ApiErrorCode? Refusal(long? txnId, long now)
    {
        if (Role == ClusterRole.Secondary)
        {
            return ApiErrorCode.ReplicateViolation;
        }

        if (txnId is null)
        {
            return null;
        }

        if (_open.Find(t => t.Id == txnId) is { } open)
        {
            return open.IsOver(now) ? ApiErrorCode.Conflict : null;
        }

        return _ended.ContainsKey(txnId.Value) ? ApiErrorCode.Conflict : ApiErrorCode.NotFound;
    }

    private string Broadcast(HistoryRequest.Control control, long now)
    {
        var vchannel = control.VChannelOf(channel);
        if (_broadcasts.TryGetValue((control.BroadcastId, vchannel), out var first))
        {
            return first;
        }

        if (Refusal(null, now) is { } refusal)
        {
            return AnswerText.Error(refusal);
        }

        Put(new ReadMessage(LastLsn + 1, now, WalRecordType.Broadcast, vchannel, null, [], BroadcastId: control.BroadcastId));
        return Controlled(control.BroadcastId, vchannel, [], null);
    }

    private string Configure(HistoryRequest.Control control, AlterReplicateConfig change, long now)
    {
        var vchannel = control.VChannelOf(channel);
        if (_broadcasts.TryGetValue((control.BroadcastId, vchannel), out var first))
        {
            return first;
        }

        if (!change.Ignored && control.BroadcastId < _forced)
        {
            return AnswerText.Error(ApiErrorCode.Conflict);
        }

        var edges = change.Configuration.Topology?.Edges ?? [];
        var next = edges.Any(e => e!.Target == TestNode.ClusterId) ? ClusterRole.Secondary : edges.Count > 0 ? ClusterRole.Primary : ClusterRole.Standalone;
        var (stays, checkpoint) = (Role == ClusterRole.Secondary && next == ClusterRole.Secondary, Checkpoint);
        Put(new ReadMessage(LastLsn + 1, now, WalRecordType.AlterReplicateConfig, vchannel, null, [], BroadcastId: control.BroadcastId));
        var rolledBack = change.Ignored ? [] : _open.Where(t => change.Forced || (t.Replicated ? !stays : next == ClusterRole.Secondary)).ToArray();
        foreach (var transaction in rolledBack)
        {
            Finish(transaction, End.Configuration);
        }

        if (!change.Ignored)
        {
            (Role, _forced) = (next, change.Forced ? control.BroadcastId : 0);
            Checkpoint = next != ClusterRole.Secondary ? null : stays ? checkpoint : _left ?? new ReplicateCheckpoint(Pair.Source, Pair.Of(channel).SourceChannel, 0, 0);

            // A source that has followed this cluster is taken from its beginning, until more has come than there was before.
            _before = next == ClusterRole.Primary ? Math.Max(_before, (checkpoint ?? _left)?.TimeTick ?? 0) : _before;
            _left = next != ClusterRole.Standalone || checkpoint?.TimeTick < _before ? null : checkpoint ?? _left;
        }

        return Controlled(control.BroadcastId, vchannel, rolledBack.Select(t => t.Id), checkpoint);
    }

    private string Controlled(long id, string vchannel, IEnumerable<long> rolledBack, ReplicateCheckpoint? last)
    {
        var ack = new BroadcastAck(LastLsn, _open.Count == 0 ? LastLsn : _open[0].BeginLsn - 1, LastTick);
        long[] ids = [.. rolledBack];
        _broadcasts[(id, vchannel)] = AnswerText.Controlled(ack, repeat: true, ids, last);
        return AnswerText.Controlled(ack, repeat: false, ids, last);
    }

    /// <summary>A record is acknowledged: first, what has expired by its tick is over.</summary>
    private void Put(ReadMessage record)
    {
        foreach (var over in _open.Where(t => t.IsOver(record.TimeTick)).ToArray())
        {
            _open.Remove(over);
            _ended[over.Id] = new Ending(End.Expiry, record.Lsn, record.TimeTick);
        }

        Log.Add(record);
        var transaction = _open.Find(t => t.Id == record.TxnId);
        switch (record.Type)
        {
            case WalRecordType.TxnBegin:
                _open.Add(new Transaction(record.TxnId!.Value, record.Lsn, record.Source is null ? record.KeepaliveMs : null)
                {
                    LastTick = record.TimeTick,
                    Heard = (_leader, _shownAtMs),
                });
                break;
            case WalRecordType.TxnBody:
                transaction!.Messages.Add(record);
                (transaction.LastTick, transaction.Heard) = (record.TimeTick, (_leader, _shownAtMs));
                break;
            case WalRecordType.TxnCommit:
                Visible.Add((record.Lsn, [.. transaction!.Messages.Select(m => m with { CommitLsn = record.Lsn })]));
                Finish(transaction, End.Commit);
                break;
            case WalRecordType.TxnRollback:
                Finish(transaction!, End.Rollback);
                break;
            case WalRecordType.TimeTick:
                break;
            default:
                Visible.Add((record.Lsn, [record]));
                break;
        }
    }

    private void Finish(Transaction transaction, End how)
    {
        _open.Remove(transaction);
        _ended[transaction.Id] = new Ending(how, LastLsn, LastTick);
    }

    /// <summary>What a leader's clocks show.</summary>
    /// <param name="DateMs">The date, which jumps.</param>
    /// <param name="PassedMs">The time that has passed since the history began.</param>
    public sealed record Clocks(long DateMs, long PassedMs);

    private sealed record Ending(End How, long Lsn, long Tick);

    /// <param name="Id">Its id.</param>
    /// <param name="BeginLsn">Where it begins.</param>
    /// <param name="KeepaliveMs">Null where it came from the source: it never expires.</param>
    private sealed record Transaction(long Id, long BeginLsn, long? KeepaliveMs)
    {
        public List<ReadMessage> Messages { get; } = [];

        public long LastTick { get; set; }

        /// <summary>Which leader has last heard of it, and when.</summary>
        public (int Leader, long AtMs) Heard { get; set; }

        public bool Replicated => KeepaliveMs is null;

        /// <summary>Under one leader it is over when its keepalive has passed, to a thousandth and 2 ms, whatever the date does.</summary>
        public void CheckTime(int leader, long passedMs, long tick)
        {
            if (KeepaliveMs is { } keepalive && leader == Heard.Leader)
            {
                var (isOver, silent, about) = (IsOver(tick), passedMs - Heard.AtMs, 2 + (keepalive / 1_000));
                var right = isOver ? silent >= keepalive - about : silent <= keepalive + about;
                Assert.True(right, $"transaction {Id} is {(isOver ? "over" : "open")} after {silent} of {keepalive} ms");
            }
        }

        public bool IsOver(long tick) => KeepaliveMs is { } keepalive && tick >= LastTick + (keepalive * Millisecond);
    }
}
