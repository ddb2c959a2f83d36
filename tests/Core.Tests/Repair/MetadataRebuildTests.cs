using Baton.Core.Cluster;
using Baton.Core.Coordination.Transactions;
using Baton.Core.Log.Wal;
using Baton.Core.Metadata;
using Baton.Core.Repair;
using Baton.Core.Restore;
using Baton.Core.Runtime.Time;
using Baton.Core.Tests.Metadata;

namespace Baton.Core.Tests.Repair;

public sealed class MetadataRebuildTests
{
    private static readonly DateTimeOffset Now = Catalogue.At(1_000);
    private static readonly string[] TopicNames = ["a", "b", "Upper"];

    [Fact, Tier(Tier.Gate)]
    public void Whatever_is_lost_each_topic_keeps_its_id_and_logs_and_no_later_topic_gets_a_stored_log()
    {
        for (var seed = Seeds.First; seed < Seeds.First + 1_000; seed++)
        {
            var random = new Random(seed);
            var log = RandomLog(random);
            var lost = Enumerable.Range(1, log.Commands.Count).Where(_ => random.Next(3) == 0).ToHashSet();
            var endsAt = random.Next(log.Commands.Count + 1);

            var state = log.Rebuild(lsn => lsn <= endsAt && !lost.Contains(lsn), hasUnknownEnd: true).State;

            // A topic whose assignment and deletion are both lost may look like one that waits for its channels. It then returns.
            var placed = state.Topics.Values.Where(t => !t.Partitions.IsEmpty || log.State.Topics.Values.Any(o => o.TopicId == t.TopicId));
            Assert.Equal($"{seed} {Describe(log.State.Topics.Values)}", $"{seed} {Describe(placed)}");
            foreach (var t in log.State.Topics.Values)
            {
                Assert.True(state.Topics[t.Name].PartitionCount >= t.PartitionCount);
            }

            Assert.True(state.LastLsn > log.State.LastLsn);
            Assert.Equal(state, MetadataSnapshot.TryDecode(MetadataSnapshot.Encode(state), out _));
            var owned = state.Topics.Values.Select(t => t.Logs).Concat(state.Restorable.All.Select(t => t.Logs)).ToList();
            Assert.Equal((seed, owned.Count), (seed, owned.Distinct().Count()));
            foreach (var (name, _, generation) in log.Stored.Select(channel => PartitionChannels.OwnerOf(channel)!.Value))
            {
                var next = state.Topics.TryGetValue(name, out var topic) ? topic.Generation + 1 : state.NextGeneration(name);
                Assert.True(next > generation, $"seed {seed}: the next topic {name} gets generation {next}");
                Assert.True(owned.Contains(new TopicLogs(name, generation)), $"seed {seed}: nothing owns {name} {generation}");
            }
        }
    }

    [Fact]
    public void A_log_without_a_loss_gives_its_own_state()
    {
        var log = RandomLog(new Random(Seeds.First));

        var rebuilt = log.Rebuild(_ => true);

        Assert.Equal(log.State, rebuilt.State);
        Assert.Empty(rebuilt.Consequences());
    }

    [Fact]
    public void A_group_gets_the_start_of_partitions_whose_addition_or_first_commit_is_lost()
    {
        var log = new Log();
        log.Add(new CreateTopic("t", 2, 1));
        log.Add(new CreateConsumerGroup("g"));
        log.Add(new CreateConsumerGroup("stranger"));
        log.Add(new CommitOffset("g", "t", 0, 7));
        var kept = log.Commands.Count;
        log.Add(new CommitOffset("g", "t", 1, 7));
        log.Add(new GrowTopic("t", 3));

        var rebuilt = log.Rebuild(lsn => lsn <= kept);

        SavedOffset[] expected = [new(0, 7, null), OffsetState.LogStart.SaveFor(1), OffsetState.LogStart.SaveFor(2)];
        Assert.Equal(expected, rebuilt.State.Groups["g"].OffsetsIn("t"));
        Assert.Equal(["g"], rebuilt.Rewound);
    }

    [Fact]
    public void A_group_gets_the_start_of_a_topic_that_has_replaced_its_own_in_the_lost_commands()
    {
        var log = new Log();
        log.Add(new CreateTopic("t", 1, 1));
        log.Add(new CreateConsumerGroup("g"));
        log.Add(new CommitOffset("g", "t", 0, 7));
        var kept = log.Commands.Count;
        log.Add(new SoftDeleteTopic("t", "a"));
        log.Add(new CreateTopic("t", 1, 1));
        log.Add(new CommitOffset("g", "t", 0, 3));

        var rebuilt = log.Rebuild(lsn => lsn <= kept);

        Assert.Equal([OffsetState.LogStart.SaveFor(0)], rebuilt.State.Groups["g"].OffsetsIn("t"));
    }

    [Fact]
    public void Commits_after_the_lost_creation_of_their_topic_and_group_are_kept()
    {
        var log = new Log();
        log.Add(new CreateTopic("t", 1, 1, new Dictionary<string, string>(StringComparer.Ordinal) { ["retention.ms"] = "999999999999" }));
        log.Add(new CreateConsumerGroup("g"));
        log.Add(new CommitOffset("g", "t", 0, 7));

        var rebuilt = log.Rebuild(lsn => lsn == log.Commands.Count);

        Assert.Equal(7, rebuilt.State.Groups["g"].OffsetOf("t", 0)?.Offset);
        Assert.True(CleanupHold.IsHeld(rebuilt.State.Topics["t"].Config));
        Assert.Equal([new LostTopic(LostTopicKind.Created, "t", new("t", 1), 1)], rebuilt.Topics);
    }

    [Fact]
    public void A_producer_from_before_a_loss_cannot_commit_but_can_abort_and_gets_a_new_id()
    {
        var log = new Log();
        var app = new ProducerIdentity("app", 7, 0);
        log.Add(new PutTransactionalProducer(new("app", 7, 0, 3_600_000)));
        log.Decide((rules, version) => rules.Add(app, [], ["g"], version));
        var lostTxnId = TransactionIds.Next(log.State.Transactions.LastId, Now);

        var rebuilt = log.Rebuild(_ => true, hasUnknownEnd: true);

        var rules = new TransactionCoordinator(rebuilt.State, Now);
        Assert.Equal(["app"], rebuilt.Aborted);
        Assert.Equal(TransactionError.UnknownProducerId, rules.End(app, commit: true, rules.VersionOf("app")).Error);
        Assert.Equal(TransactionError.None, rules.End(app, commit: false, rules.VersionOf("app")).Error);
        var init = rules.Init(app, 60_000, newProducerId: 8, rules.VersionOf("app"));
        Assert.Equal(8, Assert.IsType<PutTransactionalProducer>(Assert.Single(init.Commands)).Producer.ProducerId);
        Assert.True(rebuilt.State.IsOver(lostTxnId, isMirrored: false));
    }

    [Fact]
    public void A_producer_that_commits_offsets_can_abort_a_transaction_of_which_everything_is_lost()
    {
        var log = new Log();
        var app = new ProducerIdentity("app", 7, 0);
        log.Add(new CreateTopic("t", 1, 1));
        log.Add(new PutTransactionalProducer(new("app", 7, 0, 3_600_000)));
        log.Decide((rules, version) => rules.Add(app, [], ["g"], version));
        log.Decide((rules, version) => rules.CommitOffsets(app, "g", [new("g", "t", 0, 2)], version));
        log.Decide((rules, version) => rules.End(app, commit: true, version));

        var rules = new TransactionCoordinator(log.Rebuild(_ => true, hasUnknownEnd: true).State, Now);

        Assert.Equal(TransactionError.UnknownProducerId, rules.End(app, commit: true, rules.VersionOf("app")).Error);
    }

    [Theory]
    [InlineData(1_000)]
    [InlineData(-100_000)]
    public void The_next_tick_is_above_those_of_lost_records_even_if_the_log_is_ahead_of_the_clock(int nowAtSecond)
    {
        var log = RandomLog(new Random(Seeds.First));

        var rebuilt = log.Rebuild(lsn => lsn == 1, hasUnknownEnd: true, Catalogue.At(nowAtSecond));

        Assert.True(rebuilt.Tick > TimeTicks.FromInstant(Catalogue.At(log.Commands.Count)));
    }

    private static string Describe(IEnumerable<TopicState> topics) =>
        string.Join("; ", topics.Select(t => $"{KafkaNames.Of(t.Name, t.Config)} {t.TopicId} {t.Logs}"));

    private static Log RandomLog(Random random)
    {
        var log = new Log();
        for (var step = 0; step < 25; step++)
        {
            var kafkaName = TopicNames[random.Next(TopicNames.Length)];
            var name = KafkaNames.TopicOf(kafkaName);
            var deleted = log.State.Restorable.All.ToList();
            if (log.State.Topics.TryGetValue(name, out var topic))
            {
                log.Add(random.Next(3) == 0 ? new GrowTopic(name, topic.PartitionCount + 1) : new SoftDeleteTopic(name, "c"));
            }
            else if (deleted.Count > 0 && random.Next(2) == 0)
            {
                var kept = deleted[random.Next(deleted.Count)];
                log.Add(new RestoreTopic(kept.Name, kept.TopicId, kept.Name == name ? null : kafkaName));
            }
            else
            {
                log.Add(KafkaNames.Meant(new CreateTopic(kafkaName, random.Next(1, 3), 1)));
            }
        }

        return log;
    }

    /// <summary>A metadata log, with the cluster state and the logs that its commands lead to.</summary>
    private sealed class Log
    {
        public List<MetadataCommand> Commands { get; } = [];

        public MetadataState State { get; private set; } = MetadataState.Empty;

        public HashSet<string> Stored { get; } = new(StringComparer.Ordinal);

        public void Add(MetadataCommand command)
        {
            Commands.Add(command);
            State = State.With(command);
            if (State.Unassigned.FirstOrDefault() is { } topic)
            {
                var partition = topic.Unassigned.First();
                Stored.Add(topic.ChannelOf(partition));
                Add(new AssignPartition(topic.Name, partition, topic.ChannelOf(partition), ["n"], "n", 1, topic.TopicId));
            }
        }

        public void Decide(Func<TransactionCoordinator, long, TransactionDecision> request)
        {
            var rules = new TransactionCoordinator(State, Now);
            request(rules, rules.VersionOf("app")).Commands.ToList().ForEach(Add);
        }

        public RebuiltMetadata Rebuild(Func<int, bool> isReadable, bool hasUnknownEnd = false, DateTimeOffset? now = null)
        {
            var rebuild = new MetadataRebuild(MetadataState.Empty, startTick: 0, Cluster(), now ?? Now);
            foreach (var lsn in Enumerable.Range(1, Commands.Count).Where(isReadable))
            {
                var tick = TimeTicks.FromInstant(Catalogue.At(lsn));
                var payload = MetadataCodec.Encode(Commands[lsn - 1]);
                rebuild.Add(lsn, new WalRecord { Type = WalRecordType.Message, TimeTick = tick, Payload = payload });
            }

            return rebuild.Finish(hasUnknownEnd ? 0 : Commands.Count, hasUnknownEnd, [.. Stored]);
        }

        private ClusterState Cluster()
        {
            var channels = State.Topics.Values
                .SelectMany(t => t.Partitions.Values.Select(p => (p.Channel, t.TopicId)))
                .ToDictionary(c => c.Channel, c => new ChannelState("n", 1, 1, [], 0, TopicId: c.TopicId), StringComparer.Ordinal);
            var names = State.Topics.Values.Select(t => (Key: t.ChannelOf(0), Name: KafkaNames.Of(t.Name, t.Config)))
                .Where(t => TopicNameIndex.NeedsEntry(t.Key, t.Name))
                .ToDictionary(t => t.Key, t => t.Name, StringComparer.Ordinal);
            return ClusterState.Empty("c") with { Channels = channels, TopicNames = names };
        }
    }
}
