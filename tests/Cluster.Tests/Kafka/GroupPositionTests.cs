using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Restore;
using Baton.Core.Metadata;
using GroupMember = Baton.Cluster.Tests.Harness.Clients.GroupMember;

namespace Baton.Cluster.Tests.Kafka;

/// <summary>A group with <c>auto.offset.reset=latest</c> skips nothing when Baton adds, replaces or rewinds partitions.</summary>
public sealed class GroupPositionTests
{
    [Fact]
    [Tier(Tier.Gate)]
    public Task A_group_gets_the_first_messages_of_an_added_partition() => RunAsync(async app =>
    {
        await app.Group.BeginAsync(app.Client);

        await app.Group.GrowAsync(app.Client);

        await app.AssertMissesNothingAsync();
    });

    [Theory, Tier(Tier.Nightly)]
    [ExtraData(false)]
    [InlineData(true)]
    public Task A_group_that_has_never_committed_starts_in_an_added_partition_only_until_it_leaves(bool usesConsumerProtocol) =>
        RunAsync(async app =>
        {
            var client = new KafkaClient(app.Cluster, "cache", new() { UsesConsumerProtocol = usesConsumerProtocol });
            var member = new GroupMember(client, "cache", "t");
            await member.JoinAsync();

            await app.Group.GrowAsync(app.Client);

            var offsets = await member.FetchCommitsAsync([0, 1, 2]);
            Assert.Equal([-1, -1, 0], offsets.Select(fetched => fetched.Offset));
            await member.LeaveAsync();
            await app.Cluster.EventuallyAsync("it has no offset", async () => (await member.FetchCommitsAsync([2]))[0].Offset == -1);
        });

    [Fact]
    public Task A_group_gets_the_first_messages_of_a_partition_that_was_empty_when_it_committed() => RunAsync(async app =>
    {
        await app.Group.RunAsync(app.Client, leaves: true, whenAssigned: () => app.Group.FeedAsync(app.Client, firstPartition: 1));

        await app.AssertMissesNothingAsync();
    });

    [Fact]
    public Task A_group_that_began_on_an_empty_topic_gets_what_it_had_not_reached_at_its_first_commit() => RunAsync(async app =>
    {
        var member = await app.BeginToReadAsync();
        await app.Group.FeedAsync(app.Client);

        await app.Client.InsistAsync(() => member.CommitAsync(0, 1));

        Assert.Equal("1 0", await app.OffsetsAsync(0, 1));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_restore_gives_the_start_to_a_group_that_reads_the_topic_and_has_not_committed() => RunAsync(async app =>
    {
        await app.BeginToReadAsync();

        await app.Cluster.ExpectAsync($"topics restore t --at {await app.MarkAsync()} --replace --yes", 0, "from their start");

        Assert.Equal("0 0", await app.OffsetsAsync(0, 1));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_second_restore_gives_the_start_again_to_a_group_that_has_not_committed() => RunAsync(async app =>
    {
        await app.BeginToReadAsync();
        await app.Cluster.ExpectAsync($"topics restore t --at {await app.MarkAsync()} --replace --yes");
        await new GroupMember(app.Client, "g", "t").JoinAsync();

        await app.Cluster.ExpectAsync($"topics restore t --at {await app.MarkAsync()} --replace --yes");

        Assert.Equal("0 0", await app.OffsetsAsync(0, 1));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task The_most_offsets_that_added_partitions_may_need_fit_one_append() => RunAsync(async app =>
    {
        const int groups = 1_000;
        var names = Enumerable.Range(0, groups).Select(n => $"{n}".PadLeft(40, 'g')).ToList();
        await app.Cluster.A.Client.RunAsync([.. names.Select(name => new CreateConsumerGroup(name))]);
        await app.Cluster.A.Client.RunAsync([.. names.Select(name => new CommitOffset(name, "t", 0, 1))]);

        await new AdminClient(app.Client).GrowTopicAsync("t", 102);

        Assert.Equal(0, (await new GroupMember(app.Client, names[^1], "t").FetchCommitsAsync([101]))[0].Offset);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_new_group_does_not_get_the_history_of_its_quiet_partitions_when_the_topic_grows() => RunAsync(async app =>
    {
        await app.Group.FeedAsync(app.Client);
        await app.Group.RunAsync(app.Client, leaves: true, whenAssigned: () => app.Group.FeedAsync(app.Client, firstPartition: 1));

        await app.Group.GrowAsync(app.Client);

        await app.Group.RunAsync(app.Client, leaves: true);
        Assert.Equal(1, app.Group.ReadCount);
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData("topics restore t --at AT --replace --yes")]
    [InlineData("topics restore other --at AT --replace --group g --yes")]
    [ExtraData("groups reset g --as-of AT --yes")]
    public Task A_group_returns_to_the_start_of_partitions_in_which_it_had_not_committed(string command) => RunAsync(async app =>
    {
        await app.Group.FeedAsync(app.Client);
        await app.Group.RunAsync(app.Client, leaves: true, whenAssigned: () => app.Group.FeedAsync(app.Client, firstPartition: 1));
        var at = await app.MarkAsync();
        await app.Group.GrowAsync(app.Client);
        await app.Group.BeginAsync(app.Client);

        await app.Cluster.ExpectAsync(command.Replace("AT", at, StringComparison.Ordinal));

        Assert.Equal("0 2 0", await app.OffsetsAsync(0, 1, 2));
        await app.AssertMissesNothingAsync();
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData("t")]
    [InlineData("other --group g")]
    public Task A_group_that_began_after_the_time_of_a_restore_returns_to_the_start(string what) => RunAsync(async app =>
    {
        await app.Group.FeedAsync(app.Client);
        var at = await app.MarkAsync();
        await app.Group.BeginAsync(app.Client);

        await app.Cluster.ExpectAsync($"topics restore {what} --at {at} --replace --yes", 0, "from their start");

        Assert.Equal("0 0", await app.OffsetsAsync(0, 1));
        await app.AssertMissesNothingAsync();
    });

    [Fact, Tier(Tier.Nightly)]
    public Task An_undo_leaves_offsets_in_the_partitions_that_an_input_has_got_since() => RunAsync(async app =>
    {
        await app.Group.BeginAsync(app.Client);
        await app.Cluster.ExpectAsync($"topics restore other --at {await app.MarkAsync()} --replace --group g --yes");
        await app.Group.GrowAsync(app.Client);
        await app.AssertMissesNothingAsync();

        await app.UndoAsync();

        Assert.Equal("1 1 0", await app.OffsetsAsync(0, 1, 2));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task An_undo_gives_offsets_to_a_group_that_began_after_the_restore() => RunAsync(async app =>
    {
        await app.Cluster.ExpectAsync($"topics restore t --at {await app.MarkAsync()} --replace --yes");
        await app.Group.BeginAsync(app.Client);

        await app.UndoAsync();

        await app.AssertMissesNothingAsync();
    });

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_group_of_a_topic_that_a_deleted_one_replaces_starts_at_the_start(bool deletesFirst) => RunAsync(async app =>
    {
        await app.Group.FeedAsync(app.Client);
        var id = (await app.Cluster.A.Client.TopicsAsync()).Single(topic => topic.Name == "t").TopicId;
        await app.Cluster.A.Client.RunAsync(new DeleteTopic("t"));
        await new AdminClient(app.Client).CreateTopicAsync("t", 1);
        await app.Group.BeginAsync(app.Client);
        if (deletesFirst)
        {
            await app.Cluster.A.Client.RunAsync(new DeleteTopic("t"));
        }

        await app.Cluster.ExpectAsync($"topics restore t --id {id} --replace --yes");

        Assert.Equal("0 0", await app.OffsetsAsync(0, 1));
        await app.AssertMissesNothingAsync();
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_group_whose_input_has_partly_expired_returns_to_what_is_left() => RunAsync(async app =>
    {
        await app.Group.BeginAsync(app.Client);
        var at = await app.MarkAsync();
        await app.AssertMissesNothingAsync();
        await app.AssertMissesNothingAsync();
        await new AdminClient(app.Client).DeleteRecordsAsync(Partition.Of(await app.Client.TopicAsync("t")).First(), 2);

        await app.Cluster.ExpectAsync($"topics restore other --at {at} --replace --group g --yes", 0, "no longer finds");

        Assert.Equal("2 1", await app.OffsetsAsync(0, 1));
    });

    [Fact]
    public Task An_operator_sees_the_start_as_such_and_can_skip_a_message_there() => RunAsync(async app =>
    {
        await app.Group.BeginAsync(app.Client);
        await app.Group.GrowAsync(app.Client);
        await app.Group.FeedAsync(app.Client);

        var shown = await app.Cluster.Operator.RunAsync("groups g");
        await app.Cluster.ExpectAsync("groups reset g --topic t-2 --shift-by 1 --yes");

        Assert.StartsWith("t 2 start 1 1 ", shown.Row("t 2 "), StringComparison.Ordinal);
        Assert.DoesNotContain("promotion", shown.Output, StringComparison.Ordinal);
        Assert.Equal("1", await app.OffsetsAsync(2));
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_promoted_secondary_has_the_start_of_an_added_partition(bool hasRpoZero) => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var group = new DefaultGroup("g", "t");
        var client = new KafkaClient(pair.Cluster, "app", new() { PointedAt = () => pair.Primary.Region });
        await new AdminClient(client).CreateTopicAsync("t", 1);
        await (hasRpoZero ? pair.Cluster.Operator.InsistAsync("rpo 0 --yes -c a") : Task.CompletedTask);
        await group.BeginAsync(client);
        await group.GrowAsync(client);
        await group.FeedAsync(client);
        await pair.UntilEqualAsync();

        pair.Cluster.A.KillForNow();
        await pair.PromoteAsync();

        Assert.Empty(await group.FindMissedAsync(client));
    });

    private static Task RunAsync(Func<App, Task> test) => TestCluster.RunAsync(KafkaScenario.Smallest, async cluster =>
    {
        await cluster.A.Client.RunAsync(new CreateTopic("t", 2), new CreateTopic("other", 1));
        await test(new App(cluster));
    });

    /// <summary>The group <c>g</c>, which reads the topic <c>t</c>.</summary>
    private sealed class App(TestCluster cluster)
    {
        public TestCluster Cluster => cluster;

        public KafkaClient Client { get; } = new(cluster, "app", new());

        public DefaultGroup Group { get; } = new("g", "t");

        public Task<string> MarkAsync() => new Counter(cluster).MarkAsync();

        /// <summary>A member that has fetched from the end of both partitions, and committed nothing.</summary>
        public async Task<GroupMember> BeginToReadAsync()
        {
            var member = new GroupMember(Client, "g", "t");
            await member.JoinAsync();
            await cluster.A.Client.RunAsync(OffsetState.Started(1).StoreIn("g", "t", 0), OffsetState.Started(1).StoreIn("g", "t", 1));
            return member;
        }

        public async Task UndoAsync() =>
            await cluster.ExpectAsync($"topics restore --undo {(await new Counter(cluster).RestoresAsync())[^1].Id} --yes");

        public async Task<string> OffsetsAsync(params int[] partitions) =>
            string.Join(' ', (await new GroupMember(Client, "g", "t").FetchCommitsAsync(partitions)).Select(fetched => fetched.Offset));

        /// <summary>Each partition gets a message while the group is stopped.</summary>
        public async Task AssertMissesNothingAsync()
        {
            await Group.FeedAsync(Client);
            Assert.Empty(await Group.FindMissedAsync(Client));
        }
    }
}
