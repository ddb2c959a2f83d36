using System.Globalization;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Pairs.Mirroring;

namespace Baton.Cluster.Tests.Promotion;

/// <summary>A registry keeps its schemas in one compacted partition, and gives a new one the highest id that it has read plus 1.</summary>
public sealed class SchemaRegistryTests
{
    private const string Topic = "_schemas", Choose = $"rpo 0 --topic {Topic}";

    [Theory, Tier(Tier.Nightly)]
    [InlineData(false, "fee, amount")]
    [InlineData(true, "amount, fee")]
    public Task A_promotion_gives_a_cached_id_to_another_schema_unless_the_topic_has_RPO_0(bool isChosen, string readAs) =>
        Pair.RunAsync(Pair.Plan, async pair =>
        {
            var cluster = pair.Cluster;
            var atA = await Registry.StartAsync(cluster.A);
            await atA.RegisterAsync("amount");
            await pair.UntilEqualAsync();
            await (isChosen ? cluster.ExpectAsync($"{Choose} --yes -c a") : Task.CompletedTask);
            await SyncTopicsTests.StallAsync(cluster.A, SyncTopicsTests.Records);
            var registration = atA.RegisterAsync("amount, fee");
            await cluster.AdvanceAsync(TimeSpan.FromSeconds(3));

            cluster.A.KillForNow();
            await pair.PromoteAsync();
            var atB = await Registry.StartAsync(cluster.B);
            await atB.RegisterAsync("fee, amount");

            // A serializer keeps the id that it got. Without a response it asks the other region's registry.
            var id = await (registration.IsCompleted ? registration : atB.RegisterAsync("amount, fee"));
            Assert.Equal(readAs, (await atB.ReadAsync())[id]);
        });

    [Fact]
    public Task Attach_doctor_and_the_drill_give_the_command_until_the_topic_is_safe() => TestCluster.RunAsync(Pair.Plan, async cluster =>
    {
        await Registry.StartAsync(cluster.A);

        await AssertAllSayAsync("--include orders.*", "`baton attach b --include 'orders.*' --include '_schemas'`");
        await AssertAllSayAsync($"--include orders.* --include {Topic}", $"run `baton {Choose}`");
        await cluster.ExpectAsync($"{Choose} --yes -c a");
        await AssertAllSayAsync("", $"safe in every promotion: {Topic}.");
        Assert.DoesNotContain(Choose, (await cluster.Operator.RunAsync("doctor -c a")).Output, StringComparison.Ordinal);

        async Task AssertAllSayAsync(string options, string text)
        {
            string[] commands = [$"attach b --yes -c a {options}".TrimEnd(), "doctor -c a", "doctor -c b", "drill --region -c b"];
            foreach (var command in commands)
            {
                Assert.Contains(text, (await cluster.Operator.RunAsync(command)).Output, StringComparison.Ordinal);
            }
        }
    });

    private sealed class Registry(KafkaClient client)
    {
        public static async Task<Registry> StartAsync(Region region)
        {
            var client = new KafkaClient(region.Client.Cluster, $"producer-registry-{region}", new() { PinnedTo = region });
            await new AdminClient(client).CreateTopicAsync(Topic, 1, "cleanup.policy=compact");
            return new Registry(client);
        }

        public async Task<int> RegisterAsync(string schema)
        {
            var id = (await ReadAsync()).Keys.DefaultIfEmpty().Max() + 1;
            await new Producer(client, id: null).SendAsync(Topic, 0, new Message(-1, $"{id}", schema));
            Assert.Equal(schema, (await ReadAsync())[id]);
            return id;
        }

        public async Task<Dictionary<int, string>> ReadAsync()
        {
            var log = await Consumer.ReadAllAsync(client, Partition.Of(await client.RetryAsync(() => client.TopicAsync(Topic))).Single());
            return log.Messages.GroupBy(m => int.Parse(m.Key, CultureInfo.InvariantCulture)).ToDictionary(g => g.Key, g => g.Last().Value);
        }
    }
}
