using System.Collections.Concurrent;
using System.Text;
using Baton.Core.Api;
using Baton.Gateway.Tests.Harness;
using Confluent.Kafka;
using Confluent.Kafka.Admin;
using Microsoft.AspNetCore.Http;
using static Baton.Gateway.Tests.Kafka.Clients;

namespace Baton.Gateway.Tests.Kafka;

/// <summary>Confluent.Kafka while leaders fail, batches are refused, and gateways and topics are replaced.</summary>
public sealed class ConfluentFaultTests : ConfluentTests
{
    [Theory]
    [InlineData(true)]
    [InlineData(false)]
    public async Task K17_K18_a_leader_that_fails_again_and_again_costs_no_message_no_error_and_no_order(bool isIdempotent)
    {
        var appends = 0;
        Scene.Fault = (context, request) =>
            request.Path == "/channels/busy-0/messages" ? Fault(context, request) : Task.FromResult(false);
        using var producer = Clients.Producer(c => (c.EnableIdempotence, c.BatchNumMessages) = (isIdempotent, 50));
        var failed = new List<string>();
        for (var i = 0; i < 2_000; i++)
        {
            producer.Produce("busy", Message($"{i}"), report =>
            {
                if (report.Error.IsError)
                {
                    failed.Add(report.Error.ToString());
                }
            });
        }

        await Task.Run(() => producer.Flush());

        Assert.Empty(failed);
        Assert.True(appends > 20);
        Assert.Equal(
            Enumerable.Range(0, 2_000).Select(i => $"{i}"),
            Clients.ReadAll("busy").Select(r => Encoding.UTF8.GetString(r.Message.Value!)));

        Task<bool> Fault(HttpContext context, ReceivedRequest request) => (Interlocked.Increment(ref appends) % 7) switch
        {
            1 => Done(FakeNode.Refused(context, ApiErrorCode.Unavailable)),
            3 => Done(FakeNode.Refused(context, ApiErrorCode.NotLeader)),
            4 => Done(FakeNode.Refused(context, ApiErrorCode.Internal)),
            5 => WrittenAndCut(context, request),
            _ => Task.FromResult(false),
        };

        async Task<bool> WrittenAndCut(HttpContext context, ReceivedRequest request)
        {
            try
            {
                Scene.Logs["busy-0"].Append(request);
            }
            catch (ApiException)
            {
                // One before it is missing: nothing is written.
            }

            await FakeNode.Reset(context);
            return true;
        }
    }

    [Fact]
    public async Task A_batch_that_is_refused_costs_those_behind_it_neither_their_delivery_nor_their_order()
    {
        // One batch behind the first, however often it is sent.
        string? refused = null;
        Scene.Fault = (context, _) =>
        {
            var stamp = context.Request.Headers[BatonHeaders.Producer].ToString();
            var isBehind = context.Request.Path == "/channels/picky-0/messages" && !stamp.EndsWith(";0", StringComparison.Ordinal);
            return isBehind && (Interlocked.CompareExchange(ref refused, stamp, null) ?? stamp) == stamp
                ? Done(FakeNode.Refused(context, ApiErrorCode.InvalidArgument))
                : Task.FromResult(false);
        };
        using var producer = Clients.Producer(c => c.BatchNumMessages = 10);

        // Flush runs delivery handlers on its own thread, beside the producer's.
        var delivered = new ConcurrentQueue<string>();
        for (var i = 0; i < 500; i++)
        {
            producer.Produce("picky", Message($"{i:D3}"), report =>
            {
                if (!report.Error.IsError)
                {
                    delivered.Enqueue(Encoding.UTF8.GetString(report.Message.Value!));
                }
            });
        }

        await Task.Run(() => producer.Flush());

        Assert.InRange(delivered.Count, 490, 499);
        var read = Clients.ReadAll("picky").Select(r => Encoding.UTF8.GetString(r.Message.Value!));
        Assert.Equal(delivered.Order(StringComparer.Ordinal), read);
    }

    [Fact]
    public async Task K19_a_gateway_that_is_replaced_under_load_costs_no_delivery()
    {
        using var producer = Clients.Producer(c => (c.EnableIdempotence, c.BatchNumMessages) = (true, 10));
        var failed = new List<string>();
        var delivered = 0;
        void write(int from)
        {
            for (var i = from; i < from + 500; i++)
            {
                producer.Produce("moved", Message($"{i}"), report =>
                {
                    Interlocked.Increment(ref delivered);
                    if (report.Error.IsError)
                    {
                        failed.Add(report.Error.ToString());
                    }
                });
            }
        }

        write(0);
        await Node.Tests.Harness.Eventually.HoldsAsync(() => Volatile.Read(ref delivered) > 0, "the first messages are delivered");
        write(500);
        await Scene.ReplaceGatewayAsync();
        write(1_000);
        await Task.Run(() => producer.Flush());

        Assert.Empty(failed);
        Assert.Equal(
            Enumerable.Range(0, 1_500).Select(i => $"{i}"),
            Clients.ReadAll("moved").Select(r => Encoding.UTF8.GetString(r.Message.Value!)));

        // It is told that its only broker is away for a moment, which is so.
        Assert.All(Clients.Errors, e => Assert.True(
            e.Contains("brokers are down", StringComparison.Ordinal) || e.Contains("refused", StringComparison.OrdinalIgnoreCase), e));
        Clients.Errors.Clear();
    }

    [Fact]
    public async Task K20_clients_go_on_with_a_topic_that_is_deleted_and_created_again()
    {
        using var admin = Clients.Admin();
        using var producer = Clients.Producer();
        using var consumer = Clients.Consumer(c => c.EnablePartitionEof = false);
        consumer.Assign(new TopicPartitionOffset("again", 0, Offset.Beginning));
        foreach (var text in new[] { "1", "2", "3" })
        {
            await producer.ProduceAsync("again", Message(text));
            Assert.Equal(text, Next());
        }

        await admin.DeleteTopicsAsync(["again"]);
        await admin.CreateTopicsAsync([new TopicSpecification { Name = "again" }]);
        var delivered = await producer.ProduceAsync("again", Message("anew"));

        Assert.Equal(0, delivered.Offset.Value);
        Assert.Equal("anew", Next());
        consumer.Close();

        string Next() => Encoding.UTF8.GetString(consumer.Consume(TimeSpan.FromMinutes(1)).Message.Value!);
    }

    private static async Task<bool> Done(Task answer)
    {
        await answer;
        return true;
    }
}
