using Baton.Cluster.Tests.Access;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Access;
using Baton.Kafka;
using Baton.Kafka.Messages;
using static Baton.Cluster.Tests.Kafka.RecordCalls;

namespace Baton.Cluster.Tests.Kafka.Fetch;

/// <summary>Fetches that name only the partitions that have changed (KIP-227).</summary>
public sealed class FetchSessionTests
{
    private const int Partitions = 4;

    [Fact]
    public Task A_denied_right_and_a_deleted_topic_reach_partitions_that_a_request_does_not_name() => KafkaScenario.RunAsync(async s =>
    {
        var read = KafkaUsers.OnTopic("reader", AclOperation.Read, "t");
        await s.CreateTopicAsync("t");
        await s.AddUserAsync("reader", read);
        using var user = await s.LogInAsync("reader");
        var (ofUser, ofRoot) = (await OpenAsync(user), await OpenAsync(s.Client));
        Assert.Equal(KafkaError.FetchSessionIdNotFound, (await user.CallAsync<FetchResponse>(ofRoot, FetchByName)).Error);

        await s.ChangeUsersAsync(new CreateAcls([read with { Deny = true }]));
        Assert.Equal(KafkaError.TopicAuthorizationFailed, (await user.ReadAsync(ofUser)).Single().Error);

        Assert.Empty(await s.Client.ErrorsAsync(new DeleteTopicsRequest([new("t", Guid.Empty)], [], 30_000)));
        Assert.Equal(KafkaError.UnknownTopicOrPartition, (await s.Client.ReadAsync(ofRoot)).Single().Error);

        static async Task<FetchRequest> OpenAsync(KafkaConnection client)
        {
            var opened = await client.CallAsync<FetchResponse>(FetchOf(0, At(0)) with { SessionEpoch = 0 }, FetchByName);
            Assert.Equal(KafkaError.None, opened.Topics[0].Partitions[0].Error);
            return FetchOf(0) with { SessionId = opened.SessionId, SessionEpoch = 1 };
        }
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_session_gets_exactly_what_has_changed_in_a_stateless_fetch_of_the_logs() =>
        KafkaScenario.RunAsync(KafkaScenario.Smallest with { Nodes = 2, Settings = ["Placement:AutoRebalance=false"] }, async s =>
        {
            await s.CreateTopicAsync("t", Partitions);
            var ends = new int[Partitions];
            await WalkAsync(s, ends, new Random(1));
            await WalkAsync(s, ends, new Random(2));
        });

    /// <summary>Random writes, moves and changes to one session. The batch at offset n has the number n.</summary>
    private static async Task WalkAsync(KafkaScenario s, int[] ends, Random random)
    {
        var (asked, told) = (new SortedDictionary<int, FetchPartition>(), new Dictionary<int, int>());
        var (id, epoch) = (0, 0);
        for (var step = 0; step < 300; step++)
        {
            var (partition, action) = (random.Next(Partitions), random.Next(20));
            if (random.Next(3) == 0)
            {
                var written = random.Next(Partitions);
                await s.Client.WriteAsync(Plain(ends[written]++), written);
            }

            if (action == 0)
            {
                await s.LeadAsync($"t-{partition}", s.Cluster.A.Nodes[random.Next(2)]);
            }

            epoch = action == 1 || id == 0 ? 0 : epoch + 1;
            asked[partition] = At(partition, ends[partition] + (action < 12 ? random.Next(-2, 2) : 0));
            var forgets = action is >= 2 and < 6;
            if (forgets)
            {
                asked.Remove(partition);
                told.Remove(partition);
            }

            FetchPartition[] named = [.. asked.Values.Where(p => epoch == 0 || p.Index == partition)];
            ForgottenTopic[] forgotten = forgets ? [new("t", Guid.Empty, [partition])] : [];

            var response = await s.Client.CallAsync<FetchResponse>(
                FetchOf(random.Next(2), named) with { SessionId = id, SessionEpoch = epoch, Forgotten = forgotten }, FetchByName);

            var expected = new List<string>();
            foreach (var (index, at) in asked)
            {
                var (offset, end) = ((int)at.Offset, ends[index]);
                var isInRange = offset >= 0 && offset <= end;
                if (epoch == 0 || offset != end || told.GetValueOrDefault(index, -1) != end)
                {
                    expected.Add(Describe(step, index, isInRange, end, isInRange ? Enumerable.Range(offset, end - offset) : []));
                }

                told[index] = isInRange ? end : -1;
            }

            id = response.SessionId;
            Assert.Equal((KafkaError.None, asked.Count > 0), (response.Error, id != 0));
            Assert.Equal(expected, response.Topics.SelectMany(topic => topic.Partitions).OrderBy(p => p.Index)
                .Select(p => Describe(step, p.Index, p.Error == KafkaError.None, p.HighWatermark, BatchesOf(p).Select(NumberOf))));
        }
    }

    private static string Describe(int step, int partition, bool isInRange, long end, IEnumerable<int> numbers) =>
        $"step {step}: t-{partition} {(isInRange ? "ok" : "error")}, end {end}, [{string.Join(' ', numbers)}]";
}
