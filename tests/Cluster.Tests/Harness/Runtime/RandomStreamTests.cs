using System.Net;
using Azure.Messaging.ServiceBus;
using Azure.Storage.Blobs;
using Baton.Cluster.Tests.Harness.Platform;

namespace Baton.Cluster.Tests.Harness.Runtime;

/// <summary>One more message must not move the schedule of everything else, or any change of the product would change every test.</summary>
[Tier(Tier.Quick)]
public sealed class RandomStreamTests
{
    private const int Port = 80;
    private const int Rounds = 20;

    private static readonly TimeSpan RoundTime = TimeSpan.FromSeconds(1);

    /// <summary>Two hosts use one server, one storage account and one queue. The first host has two connections.</summary>
    private static readonly string[] Paths =
        ["first connection", "second connection", "other's connection", "storage", "other's storage", "queue", "other's queue"];

    [Theory]
    [InlineData("first connection")]
    [InlineData("storage")]
    [InlineData("queue")]
    public async Task Extra_traffic_on_one_path_leaves_the_latencies_of_the_others_as_they_were(string busy)
    {
        var before = await MeasureAsync(seed: 1, busy: null);

        var after = await MeasureAsync(seed: 1, busy);

        Assert.NotEqual(before[busy], after[busy]);
        Every.Item(Paths.Except([busy]), path => Assert.Equal(before[path], after[path]));
    }

    [Fact]
    public async Task No_two_paths_or_seeds_have_the_same_latencies()
    {
        var one = await MeasureAsync(seed: 1, busy: null);
        var other = await MeasureAsync(seed: 2, busy: null);

        Assert.Distinct(one.Values.Concat(other.Values).Select(latencies => string.Join(' ', latencies)));
    }

    /// <summary>Uses each path once in each round. <paramref name="busy"/> carries a second message, which is not measured.</summary>
    private static async Task<Dictionary<string, List<TimeSpan>>> MeasureAsync(int seed, string? busy)
    {
        var latencies = Paths.ToDictionary(path => path, _ => new List<TimeSpan>());
        var clock = new VirtualClock(isExact: false);
        await clock.RunAsync(RunAsync, () => { });
        return latencies;

        async Task RunAsync()
        {
            var network = new Network(clock, new RandomStreams(seed));
            var test = network.Spawn(Network.TestHost);
            var sends = await OpenPathsAsync(network);
            for (var round = 0; round < Rounds; round++)
            {
                foreach (var (path, send) in Paths.Zip(sends))
                {
                    var began = clock.Elapsed;
                    await send();
                    latencies[path].Add(clock.Elapsed - began);
                    if (path == busy)
                    {
                        await send();
                    }
                }

                await test.SleepAsync(RoundTime);
            }
        }
    }

    private static async Task<Func<Task>[]> OpenPathsAsync(Network network)
    {
        var host = network.Spawn("a-host");
        var other = network.Spawn("a-other");
        var server = network.Listen(network.Spawn("a-server"), Port);
        var storage = new StorageService(network, "a");
        var queues = new QueueService(network, "a");
        return
        [
            await ConnectAsync(network, host, server),
            await ConnectAsync(network, host, server),
            await ConnectAsync(network, other, server),
            StorageCall(host, storage),
            StorageCall(other, storage),
            QueueCall(host, queues),
            QueueCall(other, queues),
        ];
    }

    private static async Task<Func<Task>> ConnectAsync(Network network, VirtualProcess from, Listener server)
    {
        var near = await network.TransportOf(from).ConnectAsync(new DnsEndPoint(server.Process.Host, Port), default);
        var accepted = await server.AcceptAsync();
        var far = accepted!.Transport.Input.AsStream();
        return async () =>
        {
            await near.WriteAsync(new byte[1]);
            await far.ReadExactlyAsync(new byte[1]);
        };
    }

    private static Func<Task> StorageCall(VirtualProcess from, StorageService storage)
    {
        var options = new BlobClientOptions();
        StorageService.Connect(options, from, [storage]);
        var container = new BlobContainerClient(storage.ConnectionString, "blobs", options);
        return () => container.CreateIfNotExistsAsync();
    }

    private static Func<Task> QueueCall(VirtualProcess from, QueueService queues)
    {
        var sender = queues.ClientOf(from).CreateSender("queue");
        return () => sender.SendMessageAsync(new ServiceBusMessage("message"));
    }
}
