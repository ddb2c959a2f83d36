using System.Globalization;
using System.Text;
using System.Text.Json;
using Confluent.Kafka.Admin;

namespace Baton.DevHost.Tests.StatusPage;

/// <summary>A few topics and groups with traffic that looks like a shop's, for the picture.</summary>
internal sealed class ShopTraffic(Clients clients)
{
    private const int TicksPerSecond = 2;

    private static readonly (string Name, int Partitions, int PerSecond)[] Topics =
        [("clickstream", 3, 420), ("Orders", 3, 90), ("payments.authorized", 2, 36), ("inventory.changes", 1, 8)];

    // The last group is slower than its topic, so its lag grows.
    private static readonly (string Group, string Topic, int PauseMs)[] Consumers =
    [
        ("Billing", "Orders", 0),
        ("Billing", "Orders", 0),
        ("fraud-check", "payments.authorized", 0),
        ("search-index", "clickstream", 0),
        ("warehouse-sync", "inventory.changes", 250),
    ];

    public async Task CreateTopicsAsync()
    {
        using var admin = clients.Admin();
        await admin.CreateTopicsAsync(
            Topics.Select(t => new TopicSpecification { Name = t.Name, NumPartitions = t.Partitions, ReplicationFactor = 2 }));
    }

    /// <summary>Produces and consumes until it is stopped.</summary>
    public Task RunAsync(CancellationToken stop) => Task.WhenAll(Consumers
        .Select((c, i) => OnThread(() => Consume(c.Group, c.Topic, c.PauseMs, i + 1, stop)))
        .Append(OnThread(() => Produce(stop))));

    private static Task OnThread(Action action) =>
        Task.Factory.StartNew(action, CancellationToken.None, TaskCreationOptions.LongRunning, TaskScheduler.Default);

    private void Produce(CancellationToken stop)
    {
        using var producer = clients.Producer(c => (c.LingerMs, c.EnableDeliveryReports) = (400, false));
        var id = 0;
        for (var tick = 0; !stop.WaitHandle.WaitOne(1_000 / TicksPerSecond); tick++)
        {
            foreach (var (name, _, perSecond) in Topics)
            {
                var wave = 1 + (0.3 * Math.Sin((tick / 12.0) + name.Length));
                for (var i = 0; i < perSecond * wave / TicksPerSecond; i++, id++)
                {
                    var key = string.Create(CultureInfo.InvariantCulture, $"customer-{id % 997}");
                    var value = JsonSerializer.SerializeToUtf8Bytes(new { id, customer = key, cents = id % 9_000 });
                    producer.Produce(name, new() { Key = Encoding.UTF8.GetBytes(key), Value = value });
                }
            }
        }
    }

    private void Consume(string group, string topic, int pauseMs, int number, CancellationToken stop)
    {
        using var consumer = clients.Consumer(c =>
        {
            (c.GroupId, c.ClientId) = (group, string.Create(CultureInfo.InvariantCulture, $"app-{number}"));
            (c.EnableAutoCommit, c.AutoCommitIntervalMs, c.EnablePartitionEof) = (true, 2_000, false);
        });
        consumer.Subscribe(topic);
        while (!stop.WaitHandle.WaitOne(pauseMs))
        {
            consumer.Consume(TimeSpan.FromMilliseconds(200));
        }

        consumer.Close();
    }
}
