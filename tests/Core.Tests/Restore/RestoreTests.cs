using Baton.Core.Access;
using Baton.Core.Coordination.Groups;
using Baton.Core.Coordination.Transactions;
using Baton.Core.Metadata;
using Baton.Core.Monitoring.Audit;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Roles;
using Baton.Core.Restore;
using Baton.Core.Runtime.Errors;
using Baton.Core.Tests.Metadata;

namespace Baton.Core.Tests.Restore;

/// <summary>Deleting and restoring topics. After every command the state passes through a snapshot, as after a crash.</summary>
public sealed class RestoreTests
{
    private const long Id = 1;
    private const long Txn = 50;

    private static readonly SoftDeleteTopic Delete = new("orders", "a");
    private static readonly RestoreTopic Restore = new("orders", Id);

    private static readonly MetadataState Live = Catalogue.Of(
        new CreateTopic("orders", 2, 1, new Dictionary<string, string>(StringComparer.Ordinal) { ["cleanup.policy"] = "compact" }),
        Catalogue.Assign("orders", 0, "n1", 1, "n1"),
        new SetGroupMembership("billing", "billing", new GroupMembership(3, "consumer", null, null, [])),
        new CommitOffset("billing", "orders", 1, 7, "note"));

    [Fact]
    public void A_topic_returns_with_its_channels_configs_identity_and_offsets_even_if_the_group_was_removed()
    {
        var state = Run(Live, Delete, new DeleteConsumerGroup("billing"), Restore);

        var (topic, group) = (state.Topics["orders"], state.Groups["billing"]);
        Assert.Equal(("orders-1", "compact"), (topic.ChannelOf(1), topic.Config["cleanup.policy"]));
        Assert.Equal(Live.Topics["orders"].OriginIn("a"), topic.OriginIn("a"));
        Assert.Equal(("billing", 7, "note"), (group.Name, group.OffsetOf("orders", 1)!.Offset, group.OffsetOf("orders", 1)!.Note));
        Assert.Equal(ApiErrorCode.NotFound, MetadataRules.Check(state, Restore with { NewName = "twice" })?.Code);
        Assert.Equal(ApiErrorCode.Conflict, MetadataRules.Check(state, new DeleteTopic("orders", Id))?.Code);
    }

    [Theory]
    [InlineData("restore restore restore", -1)]
    [InlineData("rename", 0)]
    [InlineData("restore rename restore restore", 1)]
    [InlineData("restore interrupt restore", 1)]
    [InlineData("interrupt restore interrupt", 2)]
    public void A_topic_keeps_its_producers_until_it_gets_another_name_or_another_topic_has_had_its_own(string steps, int lastChange)
    {
        var (state, name, times) = (Live, "orders", new List<DateTimeOffset>());
        foreach (var step in steps.Split(' '))
        {
            var restore = new RestoreTopic(name, state.Topics[name].TopicId, step == "rename" ? "other" : null);
            MetadataCommand[] meanwhile = step == "interrupt" ? [new CreateTopic(name), new DeleteTopic(name)] : [];
            state = Run(state, [Delete with { Name = name }, .. meanwhile]);
            times.Add(DateTimeOffset.UnixEpoch.AddYears(60 + times.Count));
            (state, name) = (state.Apply(state.LastLsn + 1, times[^1], restore), restore.NewName ?? name);
        }

        Assert.Equal(lastChange < 0 ? null : times[lastChange], state.Topics[name].NamedAt);
    }

    [Fact]
    public void The_deletion_of_earlier_versions_keeps_nothing_and_a_forgotten_topic_leaves_nothing()
    {
        var plain = Run(Live, new DeleteTopic("orders"));

        Assert.False(plain.UsesRestore);
        Assert.Equal(plain.Skip(plain.LastLsn + 1), Run(Live, Delete, new ForgetDeletedTopic(Id)));
    }

    [Theory]
    [InlineData("old-orders")]
    [InlineData("Orders")]
    [InlineData("old_values")]
    public void A_topic_whose_name_is_taken_returns_under_another_whose_acls_then_guard_its_channels(string name)
    {
        var taken = Run(Live, Delete, new CreateTopic("orders"));
        Assert.Equal(MetadataRules.TopicExists("orders"), MetadataRules.Check(taken, Restore));

        var state = Run(taken, Restore with { NewName = name });

        var topic = state.FindPartition("orders-1")!.Value.Topic;
        Assert.Equal((name, 7), (KafkaNames.Of(topic.Name, topic.Config), state.Groups["billing"].OffsetOf(topic.Name, 1)!.Offset));
        Assert.NotEqual(Live.Topics["orders"].OriginIn("a"), topic.OriginIn("a"));
        Assert.Null(state.FindPartition(PartitionChannels.NameOf(topic.Name, 0, 1)));
        Assert.Equal(name, RequiredRight.OnChannel(AclOperation.Read, "orders-0", false, state).Name);
        Assert.Equal("orders", RequiredRight.OnChannel(AclOperation.Read, "orders-0-g2", false, state).Name);
    }

    [Fact]
    public void Another_name_needs_the_right_to_read_the_old_one() => Assert.Equal(
        [(AclOperation.Delete, "Orders"), (AclOperation.Read, "Orders"), (AclOperation.Create, "mine")],
        RequiredRight.For(new RestoreTopic("Orders", Id, "mine"), Live).Select(r => (r.Operation, r.Name)));

    [Fact]
    public void The_id_of_another_topic_restores_nothing() =>
        Assert.Equal(ApiErrorCode.NotFound, MetadataRules.Check(Run(Live, Delete), new RestoreTopic("mine", Id))?.Code);

    [Fact]
    public void A_retired_topic_returns_with_an_identity_of_its_own()
    {
        var retired = Run(Live, Delete with { TopicId = Id, Retires = true });
        Assert.NotNull(retired.FindRetired("orders-0"));

        var state = Run(retired, Restore);

        Assert.Empty(state.Retired);
        Assert.Null(state.FindPartition("orders-0")!.Value.Topic.Origin);
    }

    [Fact, Tier(Tier.Gate)]
    public void No_history_of_deletions_and_restores_gives_a_log_to_two_topics()
    {
        var (random, state, created) = (new Random(54), MetadataState.Empty, new HashSet<string>(StringComparer.Ordinal));
        for (var step = 0; step < 200; step++)
        {
            var name = $"t{random.Next(3)}";
            if (state.Topics.TryGetValue(name, out var present))
            {
                state = Run(state, new SoftDeleteTopic(name, "a", present.TopicId, Retires: random.Next(4) == 0));
                continue;
            }

            var kept = state.Restorable.All.ElementAtOrDefault(random.Next(20));
            state = Run(state, kept is null ? new CreateTopic(name) : new RestoreTopic(kept.Name, kept.TopicId, name));
            var channel = state.Topics[name].ChannelOf(0);
            state = Run(state, new AssignPartition(name, 0, channel, ["n1"], "n1", 1));

            Assert.True(kept is null ? created.Add(channel) : kept.Channels().Single() == channel);
            Every.Item(state.Topics.Values, t => Assert.Same(t, state.FindPartition(t.ChannelOf(0))?.Topic));
            Assert.DoesNotContain(state.Restorable.All, t => !state.IsOfFormerTopic(t.Channels().Single()));
        }
    }

    [Theory]
    [InlineData(true, true)]
    [InlineData(true, false)]
    [InlineData(false, true)]
    [InlineData(false, false)]
    public void A_transaction_without_a_marker_ends_in_the_restored_topic_as_it_did_elsewhere(bool commit, bool isDecidedFirst)
    {
        var decide = new DecideTransaction(Txn, commit, Txn + 1);
        var deleted = Run(isDecidedFirst ? Run(Open(), decide, Delete) : Run(Open(), Delete, decide), new DeleteTransaction(Txn));
        Assert.Null(deleted.OutcomeOfOrphan("orders-0", Txn, isMirrored: true));

        var state = Run(deleted, Restore);

        Assert.Equal(commit, state.OutcomeOfOrphan("orders-0", Txn, isMirrored: true));
        Assert.Equal(commit ? 9 : 7, state.Groups["billing"].OffsetOf("orders", 1)!.Offset);
    }

    [Fact]
    public void A_transaction_that_is_still_open_gets_its_partitions_and_offsets_back()
    {
        var open = Run(Open(), Delete, Restore with { NewName = "other" }).Transactions.ById[Txn];

        Assert.Equal(("other", "other"), (Assert.Single(open.Partitions).Topic, Assert.Single(open.Offsets).Topic));
    }

    [Theory]
    [InlineData(null)]
    [InlineData("other")]
    public void A_secondary_continues_in_its_own_logs_and_then_has_nothing_to_do(string? name)
    {
        var primary = Run(Live, new SetMirrorState(new MirrorState(Guid.Empty, "a", ["a", "b"], TopicFilter.All)));
        var secondary = Run(MetadataState.Empty, [.. Sync(MetadataState.Empty), Catalogue.Assign("orders", 0, "n1", 1, "n1"), Delete]);
        primary = Run(primary, Delete, Restore with { NewName = name });

        var commands = Sync(secondary);
        var topic = Assert.IsType<MirrorTopic>(commands[0]).Topic;
        secondary = Run(secondary, new RestoreMirroredTopic(secondary.Restorable.FindCopyOf(topic)!.TopicId, topic));
        secondary = Run(secondary, Sync(secondary));

        Assert.Equal("orders-0", secondary.Topics[topic.Name].ChannelOf(0));
        Assert.Equal(7, secondary.Groups["billing"].OffsetOf(topic.Name, 1)!.Offset);
        Assert.True(Sync(secondary) is [SetCut { Staged: 0 }]);

        IReadOnlyList<MetadataCommand> Sync(MetadataState own) =>
            new MetadataSync(own, PortableMetadata.Between(null, primary, "a"), "b").Commands("a", 1, new HashSet<string>());
    }

    [Theory, Tier(Tier.Gate)]
    [InlineData(RestorableTopics.MaxTopics, 0)]
    [InlineData(15, RestorableTopics.MaxBytes / 16)]
    public void The_topic_that_was_deleted_first_makes_room_and_that_is_recorded(int fitting, long configBytes)
    {
        var config = new Dictionary<string, string>(StringComparer.Ordinal) { ["k"] = new('v', (int)configBytes) };
        var full = Catalogue.Of(Enumerable.Range(0, fitting).SelectMany(i => Life($"t{i}").Append(new SoftDeleteTopic($"t{i}", "a"))))
            .With(Life("orders"));
        Assert.Equal(fitting, full.Restorable.Count);

        var after = full.With(Delete).Restorable;

        Assert.Equal((fitting, "t1", "orders"), (after.Count, after.All.First().Name, after.All.Last().Name));
        Assert.Equal(["Deleted", "Evicted"], MetadataChange.Of(full, [Delete], DateTimeOffset.UnixEpoch).Select(c => c.Verb));

        MetadataCommand[] Life(string name) => [new CreateTopic(name, Config: config), Catalogue.Assign(name, 0, "n1", 1, "n1")];
    }

    private static MetadataState Open() => Run(
        Live,
        new PutTransactionalProducer(new TransactionalProducer("app", 5, 0, 60_000) { Version = Txn, TxnId = Txn }),
        new PutTransaction(new KafkaTransaction(Txn, "app", 5, TransactionPhase.Ongoing, Catalogue.At(99))
        {
            Partitions = [new("orders", 0)],
            Offsets = [new("billing", "orders", 1, 9)],
        }));

    private static MetadataState Run(MetadataState state, params IEnumerable<MetadataCommand> commands)
    {
        foreach (var command in commands)
        {
            Assert.Null(MetadataRules.Check(state, command));
            var next = state.With(command);
            state = MetadataSnapshot.TryDecode(MetadataSnapshot.Encode(next), out var problem)!;
            Assert.Null(problem);
            Assert.Equal(next, state);
        }

        return state;
    }
}
