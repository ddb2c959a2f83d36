using System.Diagnostics;
using Baton.DevHost.Mirror;
using Baton.DevHost.Tests.Kafka;
using Confluent.Kafka;

namespace Baton.DevHost.Tests.Mirror;

/// <summary>Groups with <c>group.protocol=consumer</c> while their clusters change roles. No partition may have two owners.</summary>
[Collection(nameof(RunsAlone))]
public sealed class MirroredConsumerProtocolTests(MirroredPair pair, ITestOutputHelper output) : IClassFixture<MirroredPair>
{
    private const int Partitions = 6;

    [Fact, Tier(Tier.Nightly)]
    public async Task Members_keep_their_partitions_through_a_switchover_and_a_rebalance_goes_on_through_another()
    {
        await using var group = await StartAsync("switchover");
        var revocations = group.Revocations;

        await pair.SwitchOverAsync();
        await ConsumesAsync(group, "after one switchover");
        group.Join();
        await group.UntilAsync("the rebalance has begun", () => group.Revocations > revocations);
        await pair.SwitchOverAsync();
        await group.BalancedAsync(Partitions);
        await ConsumesAsync(group, "after two switchovers");

        Assert.Equal(revocations + (Partitions / 3), group.Revocations);
        Assert.Equal(group.Consumed.Distinct(), group.Consumed);
    }

    [Fact, Tier(Tier.Nightly)]
    public async Task A_promotion_that_loses_a_rebalance_gives_no_partition_a_second_owner()
    {
        await using var group = await StartAsync("promotion");
        await Mirroring.EqualAsync(pair.Primary, CancellationToken.None);

        // The secondary never hears of the third member, nor that the others have given it partitions.
        await pair.Secondary.KillEverythingAsync();
        group.Join();
        await group.BalancedAsync(Partitions);
        await pair.Primary.KillEverythingAsync();
        await Mirroring.RestartAsync(pair.Secondary, CancellationToken.None);
        await pair.PromoteAsync();

        // Members own their old partitions until they are fenced, so only a new member shows that the coordinator assigns again.
        var clock = Stopwatch.StartNew();
        group.Join();
        await group.BalancedAsync(Partitions);
        output.WriteLine($"balanced {clock.Elapsed.TotalSeconds:0.0} s after the promotion");
        await ConsumesAsync(group, "after the promotion");
        await pair.ReattachAsync();
    }

    private ClientConfig Connection() => new()
    {
        BootstrapServers = $"{pair.Secondary.Kafka},{pair.Primary.Kafka}",
        SecurityProtocol = SecurityProtocol.SaslPlaintext,
        SaslMechanism = SaslMechanism.ScramSha256,
        SaslUsername = "members",
        SaslPassword = pair.Primary.Secrets.ClientSecret,
    };

    private async Task<ConsumerProtocolGroup> StartAsync(string name)
    {
        using var admin = new AdminClientBuilder(Connection()).SetLogHandler((_, _) => { }).Build();
        await admin.CreateTopicsAsync([new() { Name = name, NumPartitions = Partitions }]);
        var group = new ConsumerProtocolGroup(name, Connection(), name);
        group.Join();
        group.Join();
        await group.BalancedAsync(Partitions);
        await ConsumesAsync(group, "at first");
        return group;
    }

    private async Task ConsumesAsync(ConsumerProtocolGroup group, string when)
    {
        using var producer = new ProducerBuilder<Null, string>(new ProducerConfig(Connection()) { EnableIdempotence = true })
            .SetLogHandler((_, _) => { }).Build();
        string[] values = [.. Enumerable.Range(0, Partitions).Select(p => $"{p} {when}")];
        await Task.WhenAll(values.Select((value, p) => producer.ProduceAsync(new TopicPartition(group.Id, p), new() { Value = value })));
        await group.UntilAsync($"every partition is consumed {when}", () => !values.Except(group.Consumed).Any());
    }
}
