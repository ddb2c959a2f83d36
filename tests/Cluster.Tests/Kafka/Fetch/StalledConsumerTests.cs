using System.IO.Pipelines;
using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Edge.Limits;
using Baton.Gateway.Failover.Forwarding;
using Baton.Gateway.Kafka.Listener;
using Microsoft.AspNetCore.Connections;
using static Baton.Cluster.Tests.Kafka.RecordCalls;

namespace Baton.Cluster.Tests.Kafka.Fetch;

/// <summary>Consumers that leave a response unread. The gateway has memory for four such responses.</summary>
public sealed class StalledConsumerTests
{
    private const int BudgetBytes = 4_000_000;

    private static readonly byte[] Batch = Large(990_000);

    [Fact, Tier(Tier.Nightly)]
    public Task A_hundred_stalled_consumers_delay_another_s_large_batch_by_seconds() => RunAsync(async s =>
    {
        await StallAsync(s, 100);
        var began = s.Cluster.Now;

        while ((await s.Client.ReadAsync(FetchOf(500, At(0))))[0].Records.IsEmpty)
        {
            Assert.InRange(s.Gateway.Service<AnswerMemory>().TakenBytes, 0, BudgetBytes);
            Assert.InRange((s.Cluster.Now - began).TotalSeconds, 0, 4);
        }

        Assert.Equal("response_bytes_in_flight", Assert.Single(s.Gateway.Service<OverloadMonitor>().Problems()).Subject);
    });

    [Fact]
    public Task While_nobody_lacks_memory_a_stalled_consumer_stays_as_long_as_an_idle_one() => RunAsync(async s =>
    {
        await s.Client.WriteAsync(Plain(), 1);
        var stalled = await StallAsync(s, 4);

        Assert.Single(BatchesOf((await s.Client.ReadAsync(FetchOf(0, At(1))))[0]));
        await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(65));
        Assert.DoesNotContain(stalled, consumer => consumer.IsClosed);

        await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(10));
        Every.Item(stalled, consumer => Assert.True(consumer.IsClosed));
        Assert.Equal(0, s.Gateway.Service<AnswerMemory>().TakenBytes);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_consumer_that_is_behind_gets_full_responses_again() => RunAsync(async s =>
    {
        await ErrorsOfAsync(Enumerable.Range(0, 20).Select(_ => s.Client.WriteAsync(Large(3_000), 1)));
        await StallAsync(s, 4);
        Assert.Single(BatchesOf((await s.Client.ReadAsync(FetchOf(0, At(1))))[0]));

        await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(4));

        Assert.Equal(20, BatchesOf((await s.Client.ReadAsync(FetchOf(0, At(1))))[0]).Count);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_consumer_that_reads_slowly_gets_its_response_while_another_waits_for_memory() => RunAsync(async s =>
    {
        var memory = s.Gateway.Service<AnswerMemory>();
        memory.Take(BudgetBytes);
        var waiting = memory.TakeAsync(1, CancellationToken.None);
        var pipe = new Pipe();
        await using var connection = new DefaultConnectionContext { Transport = new Duplex(pipe.Reader, pipe.Writer) };

        var writing = s.Gateway.Service<ResponseWriter>().WriteAsync(connection, [new byte[BudgetBytes]], hasNext: false, default);
        var received = 0L;
        while (pipe.Reader.TryRead(out var read))
        {
            received += read.Buffer.Length;
            pipe.Reader.AdvanceTo(read.Buffer.End);
            await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(2));
        }

        await writing;
        Assert.Equal(sizeof(int) + BudgetBytes, received);
        Assert.False(waiting.IsCompleted);
    });

    [Theory, Tier(Tier.Nightly)]
    [InlineData(100, 3)]
    [InlineData(6_000, 2)]
    [InlineData(16_381, 0)]
    public Task Responses_that_are_ready_share_a_flush_of_at_most_one_TLS_record(int bytes, int expectedUnflushed) => RunAsync(async s =>
    {
        var writer = s.Gateway.Service<ResponseWriter>();
        var pipe = new Pipe(new PipeOptions(pauseWriterThreshold: 0));
        await using var connection = new DefaultConnectionContext { Transport = new Duplex(pipe.Reader, pipe.Writer) };
        var unflushed = 0;
        for (var i = 0; i < 3; i++)
        {
            await writer.WriteAsync(connection, [new byte[bytes]], hasNext: true, default);
            unflushed += pipe.Writer.UnflushedBytes > 0 ? 1 : 0;
        }

        await writer.WriteAsync(connection, [new byte[bytes]], hasNext: false, default);

        Assert.Equal(expectedUnflushed, unflushed);
        Assert.Equal(0, pipe.Writer.UnflushedBytes);
    });

    private static async Task<KafkaConnection[]> StallAsync(KafkaScenario s, int count)
    {
        var consumers = await Task.WhenAll(Enumerable.Range(0, count).Select(_ => s.ConnectAsync()));
        foreach (var consumer in consumers)
        {
            consumer.StopReading();
            consumer.Send(FetchOf(500, At(0)), FetchByName);
        }

        await s.Cluster.AdvanceAsync(Moment);
        Assert.Equal(4 * Batch.Length, s.Gateway.Service<AnswerMemory>().TakenBytes);
        return consumers;
    }

    private static Task RunAsync(Func<KafkaScenario, Task> test) =>
        KafkaScenario.RunAsync([$"Gateway:MaxAnswerBytesInFlight={BudgetBytes}", "Kafka:MaxIdleMs=70000"], async s =>
        {
            await s.CreateTopicAsync("t", 2);
            await s.Client.WriteAsync(Batch);
            await test(s);
        });

    private sealed record Duplex(PipeReader Input, PipeWriter Output) : IDuplexPipe;
}
