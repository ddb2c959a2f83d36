using System.Net;
using System.Text.Json.Nodes;
using Baton.Cli.Tests.Local;
using Baton.Testing;
using Confluent.Kafka;

namespace Baton.Cli.Tests.Packages;

/// <summary>What <c>Baton.Testing</c> does beyond the manual's examples, with the tool of the build.</summary>
[Collection(nameof(FaultTests))]
[CollectionDefinition(nameof(FaultTests), DisableParallelization = true)]
public sealed class FaultTests : IDisposable
{
    internal static readonly string BuiltTool = Newcomer.Metadata(typeof(DocsPage).Assembly, "BatonAssembly");

    private readonly string _temp = Directory.CreateTempSubdirectory("baton-temp-").FullName;
    private readonly CancellationTokenSource _stop = new(TimeSpan.FromMinutes(4));
    private readonly IReadOnlyList<int> _earlierProcesses = ProcessTree.Descendants(Environment.ProcessId);

    private BatonPairOptions Options => new() { ToolPath = BuiltTool, Environment = { ["TMPDIR"] = _temp, ["TMP"] = _temp } };

    private CancellationToken Ct => _stop.Token;

    public void Dispose()
    {
        _stop.Dispose();
        Directory.Delete(_temp, recursive: true);
    }

    [Fact, Tier(Tier.Nightly)]
    public async Task Under_RPO_0_nothing_is_lost_through_three_killed_leaders_and_a_lost_region()
    {
        await using var pair = await BatonPair.StartAsync(Options with { RpoZero = true }, Ct);
        using var producer = Producer(pair.PairName);
        await RefusedAsync(() => pair.KillLeaderAsync("orders", Ct), "'orders' does not exist");
        await SendAsync(producer, "first");
        await RefusedAsync(() => pair.KillLeaderAsync("orders", 1, Ct), "no partition 1");

        var first = await pair.KillLeaderAsync("orders", Ct);
        Assert.NotEqual(first, await pair.KillLeaderAsync("orders", Ct));
        Assert.Equal(first, await pair.KillLeaderAsync("orders", Ct));
        await SendAsync(producer, "second");

        await pair.CutLinkAsync(Ct);
        var waiting = SendAsync(producer, "third");
        await RefusedAsync(() => pair.WaitForSecondaryAsync(Ct), "link is cut");
        var processes = StartedProcesses();
        await pair.KillPrimaryAsync(Ct);
        await RefusedAsync(() => pair.KillLeaderAsync("orders", Ct), "Promote the secondary");
        await pair.PromoteAsync(Ct);
        await waiting;

        AssertLog(pair.Secondary, "first", "second", "third");
        await pair.DisposeAsync();
        AssertNothingIsLeft(processes);
    }

    [Fact, Tier(Tier.Nightly)]
    public async Task Both_clusters_know_that_they_share_the_pairs_name()
    {
        await using var pair = await BatonPair.StartAsync(Options, Ct);
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false });

        foreach (var cluster in new[] { pair.Primary, pair.Secondary })
        {
            var health = JsonNode.Parse(await http.GetStringAsync(new Uri(cluster.Gateway, "health"), Ct))!;
            Assert.True((bool?)health["isPairNameShared"]);
        }
    }

    [Fact, Tier(Tier.Nightly)]
    public async Task A_secondary_catches_up_over_a_restored_link_and_has_failovers_of_its_own_after_its_promotion()
    {
        await using var pair = await BatonPair.StartAsync(Options, Ct);
        using var producer = Producer(pair.BootstrapServers);
        await SendAsync(producer, "first");
        await pair.CutLinkAsync(Ct);
        await SendAsync(producer, "second");

        await pair.RestoreLinkAsync(Ct);
        await pair.WaitForSecondaryAsync(Ct);
        await pair.KillPrimaryAsync(Ct);
        await pair.PromoteAsync(Ct);
        Assert.StartsWith("b-", await pair.KillLeaderAsync("orders", Ct), StringComparison.Ordinal);
        await SendAsync(producer, "third");

        AssertLog(pair.Secondary, "first", "second", "third");
    }

    [Fact, Tier(Tier.Nightly)]
    public async Task The_control_routes_need_the_secret_and_say_what_the_cluster_lacks()
    {
        await using var tool = DevHostProcess.Start("--throwaway", "--control", "--nodes", "1");
        var ready = JsonNode.Parse(await tool.WaitForLineAsync(line => line.StartsWith('{'), Timeout.InfiniteTimeSpan, Ct))!;
        var secrets = JsonNode.Parse(await File.ReadAllTextAsync($"{ready["secretsFile"]}", Ct))!;
        using var http = new HttpClient(new SocketsHttpHandler { UseProxy = false }) { BaseAddress = new Uri($"{ready["control"]}") };

        await RespondsAsync("kill-leader?topic=orders", HttpStatusCode.Unauthorized, "clientSecret");
        http.DefaultRequestHeaders.Authorization = new("Bearer", $"{secrets["clientSecret"]}");
        await RespondsAsync("kill-leader?topic=orders", HttpStatusCode.Conflict, "1 node");
        await RespondsAsync("kill-leader?topic=orders&partition=-1", HttpStatusCode.BadRequest, "'-1'");
        await RespondsAsync("promote", HttpStatusCode.Conflict, "--pair");

        async Task RespondsAsync(string route, HttpStatusCode status, string text)
        {
            using var response = await http.PostAsync(route, content: null, Ct);
            Assert.Equal(status, response.StatusCode);
            Assert.Contains(text, await response.Content.ReadAsStringAsync(Ct), StringComparison.Ordinal);
        }
    }

    [Fact, Tier(Tier.Gate)]
    public async Task A_cancelled_start_leaves_no_process_and_no_file()
    {
        var starting = BatonPair.StartAsync(Options, Ct);
        await Eventually.HoldsAsync(() => StartedProcesses().Count >= 4, "the tool has started the emulator and both control planes");
        var processes = StartedProcesses();

        await _stop.CancelAsync();

        await Assert.ThrowsAsync<OperationCanceledException>(() => starting);
        AssertNothingIsLeft(processes);
    }

    private static IProducer<Null, string> Producer(string servers) =>
        new ProducerBuilder<Null, string>(new ProducerConfig { BootstrapServers = servers, EnableIdempotence = true }).Build();

    private static async Task RefusedAsync(Func<Task> step, string reason) =>
        Assert.Contains(reason, (await Assert.ThrowsAsync<BatonException>(step)).Message, StringComparison.Ordinal);

    private async Task SendAsync(IProducer<Null, string> producer, string value) =>
        await producer.ProduceAsync("orders", new() { Value = value }, Ct);

    private void AssertLog(BatonEndpoints cluster, params string[] expected)
    {
        var config = new ConsumerConfig { BootstrapServers = cluster.BootstrapServers, GroupId = "audit" };
        using var consumer = new ConsumerBuilder<Null, string>(config).Build();
        consumer.Assign(new TopicPartitionOffset("orders", 0, Offset.Beginning));
        foreach (var value in expected)
        {
            Assert.Equal(value, consumer.Consume(Ct).Message.Value);
        }
    }

    private List<int> StartedProcesses() => [.. ProcessTree.Descendants(Environment.ProcessId).Except(_earlierProcesses)];

    private void AssertNothingIsLeft(List<int> processes)
    {
        Assert.DoesNotContain(processes, ProcessTree.IsAlive);
        Assert.Empty(Directory.GetFileSystemEntries(_temp));
    }
}
