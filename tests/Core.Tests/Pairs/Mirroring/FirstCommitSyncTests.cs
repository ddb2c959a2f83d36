using System.Text.Json;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Protection;
using Baton.Core.Runtime.Json;
using Baton.Core.Tests.Coordination.Transactions;
using Baton.Core.Tests.Metadata;
using static Baton.Core.Tests.Coordination.Transactions.TestCoordinator;

namespace Baton.Core.Tests.Pairs.Mirroring;

public sealed class FirstCommitSyncTests
{
    private const long LogStart = -2;

    private static readonly (string Group, int Partition)[] Keys = [("x", 0), ("x", 1), ("y", 0), ("y", 1)];

    private readonly TestCoordinator _a = new();

    public FirstCommitSyncTests() => _a.SetSync(SyncPhase.Off);

    [Theory, Tier(Tier.Gate)]
    [InlineData(true)]
    [InlineData(false)]
    public void A_promotion_commits_only_where_it_loses_a_first_commit_however_the_cut_lags(bool hasCut)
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
            var expected = Keys.Select(k => Committed(cut, k) ?? (Committed(_a.State, k) is null ? null : LogStart));
            Assert.Equal(expected, Keys.Select(k => Committed(promoted, k)));
            Assert.Equal(_a.State.Groups.Keys, Synced(b, before, cut, before).Groups.Keys);
        }
    }

    [Fact]
    public void A_guessed_start_is_never_committed()
    {
        _a.Write(Created("x"), OffsetState.Started(5).StoreIn("x", "in", 0));
        var (b, before) = (_a.Secondary(), _a.State);
        Assert.Null(Committed(Promoted(b), Keys[0]));

        _a.Write(new CommitOffset("x", "in", 0, 9));

        Assert.Equal(LogStart, Committed(Promoted(Synced(b, before, before, null)), Keys[0]));
    }

    [Fact]
    public void A_primary_of_0_8_0_marks_only_the_starts_that_have_a_commit()
    {
        const string sent = """
            {"changed": [{"group": "x", "topic": "in", "partition": 0, "startLsn": 5, "committedLsn": 9},
                {"group": "x", "topic": "in", "partition": 1, "startLsn": 5}], "deletedGroups": []}
            """;
        var news = PortableMetadata.AheadOfCut(_a.State, _a.State, "a") with
        {
            FirstCommits = JsonSerializer.Deserialize<FirstCommits>(sent, BatonJson.Options),
        };
        var b = _a.Secondary();

        var promoted = Promoted(b.With(new MetadataSync(b, news, "b").Commands("a", 1, new HashSet<string>())));

        Assert.Equal((LogStart, null), (Committed(promoted, Keys[0]), Committed(promoted, Keys[1])));
        Assert.Contains("\"starts\":{\"changed\"", JsonSerializer.Serialize(news, BatonJson.Options), StringComparison.Ordinal);
    }

    private static SetGroupMembership Created(string group) => new(group, group, new(0, null, null, null, []));

    private static long? Committed(MetadataState state, (string Group, int Partition) key) =>
        CommittedOffset.Of(state.Groups.GetValueOrDefault(key.Group)?.OffsetOf("in", key.Partition))?.Offset;

    private void Change(Random random)
    {
        var key = Keys[random.Next(Keys.Length)];
        var (group, partition) = key;
        _a.Write(_a.State.Groups.ContainsKey(group) ? [] : [Created(group)]);
        switch (random.Next(6))
        {
            case 0:
                _a.Write(new DeleteConsumerGroup(group));
                break;
            case 1:
                _a.Write(new CommitOffset(group, "in", partition, 0));
                break;
            case 2 or 3 when Committed(_a.State, key) is null:
                _a.Write(OffsetState.Started(1 + _a.State.LastLsn).StoreIn(group, "in", partition));
                break;
            default:
                _a.Write(new CommitOffset(group, "in", partition, 10_000 + _a.State.LastLsn));
                break;
        }
    }

    private MetadataState Synced(MetadataState b, MetadataState before, MetadataState cut, MetadataState? next)
    {
        var news = PortableMetadata.AheadOfCut(before, _a.State, "a") with
        {
            Cut = next is null ? null : new(PortableMetadata.Between(cut, next, "a"), 0),
            FirstCommits = FirstCommits.Between(before, next, _a.State),
        };
        var commands = new MetadataSync(b, news, "b").Commands("a", 1, new HashSet<string>());
        Assert.Null(MetadataRules.CheckAll(b, commands));
        return b.With(commands);
    }
}
