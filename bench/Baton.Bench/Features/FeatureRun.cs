using System.Diagnostics;
using System.Text;
using Baton.Bench.Kafka;
using Baton.Core.Http.Messages;
using Baton.DevHost.Clusters;
using Confluent.Kafka;
using Confluent.Kafka.Admin;

namespace Baton.Bench.Features;

/// <summary>The steps of <see cref="FeaturesBench"/>, on clusters of one node. Each prints its time, or ends the run.</summary>
internal sealed class FeatureRun(FeaturePlan plan, LocalMachine machine, string folder, CancellationToken ct)
{
    private const string Write = "-P -X enable.idempotence=true -X linger.ms=50";
    private const int Keys = 100;

    private static readonly TimeSpan Timeout = TimeSpan.FromMinutes(10);

    private readonly Tools _tools = new(folder, ct);
    private readonly string _lines = Path.Combine(folder, "lines");

    public async Task RunAsync()
    {
        await File.WriteAllLinesAsync(_lines, Values(), ct);
        var a = await StartAsync("a");
        await MessagesAsync(a);
        await OperationsAsync(a);
        await CompactionAsync(a);
        await ImportAsync(a);
        await PairAsync(a);
        await ManyTopicsAsync(a);
    }

    private async Task MessagesAsync(LocalCluster a)
    {
        await TimeAsync("topics create", () => BatonAsync(a, $"topics create bulk --partitions {plan.Partitions}"));
        await BatonAsync(a, $"topics create lines --partitions {plan.Partitions}");
        await TimeAsync("kcat writes", async () => (await _tools.KcatAsync(a, $"-t bulk {Write}", _lines)).Require());
        await TimeAsync("kcat reads", async () => (await _tools.KcatAsync(a, "-t bulk -C -e -q")).Require(plan.Messages));
        await TimeAsync("HTTP reads", () => ReadOverHttpAsync(a));
        await TimeAsync("topics produce", async () => (await _tools.BatonAsync(a, "topics produce lines", _lines)).Require());
        await TimeAsync("HTTP writes", () => WriteOverHttpAsync(a));
        await TimeAsync("topics tail --from earliest", () => BatonAsync(a, "topics tail bulk --from earliest --json", plan.Messages));
        await TimeAsync("topics tail", () => BatonAsync(a, "topics tail bulk --json", lines: 10));
        await TimeAsync("topics tail --text, without a match", () => BatonAsync(a, "topics tail bulk --text #absent# --json", lines: 0));
    }

    private async Task OperationsAsync(LocalCluster a)
    {
        foreach (var command in new[] { "status", "topics", "groups", "timeline" })
        {
            await TimeAsync(command, () => BatonAsync(a, command));
        }

        await TimeAsync("repair --dry-run, of three times the data", () => BatonAsync(a, "repair --dry-run"));
        await BatonAsync(a, "topics delete lines --yes");
        await TimeAsync("topics restore --as", () => BatonAsync(a, "topics restore bulk --at 1s --as copy --yes"));
        await BatonAsync(a, "topics delete copy --yes");
    }

    private async Task CompactionAsync(LocalCluster a)
    {
        var updates = Path.Combine(folder, "updates");
        await File.WriteAllLinesAsync(updates, Values().Select((value, n) => $"{n % Keys}:{value}"), ct);
        await BatonAsync(a, "topics create table --partitions 1");
        (await _tools.KcatAsync(a, $"-t table -K : {Write}", updates)).Require();
        await BatonAsync(a, "topics alter table --config cleanup.policy=compact --config segment.ms=1000 --yes");
        await TimeAsync("compaction, once it is switched on", () => UntilAsync("most updates are compacted", async () =>
        {
            var page = await ReadAsync(a, "topics/table/partitions/0/messages?max=1");
            return page.Messages is [var first] && first.Offset >= 0.9 * plan.Messages;
        }));
        await BatonAsync(a, "topics delete table --yes");
    }

    private async Task ImportAsync(LocalCluster source)
    {
        var properties = Path.Combine(folder, "source.properties");
        await File.WriteAllLinesAsync(properties, KafkaClients.Config(source).Select(s => $"{s.Key}={s.Value.Replace('\\', '/')}"), ct);
        var target = await StartAsync("c");
        string[] import = ["import", "--command-config", properties, "--once", "--cluster", target.ClusterId];
        await TimeAsync("import --once", async () => (await _tools.BatonAsync(import)).Require());
        await target.KillEverythingAsync();
    }

    private async Task PairAsync(LocalCluster a)
    {
        var b = await StartAsync("b");
        await TimeAsync("attach, until verify passes", async () =>
        {
            await BatonAsync(a, "attach b --yes");
            await UntilAsync("the clusters are equal", async () => (await _tools.BatonAsync(a, "verify")).ExitCode == 0);
        });
        await TimeAsync("verify", () => BatonAsync(a, "verify"));
        await TimeAsync("switchover", () => BatonAsync(a, "switchover b --yes"));

        // What b takes alone is set aside when it follows a again.
        await BatonAsync(b, "detach a --yes");
        (await _tools.KcatAsync(b, $"-t bulk {Write}", _lines)).Require();
        await BatonAsync(a, "attach b --discard --yes");
        await UntilAsync("the clusters are equal", async () => (await _tools.BatonAsync(a, "verify")).ExitCode == 0);
        await TimeAsync(
            "salvage --records", async () => (await _tools.BatonAsync(b, "salvage --records")).Require(plan.Messages, exitCode: 1));
        await BatonAsync(a, "detach b --yes");
        await b.KillEverythingAsync();
    }

    private async Task ManyTopicsAsync(LocalCluster a)
    {
        var names = Enumerable.Range(0, plan.Topics).Select(n => $"topic{n}").ToList();
        using var producer = new ProducerBuilder<Null, string>(KafkaClients.Config(a)).Build();
        using var admin = new DependentAdminClientBuilder(producer.Handle).Build();
        var topics = names.ConvertAll(name => new TopicSpecification { Name = name, NumPartitions = 1 });
        await TimeAsync($"create {plan.Topics} topics", () => admin.CreateTopicsAsync(topics));
        var message = new Message<Null, string> { Value = Values().First() };
        await TimeAsync("write to each", () => Task.WhenAll(names.Select(name => producer.ProduceAsync(name, message, ct))));
        await TimeAsync($"topics, with {plan.Topics} more", () => BatonAsync(a, "topics"));
    }

    private async Task ReadOverHttpAsync(LocalCluster a)
    {
        var count = 0;
        for (var partition = 0; partition < plan.Partitions; partition++)
        {
            for (var (next, end) = (0L, 1L); next < end;)
            {
                var page = await ReadAsync(a, $"topics/bulk/partitions/{partition}/messages?offset={next}&max=1000");
                (count, next, end) = (count + page.Messages.Count, page.NextOffset, page.EndOffset);
            }
        }

        if (count != plan.Messages)
        {
            throw new InvalidOperationException($"{count} of {plan.Messages} messages were read over HTTP.");
        }
    }

    // One request at a time for each partition, which keeps the order.
    private Task WriteOverHttpAsync(LocalCluster a)
    {
        var message = new NewMessage(Encoding.ASCII.GetBytes(Values().First()));
        var perRequest = Math.Min(1_000, 900_000 / plan.MessageBytes);
        var requests = Enumerable.Repeat(message, plan.Messages).Chunk(perRequest).Index().ToLookup(r => r.Index % plan.Partitions);
        return Task.WhenAll(requests.Select(async partition =>
        {
            foreach (var (_, messages) in partition)
            {
                var body = ClusterClient.Json(new ProduceMessagesRequest(messages));
                var path = $"topics/lines/partitions/{partition.Key}/messages";
                _ = (await a.Client.NodeAsync<ProducedMessages>(a.Gateway, HttpMethod.Post, path, body, false, ct)).Value;
            }
        }));
    }

    private async Task<MessagePage> ReadAsync(LocalCluster cluster, string path) =>
        (await cluster.Client.NodeAsync<MessagePage>(cluster.Gateway, HttpMethod.Get, path, null, false, ct)).Value;

    private async Task<LocalCluster> StartAsync(string id)
    {
        var cluster = await machine.StartClusterAsync(
            id, o => plan.Conditions.Apply(machine, o) with { Nodes = 1, Channels = 1, KafkaPort = 0, IsThrowaway = true }, ct);
        string[] trust = cluster.Tls is { } tls ? ["--ca-file", tls.CaFile] : [];
        string[] addresses = ["--url", $"{cluster.ControlPlane}", "--gateway", $"{cluster.Gateway}"];
        (await _tools.BatonAsync(["connect", new DataFolder(folder).SecretsFile(id), .. addresses, .. trust])).Require();
        return cluster;
    }

    private async Task BatonAsync(LocalCluster cluster, string arguments, long? lines = null) =>
        (await _tools.BatonAsync(cluster, arguments)).Require(lines);

    private Task UntilAsync(string what, Func<Task<bool>> holds) => ClusterClient.UntilAsync(what, holds, Timeout, ct);

    private IEnumerable<string> Values()
    {
        var random = new Random(1);
        return Enumerable.Range(0, plan.Messages).Select(_ => random.GetString("abcdefghijklmnopqrstuvwxyz012345", plan.MessageBytes));
    }

    private static async Task TimeAsync(string what, Func<Task> step)
    {
        var clock = Stopwatch.StartNew();
        await step();
        Console.WriteLine($"{what,-44} {clock.Elapsed.TotalSeconds,7:0.00} s");
    }
}
