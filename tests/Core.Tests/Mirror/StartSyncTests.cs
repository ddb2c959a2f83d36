using Baton.Core.Metadata;
using Baton.Core.Mirror;
using Baton.Core.Tests.Metadata;
using Baton.Core.Tests.Transactions;
using static Baton.Core.Tests.Transactions.TestCoordinator;

namespace Baton.Core.Tests.Mirror;

public sealed class StartSyncTests
{
    private static readonly (string Group, int Partition)[] Keys = [("x", 0), ("x", 1), ("y", 0), ("y", 1)];

    private readonly TestCoordinator _a = new();
    private readonly Dictionary<(string Group, int Partition), long> _starts = [];

    public StartSyncTests() => _a.SetSync(SyncPhase.Off);

    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public void Groups_start_where_they_had_started_however_the_cut_lags_and_a_current_cut_leaves_nothing_over(bool hasCut)
    {
        var (random, b, before) = (new Random(1), _a.Secondary(), _a.State);
        var (cut, candidate) = (before, before);
        b = hasCut ? b : b.With(new SetCut(0, 0));
        for (var step = 0; step < 2_000; step++)
        {
            Change(random);
            var next = hasCut && random.Next(4) == 0 ? candidate : null;
            b = Synced(b, before, cut, next);
            (before, cut, candidate) = (_a.State, next ?? cut, next is null ? candidate : _a.State);

            var promoted = Promoted(b);
            Assert.Equal(Keys.Select(k => Committed(cut, k) ?? Recall(k.Group, 0, k.Partition)), Keys.Select(k => Committed(promoted, k)));
            Assert.Equal(_a.State.Groups.Keys, Synced(b, before, cut, before).Groups.Keys);
        }
    }

    [Theory]
    [InlineData(9, 5)]
    [InlineData(3, StartPosition.Unknown)]
    public void A_start_stays_if_the_primary_forgets_it_unless_the_group_has_gone_back(long committed, long start)
    {
        _a.Write(Created("x"), new CommitOffset("x", "in", 0, 0, StartPosition.Note(5)));
        var (b, before) = (_a.Secondary(), _a.State);

        _a.Write(new CommitOffset("x", "in", 0, committed));

        Assert.Equal(start, Committed(Promoted(Synced(b, before, before, null)), Keys[0]));
    }

    [Fact]
    public void A_lossless_promotion_commits_no_start()
    {
        _a.SetSync(SyncPhase.On);
        _a.Write(Created("x"), new CommitOffset("x", "in", 0, 0, StartPosition.Note(5)));

        Assert.Null(Committed(Promoted(_a.Secondary()), Keys[0]));
    }

    private static SetGroupMembership Created(string group) => new(group, group, new(0, null, null, null, []));

    private static long? Committed(MetadataState state, (string Group, int Partition) key) =>
        CommittedOffset.Of(state.Groups.GetValueOrDefault(key.Group)?.OffsetOf("in", key.Partition))?.Lsn;

    private long? Recall(string group, long _, int partition) => _starts.TryGetValue((group, partition), out var lsn) ? lsn : null;

    // Each start is before the earlier ones, so that an outdated one would skip messages.
    private void Change(Random random)
    {
        var key = Keys[random.Next(Keys.Length)];
        var (group, partition) = key;
        _a.Write(_a.State.Groups.ContainsKey(group) ? [] : [Created(group)]);
        switch (random.Next(6))
        {
            case 0:
                _a.Write(new DeleteConsumerGroup(group));
                _starts.Remove((group, 0));
                _starts.Remove((group, 1));
                break;
            case 1:
                _a.Write(new CommitOffset(group, "in", partition, 0));
                _starts.Remove(key);
                break;
            case 2 or 3 when Committed(_a.State, key) is null:
                _starts[key] = 10_000 - _a.State.LastLsn;
                _a.Write(new CommitOffset(group, "in", partition, 0, StartPosition.Note(_starts[key])));
                break;
            default:
                _starts.TryAdd(key, 10_000 - _a.State.LastLsn);
                _a.Write(new CommitOffset(group, "in", partition, 10_000 + _a.State.LastLsn));
                break;
        }
    }

    private MetadataState Synced(MetadataState b, MetadataState before, MetadataState cut, MetadataState? next)
    {
        var news = PortableMetadata.AheadOfCut(before, _a.State, "a") with
        {
            Cut = next is null ? null : new(PortableMetadata.Between(cut, next, "a"), 0),
            Starts = PortableStarts.Between(before, next, _a.State, Recall),
        };
        var commands = new MetadataSync(b, news, "b").Commands("a", 1, new HashSet<string>());
        Assert.Null(MetadataRules.CheckAll(b, commands));
        return b.With(commands);
    }
}
