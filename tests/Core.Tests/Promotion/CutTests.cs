using Baton.Core.Coordination.Groups;
using Baton.Core.Coordination.Transactions;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Channels;
using Baton.Core.Log.Producers;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Protection;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Time;
using Baton.Core.Tests.Coordination.Transactions;
using Baton.Core.Tests.Log.Channels;
using Baton.Core.Tests.Metadata;
using static Baton.Core.Tests.Coordination.Transactions.TestCoordinator;

namespace Baton.Core.Tests.Promotion;

public sealed class CutTests
{
    private readonly TestCoordinator _a = new();

    public CutTests() => _a.SetSync(SyncPhase.Off);

    [Fact]
    public void Merged_runs_lead_to_the_first_undecided_commit_of_every_state()
    {
        var (log, pending, random) = (new ListLog("b", "out"), new PendingCommits(), new Random(1));
        var (states, now) = (new List<MetadataState>(), new Moment(_a.Now, TimeSpan.Zero));
        var commits = new List<(long TxnId, long KeptLsn, long[] Open)>();
        var producers = Enumerable.Range(0, 3).Select(i => (Who: _a.Init($"p{i}"), TxnId: 0L, Step: 0)).ToArray();
        while (commits.Count < 4 * PendingCommits.Capacity)
        {
            ref var p = ref producers[random.Next(producers.Length)];
            switch (p.Step++ % 4)
            {
                case 0:
                    p.TxnId = _a.Begin(p.Who, 1, [Out0]);
                    var batch = new KafkaBatch(new byte[1], 1, new KafkaStamp(p.Who.ProducerId, 0, p.Step / 4)) { TxnId = p.TxnId };
                    Put(log.Machine.PrepareAppend(new AppendRequest([]) { Kafka = batch }, now));
                    break;
                case 1:
                    _a.Write(_a.Rules.End(p.Who, commit: true, _a.Rules.VersionOf(p.Who.TransactionalId)));
                    break;
                case 2:
                    commits.Add((p.TxnId, log.Machine.LastLsn, [.. log.Machine.OpenKafkaTransactions.Select(t => t.FirstLsn)]));
                    Put(log.Machine.PrepareMarker(new TransactionMarker(p.TxnId, p.Who.ProducerId, Commit: true), now));
                    break;
                default:
                    _a.Write(TransactionCompletion.Complete(_a.State, p.TxnId));
                    break;
            }

            states.Add(_a.State);
        }

        foreach (var state in states.TakeWhile(s => !s.Transactions.IsDecided(commits[^1].TxnId)))
        {
            var (_, keptLsn, open) = commits.First(c => !state.Transactions.IsDecided(c.TxnId));
            foreach (var run in new[] { new PendingCommits(pending.Merged).First(state)!, pending.First(state)! })
            {
                var point = run.Before;
                while (!run.IsSingle && point.After(point.KeptLsn + 1, log.Records[(int)point.KeptLsn], state.Transactions) is { } on)
                {
                    point = on;
                }

                Assert.Equal([keptLsn, .. open], point.Open.Select(t => t.FirstLsn).Order().Prepend(point.KeptLsn));
                Assert.True(run.StableLsn < open[0]);
            }
        }

        void Put(Prepared<WriteAnswer> prepared) => pending.Apply(prepared.DurableLsn, log.Put(prepared).Records[0], log.Machine);
    }

    [Fact]
    public void A_snapshot_in_the_middle_of_a_cut_has_the_staged_commands()
    {
        var b = _a.Secondary();
        _a.Commit(_a.Init(), 5, Out0);
        var commands = _a.SyncOf(b);

        var half = MetadataSnapshot.TryDecode(MetadataSnapshot.Encode(b.With(commands.SkipLast(1))), out _)!;

        Assert.Equal((0, 5), (OffsetOf(half), OffsetOf(half.With(commands[^1]))));
    }

    [Fact]
    public void A_deleted_topic_stays_until_the_next_cut_unless_its_room_may_be_needed()
    {
        var (b, before) = (_a.Secondary(), _a.State);

        _a.Write(new DeleteTopic("in"));

        Assert.Equal(["in"], Sync().Deferred);
        Assert.Empty(Sync().Commands("a", 1, new HashSet<string>()));
        Assert.False(b.With(_a.SyncOf(b)).Topics.ContainsKey("in"));
        Assert.False(CutBarrier.CanPass(before, _a.State));
        _a.Write(new CreateTopic("next"));
        Assert.Empty(Sync().Deferred);

        MetadataSync Sync() => new(b, PortableMetadata.AheadOfCut(before, _a.State, "a"), "b");
    }

    [Fact]
    public void A_topic_that_is_copied_again_ends_the_cut_and_a_cut_in_flight_is_rejected()
    {
        var b = _a.Secondary();
        var inFlight = _a.SyncOf(b);

        b = b.With(new RetireTopic("out", b.Topics["out"].TopicId));

        Assert.Equal(PromotionMode.KeepAll, b.BestMode());
        Assert.Equal(ApiErrorCode.Conflict, MetadataRules.CheckAll(b, inFlight)?.Code);
    }

    [Theory]
    [InlineData(SyncPhase.On, null, 1, true)]
    [InlineData(SyncPhase.On, PromotionMode.Cut, 0, false)]
    [InlineData(SyncPhase.Ending, null, 0, false)]
    [InlineData(SyncPhase.Off, PromotionMode.Lossless, 0, false)]
    [InlineData(SyncPhase.Off, PromotionMode.KeepAll, 0, false)]
    public void Groups_rewind_at_a_loss_and_only_RPO_0_gives_a_small_gap(SyncPhase phase, PromotionMode? asked, int members, bool isSmall)
    {
        _a.SetSync(phase);
        _a.Write(new SetGroupMembership("g", "g", new(1, "consumer", "range", "m", [new KeptMember("m", null, "c", "h", 1, 1, [], [])])));

        var b = Promoted(_a.Secondary(), asked);

        Assert.Equal((members, isSmall), (b.Groups["g"].Members.Length, EpochChange.HasSmallGap(b.Mirror, b.Topics["out"], 0)));
    }
}
