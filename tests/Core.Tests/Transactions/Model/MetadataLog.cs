using Baton.Core.Metadata;

namespace Baton.Core.Tests.Transactions.Model;

/// <summary>One cluster's metadata log. An append is durable a little later, whole or not at all.</summary>
internal sealed class MetadataLog(TransactionWorld world)
{
    private readonly List<(DateTimeOffset At, MetadataCommand Command)> _records = [];

    /// <summary>The state behind each record, by LSN.</summary>
    private readonly List<MetadataState> _states = [MetadataState.Empty];

    /// <summary>The last LSN of each append that is not durable.</summary>
    private readonly Queue<int> _pending = [];
    private int _durableLsn;

    public MetadataState Head => _states[^1];

    public MetadataState Durable => _states[_durableLsn];

    /// <summary>Rises with each new leader.</summary>
    public int Term { get; private set; }

    /// <summary>How far the secondary has it.</summary>
    public long AckedLsn { get; set; }

    public MetadataState At(long lsn) => _states[(int)lsn];

    public void Append(DateTimeOffset at, IEnumerable<MetadataCommand> commands)
    {
        foreach (var command in commands.Select(c => MetadataCodec.Decode(MetadataCodec.Encode(c))))
        {
            Assert.Null(MetadataRules.Check(Head, command));
            _records.Add((at, command));
            _states.Add(Head.Apply(_records.Count, at, command));
        }

        _pending.Enqueue(_records.Count);
        world.Scheduler.Start(FlushAsync(Term));
    }

    /// <summary>Whether all that is appended now becomes durable under this leader.</summary>
    public async Task<bool> SettleAsync()
    {
        var (term, lsn) = (Term, _records.Count);
        await world.Scheduler.Until(() => Term != term || _durableLsn >= lsn);
        return Term == term;
    }

    /// <summary>The next leader finds some of the pending appends, and begins from a snapshot of any age.</summary>
    public void Crash()
    {
        _durableLsn = _pending.Take(world.Scheduler.Random.Next(_pending.Count + 1)).LastOrDefault(_durableLsn);
        _pending.Clear();
        _records.RemoveRange(_durableLsn, _records.Count - _durableLsn);
        _states.RemoveRange(_durableLsn + 1, _states.Count - _durableLsn - 1);
        Term++;

        var state = MetadataSnapshot.TryDecode(MetadataSnapshot.Encode(At(world.Scheduler.Random.Next(_durableLsn + 1))), out var problem);
        Assert.True(state is not null, problem);
        foreach (var (at, command) in _records.Skip((int)state.LastLsn))
        {
            state = state.Apply(state.LastLsn + 1, at, command);
        }

        world.Rules.Check(Invariant.ReplayEqualsLive, state.Equals(Head), () => "the replayed metadata differs");
        _states[^1] = state;
    }

    private async Task FlushAsync(int term)
    {
        await world.Scheduler.Sleep(1, world.Scheduler.Chance(10) ? 20 : 3);
        _durableLsn = Term == term ? _pending.Dequeue() : _durableLsn;
    }
}
