using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Cluster;
using Baton.Core.Metadata;
using Baton.Kafka.Messages;
using GroupMember = Baton.Cluster.Tests.Harness.Clients.GroupMember;

namespace Baton.Cluster.Tests.Kafka.Transactions;

/// <summary>The offset that was sent last wins, whichever transaction commits last.</summary>
public sealed class PendingOffsetTests
{
    /// <param name="steps">A transaction's letter with an offset, or + to commit or - to abort. A bare number is a plain commit.</param>
    /// <param name="expected">The group's offset afterwards.</param>
    [Theory]
    [InlineData("t10 20 t+", 20)]
    [InlineData("20 t10 t+", 10)]
    [InlineData("5 t10 5 t+", 5)]
    [InlineData("t10 20 t-", 20)]
    [InlineData("t10 20 t10 t+", 10)]
    [InlineData("t10 20 15 t+", 15)]
    [InlineData("t10 u20 u+ t+", 20)]
    [InlineData("t10 u20 t+ u+", 20)]
    [InlineData("t10 u20 u- t+", 10)]
    [InlineData("t10 u20 t+ u-", 10)]
    [InlineData("t10 u20 t10 t+ u+", 10)]
    [InlineData("t10 u20 v30 v+ t+ u+", 30)]
    [InlineData("t10 u20 failover u+ failover t+", 20)]
    [InlineData("t10 20 failover t+", 20)]
    [InlineData("5 t10 delete t+", -1)]
    [InlineData("t10 delete t+", -1)]
    [InlineData("5 t10 delete t11 t+", 11)]
    [InlineData("5 t10 delete-group t+", -1)]
    [InlineData("5 t10 delete-group 7 t+", 7)]
    [InlineData("5 t10 reset t+", 0)]
    [InlineData("5 t10 http t+", 3)]
    public Task A_group_ends_at_the_offset_that_was_sent_last(string steps, long expected) =>
        TestCluster.RunAsync(new() { Nodes = 2, Gateways = 1 }, async cluster =>
        {
            await cluster.A.Client.RunAsync(new CreateTopic("in", 1));
            var race = new Race(cluster);

            foreach (var step in steps.Split(' '))
            {
                await race.TakeAsync(step);
            }

            Assert.Equal(expected, (await race.Group.FetchCommitsAsync([0]))[0].Offset);
        });

    private sealed class Race(TestCluster cluster)
    {
        private readonly KafkaClient _client = new(cluster, "app", new());
        private readonly Dictionary<char, TransactionalProducer> _producers = [];

        public GroupMember Group => new(_client, "g", "in");

        public Task TakeAsync(string step) => step switch
        {
            "failover" => FailOverAsync(),
            "delete" => _client.InsistAsync(async () =>
                KafkaException.FirstOf((await CallAsync<OffsetDeleteResponse>(new OffsetDeleteRequest("g", [new("in", [0])]))).Topics)),
            "delete-group" => cluster.ExpectAsync("groups delete g --yes"),
            "reset" => cluster.ExpectAsync("groups reset g --to-earliest --yes"),
            "http" => cluster.A.Client.RunAsync(new CommitOffset("g", "in", 0, 4)),
            [var name, '+' or '-'] => _producers[name].EndAsync(commits: step[1] == '+'),
            [>= 't' and var name, .. var offset] => SendAsync(name, Parse(offset)),
            _ => _client.InsistAsync(() => Group.CommitAsync(0, Parse(step))),
        };

        private static long Parse(string offset) => long.Parse(offset, System.Globalization.CultureInfo.InvariantCulture);

        private Task<T> CallAsync<T>(object request) => _client.CallCoordinatorAsync<T>(KafkaClient.GroupKey, "g", request);

        private async Task SendAsync(char name, long offset)
        {
            if (!_producers.TryGetValue(name, out var producer))
            {
                producer = await TransactionalProducer.InitAsync(_client, $"{name}", timeoutMs: 120_000);
                _producers[name] = producer;
            }

            await producer.SendOffsetsAsync(new GroupMetadata("g"), "in", new TxnOffsetCommitPartition(0, offset));
        }

        private async Task FailOverAsync()
        {
            cluster.A.Nodes.Single(node => node.Leads(MetadataChannel.Name)).Kill(TimeSpan.FromSeconds(3));
            await cluster.ExpectEventuallyAsync("status");
        }
    }
}
