using System.Collections.Concurrent;
using System.Globalization;
using System.Text;
using Baton.Core.Api;
using Baton.Core.Cluster;
using Baton.DevHost.Clusters;
using Baton.Testing;
using Confluent.Kafka;

namespace Baton.DevHost.Tests.EndToEnd;

/// <summary>Kafka's clients through the gateway while leaders die.</summary>
public sealed partial class FailoverTests
{
    private const int Partitions = 3;

    [LongFact]
    public async Task K14_K16_K17_K18_Kafkas_clients_see_no_error_and_do_not_share_anew_when_leaders_of_partitions_and_groups_are_killed()
    {
        await fixture.WholeAsync();
        var errors = new ConcurrentQueue<string>();
        var topic = await CreateAsync("Orders", Partitions);
        using var stop = new CancellationTokenSource();
        var read = new ConcurrentQueue<(int Partition, long Offset, string Text)>();
        var shares = 0;
        var readers = Enumerable.Range(0, 2)
            .Select(_ => Task.Run(() => ReadOn(topic, read, errors, () => Interlocked.Increment(ref shares), stop.Token)))
            .ToArray();
        KafkaWriter[] producers =
        [
            new(fixture.KafkaServers, topic, isIdempotent: true, errors), new(fixture.KafkaServers, topic, isIdempotent: false, errors),
        ];
        await WrittenAndReadAsync();
        var settled = Volatile.Read(ref shares);

        var (ofCatalogue, _) = await fixture.LeaderAsync(MetadataChannel.Name);
        await Cluster.KillNodeAsync(ofCatalogue);
        await WrittenAndReadAsync();
        await fixture.WholeAsync();
        var (ofPartition, _) = await fixture.LeaderAsync((await TopicAsync(topic)).Partitions[0].Channel);
        await Cluster.KillNodeAsync(ofPartition);
        await WrittenAndReadAsync();

        var written = producers.SelectMany(p => p.Finish()).ToArray();
        await ClusterClient.UntilAsync(
            "all is read", () => Task.FromResult(read.Count >= written.Length), FailoverCluster.Patience, CancellationToken.None);
        await stop.CancelAsync();
        await Task.WhenAll(readers);

        Assert.Empty(errors);
        Assert.Equal(settled, shares);
        Assert.Equal(written.Order(), read.Select(r => r.Text).Order());
        foreach (var writer in read.GroupBy(r => (r.Partition, Writer: r.Text.Split(':')[0])))
        {
            var numbers = writer.OrderBy(r => r.Offset)
                .Select(r => int.Parse(r.Text.Split(':')[1], CultureInfo.InvariantCulture))
                .ToArray();
            Assert.Equal(numbers.Order(), numbers);
        }

        async Task WrittenAndReadAsync()
        {
            var (before, seen) = (producers.Select(p => p.Delivered).ToArray(), read.Count);
            await ClusterClient.UntilAsync(
                "all producers write on, and consumers read on",
                () =>
                {
                    Assert.Empty(errors);
                    return Task.FromResult(producers.Zip(before).All(p => p.First.Delivered > p.Second + 200) && read.Count > seen + 400);
                },
                FailoverCluster.Patience,
                CancellationToken.None);
        }
    }

    [LongFact]
    public async Task K14_K18_K23_kafkajs_reads_on_where_its_group_has_stopped()
    {
        await fixture.WholeAsync();

        var said = await Kafkajs.RunAsync("kafkajs-group.cjs", fixture.KafkaServers, "fromJavaScript");

        Assert.Equal("""{"read":[["one","two"],["three"]],"end":"3","offset":"3","errors":[]}""", said);
    }

    [LongFact]
    public async Task K27_clients_of_both_kinds_read_each_others_messages_at_the_same_positions()
    {
        await fixture.WholeAsync();
        using var producer = new ProducerBuilder<string, string>(new ProducerConfig { BootstrapServers = fixture.KafkaServers }).Build();
        var first = await producer.ProduceAsync("both_ways", new Message<string, string> { Key = "k", Value = "from Kafka" });
        var channel = (await TopicAsync("both_ways")).Partitions[0].Channel;
        var second = await fixture.Client.NodeAsync<AppendResponse>(
            Cluster.Gateway,
            HttpMethod.Post,
            $"channels/{channel}/messages",
            ClusterClient.Json(new AppendRequest([new MessageBody("from HTTP"u8.ToArray(), Key: "h")])),
            false,
            CancellationToken.None);
        using var consumer = new ConsumerBuilder<string, string>(
            new ConsumerConfig { BootstrapServers = fixture.KafkaServers, GroupId = "both ways", EnableAutoCommit = false }).Build();
        consumer.Assign(new TopicPartitionOffset("both_ways", 0, Offset.Beginning));

        var read = Enumerable.Range(0, 2)
            .Select(_ => consumer.Consume(FailoverCluster.Patience))
            .Select(r => (r.Offset.Value + 1, r.Message.Key, r.Message.Value))
            .ToArray();
        consumer.Close();
        var log = await fixture.Client.ReadAllAsync(channel, Isolation.Committed, CancellationToken.None);

        Assert.Equal([(first.Offset.Value + 1, "k", "from Kafka"), (second.Value.FirstLsn, "h", "from HTTP")], read);
        Assert.Equal(read, log.Select(m => (m.Lsn, m.Key!, Encoding.UTF8.GetString(m.Payload))));
    }

    private async Task<TopicView> TopicAsync(string name) =>
        (await fixture.Client.NodeAsync<MetadataAnswer>(
            Cluster.Gateway, HttpMethod.Get, $"metadata/topics/{name}", null, false, CancellationToken.None)).Value.Topic!;

    private void ReadOn(
        string topic,
        ConcurrentQueue<(int Partition, long Offset, string Text)> read,
        ConcurrentQueue<string> errors,
        Action shared,
        CancellationToken stop)
    {
        var config = new ConsumerConfig
        {
            BootstrapServers = fixture.KafkaServers,
            GroupId = $"{topic} readers",
            AutoOffsetReset = AutoOffsetReset.Earliest,
            EnableAutoCommit = false,
        };
        using var consumer = new ConsumerBuilder<Ignore, byte[]>(config)
            .SetErrorHandler((_, e) => errors.Enqueue($"consumer: {e}"))
            .SetPartitionsAssignedHandler((_, _) => shared())
            .Build();
        consumer.Subscribe(topic);
        while (!stop.IsCancellationRequested)
        {
            try
            {
                if (consumer.Consume(TimeSpan.FromMilliseconds(100)) is { } message)
                {
                    read.Enqueue((message.Partition, message.Offset, Encoding.UTF8.GetString(message.Message.Value)));
                    if (message.Offset % 100 == 0)
                    {
                        consumer.Commit(message);
                    }
                }
            }
            catch (KafkaException e)
            {
                errors.Enqueue($"consumer: {e.Error}");
            }
        }

        consumer.Close();
    }

    /// <summary>Writes numbered messages to all partitions without a pause, and notes what its application would be told.</summary>
    private sealed class KafkaWriter
    {
        private readonly IProducer<Null, byte[]> _producer;
        private readonly string _name;
        private readonly string _topic;
        private readonly ConcurrentQueue<string> _errors;
        private readonly Thread _writing;
        private int _delivered;
        private int _written;
        private volatile bool _isOver;

        public KafkaWriter(string servers, string topic, bool isIdempotent, ConcurrentQueue<string> errors)
        {
            (_name, _topic, _errors) = (isIdempotent ? "idempotent" : "plain", topic, errors);
            var config = new ProducerConfig
            {
                BootstrapServers = servers,
                EnableIdempotence = isIdempotent,
                LingerMs = 5,

                // On a busy machine a failover may take longer than the client waits by default. One that is not idempotent would then
                // write twice, with any broker.
                SocketTimeoutMs = 300_000,
            };
            _producer = new ProducerBuilder<Null, byte[]>(config)
                .SetErrorHandler((_, e) => errors.Enqueue($"{_name} producer: {e}"))
                .Build();
            _writing = new Thread(Write);
            _writing.Start();
        }

        public int Delivered => Volatile.Read(ref _delivered);

        /// <summary>Stops; what it has written.</summary>
        public IEnumerable<string> Finish()
        {
            _isOver = true;
            _writing.Join();
            _producer.Flush();
            _producer.Dispose();
            Assert.Equal(_written, _delivered);
            return Enumerable.Range(0, _written).Select(i => $"{_name}:{i}");
        }

        private void Write()
        {
            while (!_isOver)
            {
                var to = new TopicPartition(_topic, _written % Partitions);
                _producer.Produce(to, new Message<Null, byte[]> { Value = Encoding.UTF8.GetBytes($"{_name}:{_written}") }, report =>
                {
                    if (report.Error.IsError)
                    {
                        _errors.Enqueue($"{_name} delivery: {report.Error}");
                    }

                    Interlocked.Increment(ref _delivered);
                });
                _written++;

                // A load, and not a measurement.
                Thread.Sleep(5);
            }
        }
    }
}
