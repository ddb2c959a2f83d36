using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Kafka;
using Baton.Kafka.Messages;

namespace Baton.Cluster.Tests.Kafka;

/// <summary>No request waits in silence beyond <c>Kafka:MaxIdleMs</c>, which here is a tenth of the templates' value.</summary>
public sealed class IdleLimitTests
{
    private const string Group = "g";
    private const double MaxWaitSeconds = 18;

    private static readonly string[] Limit = ["Kafka:MaxIdleMs=20000"];
    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(2);
    private static readonly byte[] Subscription = [0, 0, 0, 0, 0, 1, 0, 1, (byte)'t', 255, 255, 255, 255];
    private static readonly JoinGroupRequest Join = new(Group, 6_000, 120_000, "", null, "consumer", [new("range", Subscription)], null);

    [Theory, Tier(Tier.Nightly)]
    [ExtraData("apache-kafka-java", KafkaError.NotCoordinator)]
    [ExtraData("librdkafka", KafkaError.NotCoordinator)]
    [ExtraData("", KafkaError.NotCoordinator)]
    [InlineData("kgo", KafkaError.MemberIdRequired)]
    [InlineData("kafka-python", KafkaError.MemberIdRequired)]
    public Task A_waiting_member_is_told_to_join_again_and_keeps_its_place_beyond_its_session(string software, KafkaError told) =>
        KafkaScenario.RunAsync(Limit, async s =>
        {
            var busy = await FormAsync(s);
            using var client = await s.ConnectAsync(new() { Software = software });
            var joining = JoinAsync(client, Join with { MemberId = await NewIdAsync(client) });
            busy = await RejoinAsync(s, busy, after: 1);
            var changed = Join with { MemberId = (await joining).MemberId, Protocols = [.. Join.Protocols, new("other", Subscription)] };

            var interrupted = await AtLimitAsync<JoinGroupResponse>(s, client, changed);
            var next = await RejoinAsync(s, busy, after: 10);
            var back = await JoinAsync(client, changed);

            Assert.Equal((told, changed.MemberId), (interrupted.Error, interrupted.MemberId));
            Assert.Equal((busy.Generation + 1, 2), (next.Generation, next.Members.Count));
            Assert.Equal((KafkaError.None, next.Generation), (back.Error, back.Generation));
        });

    [Theory]
    [ExtraData("keeps its id")]
    [ExtraData("forgets its id")]
    [InlineData("never had an id")]
    [InlineData("is static")]
    public Task A_new_member_that_joins_again_is_in_the_group_once(string kind) => KafkaScenario.RunAsync(Limit, async s =>
    {
        var busy = await FormAsync(s);
        using var client = await s.ConnectAsync();
        short version = kind == "never had an id" ? (short)2 : (short)5;
        var join = kind switch
        {
            "never had an id" => Join,
            "is static" => Join with { InstanceId = "pod" },
            _ => Join with { MemberId = await NewIdAsync(client) },
        };

        Assert.Equal(KafkaError.NotCoordinator, (await AtLimitAsync<JoinGroupResponse>(s, client, join, version)).Error);
        join = kind == "forgets its id" ? join with { MemberId = await NewIdAsync(client) } : join;
        var joining = client.CallAsync<JoinGroupResponse>(join, Timeout, version);
        var next = await RejoinAsync(s, busy, after: 5);

        Assert.Equal([busy.MemberId, (await joining).MemberId], next.Members.Select(m => m.MemberId).OrderBy(id => id != busy.MemberId));
    });

    [Fact]
    public Task A_follower_that_waits_for_its_assignment_joins_again_without_a_rebalance() => KafkaScenario.RunAsync(Limit, async s =>
    {
        var leader = await FormAsync(s);
        using var client = await s.ConnectAsync();
        var join = Join with { MemberId = await NewIdAsync(client) };
        var joining = JoinAsync(client, join);
        leader = await RejoinAsync(s, leader, after: 1);
        var sync = SyncOf(await joining);

        var interrupted = await AtLimitAsync<SyncGroupResponse>(s, client, sync);
        var back = await JoinAsync(client, join);
        var syncing = client.CallAsync<SyncGroupResponse>(sync, Timeout);
        Assert.Empty(await s.Client.ErrorsAsync(SyncOf(leader) with { Assignments = [new(join.MemberId, Subscription)] }));

        Assert.Equal((KafkaError.RebalanceInProgress, leader.Generation), (interrupted.Error, back.Generation));
        Assert.Equal(Subscription, (await syncing).Assignment.ToArray());
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_request_behind_a_waiting_one_has_its_own_time() => KafkaScenario.RunAsync(Limit, async s =>
    {
        await FormAsync(s);
        using var client = await s.ConnectAsync();
        var join = Join with { MemberId = await NewIdAsync(client) };
        var began = s.Cluster.Now;

        await Task.WhenAll(JoinAsync(client, join), JoinAsync(client, join));

        Assert.InRange((s.Cluster.Now - began).TotalSeconds, 2 * MaxWaitSeconds, (2 * MaxWaitSeconds) + 1);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_fetch_returns_empty() => KafkaScenario.RunAsync(Limit, async s =>
    {
        await s.CreateTopicAsync("t");
        await s.Client.ErrorsAsync(ThrottlingTests.Fetch, version: 12);

        var fetched = await AtLimitAsync<FetchResponse>(s, s.Client, ThrottlingTests.Fetch with { MaxWaitMs = int.MaxValue }, version: 12);

        Assert.Equal(KafkaError.None, fetched.Topics[0].Partitions[0].Error);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_produce_times_out_with_its_wait_for_admission_included() =>
        KafkaScenario.RunAsync([.. Limit, "Kafka:MaxBatchesInFlight=1"], async s =>
        {
            await s.CreateTopicAsync("t");
            var produce = ThrottlingTests.Produce(1) with { TimeoutMs = 300_000 };
            var release = new TaskCompletionSource();
            s.Node.HoldResponses(release.Task);
            using KafkaConnection second = await s.ConnectAsync(), third = await s.ConnectAsync();

            var first = AtLimitAsync<ProduceResponse>(s, s.Client, produce);
            await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(5));
            var responses = await Task.WhenAll(
                first, AtLimitAsync<ProduceResponse>(s, second, produce), AtLimitAsync<ProduceResponse>(s, third, produce));

            release.SetResult();
            Every.Item(responses, response => Assert.Equal(KafkaError.RequestTimedOut, response.Topics[0].Partitions[0].Error));
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_topic_change_times_out_and_still_takes_effect() => KafkaScenario.RunAsync(Limit, async s =>
    {
        await s.CreateTopicAsync("t");
        s.Node.Kill(downtime: TimeSpan.FromSeconds(40));
        var grow = new CreatePartitionsRequest([new("t", 2, null)], 300_000, false);

        var grown = await AtLimitAsync<CreatePartitionsResponse>(s, s.Client, grow);
        await s.Node.UntilStartedAsync();

        Assert.Equal(KafkaError.RequestTimedOut, grown.Results[0].Error);
        await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(20));
        using var client = await s.ConnectAsync();
        Assert.Equal(2, (await client.LeadersAsync("t")).Count);
    });

    [Fact]
    public Task Any_other_request_that_outlasts_the_limit_loses_its_connection() =>
        KafkaScenario.RunAsync([.. Limit, "Gateway:HoldMs=40000"], async s =>
        {
            await s.CreateTopicAsync("t");
            s.Node.Kill(downtime: TimeSpan.FromMinutes(2));
            var began = s.Cluster.Now;

            s.Client.Send(new ListOffsetsRequest(-1, 0, [new("t", [new(0, -1, -1)])]));

            Assert.Null(await s.Client.ReadAsync());
            Assert.InRange((s.Cluster.Now - began).TotalSeconds, 19.9, 20.5);
        });

    private static async Task<T> AtLimitAsync<T>(KafkaScenario s, KafkaConnection client, object request, short? version = null)
    {
        var began = s.Cluster.Now;
        var response = await client.CallAsync<T>(request, Timeout, version);
        Assert.InRange((s.Cluster.Now - began).TotalSeconds, MaxWaitSeconds - 0.1, MaxWaitSeconds + 1.1);
        return response;
    }

    private static Task<JoinGroupResponse> JoinAsync(KafkaConnection client, JoinGroupRequest join) =>
        client.CallAsync<JoinGroupResponse>(join, Timeout);

    private static async Task<string> NewIdAsync(KafkaConnection client) => (await JoinAsync(client, Join)).MemberId;

    private static SyncGroupRequest SyncOf(JoinGroupResponse member) =>
        new(Group, member.Generation, member.MemberId, null, null, null, []);

    /// <summary>A group of one member, whose session outlasts the test.</summary>
    private static async Task<JoinGroupResponse> FormAsync(KafkaScenario s)
    {
        var member = await JoinAsync(s.Client, Join with { MemberId = await NewIdAsync(s.Client), SessionTimeoutMs = 300_000 });
        Assert.Empty(await s.Client.ErrorsAsync(SyncOf(member)));
        return member;
    }

    private static async Task<JoinGroupResponse> RejoinAsync(KafkaScenario s, JoinGroupResponse member, int after)
    {
        await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(after));
        using var client = await s.ConnectAsync();
        return await JoinAsync(client, Join with { MemberId = member.MemberId, SessionTimeoutMs = 300_000 });
    }
}
