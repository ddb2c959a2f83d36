using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Kafka.Transactions;
using Baton.Kafka.Messages;
using Baton.Storage.Wal;

namespace Baton.Cluster.Tests.Kafka;

/// <summary>Clients that wait for each response. Under a fixed pace, a step's time counts its writes in sequence.</summary>
public sealed class WaitingClientTests
{
    private const int PaceMs = 200;
    private const int Steps = 20;

    private static readonly string[] Paced = [$"Wal:PaceMs={PaceMs}"];

    [Fact]
    public Task A_commit_and_another_clients_batch_share_one_write() => KafkaScenario.RunAsync(Paced, async s =>
    {
        await s.CreateTopicAsync("t");
        using var producer = await s.ConnectAsync();

        Assert.Equal(1, await WritesOfEachAsync(s, n => Task.WhenAll(CommitAsync(s, n), producer.WriteAsync(RecordCalls.Plain(n)))));
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData(false)]
    [InlineData(true)]
    public Task A_transaction_takes_four_writes_with_or_without_offsets(bool hasOffsets) => KafkaScenario.RunAsync(Paced, async s =>
    {
        await s.CreateTopicAsync("t");
        using var leader = await s.ConnectAsync();
        var steps = await TransactionSteps.InitAsync(s.Client);

        // As librdkafka sends them: the two additions on one connection, and the offsets and the batch on another.
        var writes = await WritesOfEachAsync(s, async n =>
        {
            await Task.WhenAll(hasOffsets ? SendOffsetsAsync(n) : Task.CompletedTask, ProduceAsync(n));
            await TransactionSteps.SucceedAsync(s.Client, steps.Commit);
        });

        Assert.Equal(4, writes);

        async Task SendOffsetsAsync(int n)
        {
            await TransactionSteps.SucceedAsync(s.Client, steps.AddOffsets);
            await TransactionSteps.SucceedAsync(leader, steps.CommitOffset(n));
        }

        async Task ProduceAsync(int n)
        {
            await TransactionSteps.SucceedAsync(s.Client, steps.Add(0));
            await TransactionSteps.SucceedAsync(leader, steps.Produce(n, 0));
        }
    });

    [Fact, Tier(Tier.Nightly)]
    public Task After_a_quiet_time_a_burst_waits_for_no_pace_until_the_savings_are_spent() =>
        KafkaScenario.RunAsync(["Wal:WritesPerSecond=3"], async s =>
        {
            await s.CreateTopicAsync("t");
            await s.Cluster.AdvanceAsync(2 * WriteBudget.SavedFor);
            var (began, commits, saved) = (s.Cluster.Now, 0, 3 * WriteBudget.SavedFor.TotalSeconds);

            while (s.Cluster.Now - began < TimeSpan.FromSeconds(60))
            {
                await CommitAsync(s, commits++);
            }

            Assert.InRange(commits, saved + (3 * 60) - 5, saved + (3 * 60) + 2);
        });

    private static Task CommitAsync(KafkaScenario s, long offset) =>
        TransactionSteps.SucceedAsync(s.Client, new OffsetCommitRequest("g", -1, "", null, -1, [new("t", [new(0, offset)])]));

    private static async Task<double> WritesOfEachAsync(KafkaScenario s, Func<int, Task> stepAsync)
    {
        await stepAsync(0);
        await stepAsync(1);
        var began = s.Cluster.Now;
        for (var n = 0; n < Steps; n++)
        {
            await stepAsync(n + 2);
        }

        return Math.Round((s.Cluster.Now - began).TotalMilliseconds / PaceMs / Steps, 1);
    }
}
