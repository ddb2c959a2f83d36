using System.Diagnostics;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Wal;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Configuration;
using Baton.DevHost.Clusters;
using Clusters = Baton.DevHost.Chaos.TwoClusters;

namespace Baton.Cli.Tests;

/// <summary>All of cluster a is killed, and an operator follows <c>docs/operate/runbook.md</c> word for word.</summary>
[Collection(nameof(RunbookTests))]
[CollectionDefinition(nameof(RunbookTests), DisableParallelization = true)]
public sealed class RunbookTests(ITestOutputHelper output) : IAsyncLifetime
{
    /// <summary>The steps before which the region goes, clients write to b, the region comes back, and is no primary any more.</summary>
    private const int Lost = 1, Promoted = 5, Back = 7, Attached = 9;

    private const string Topic = "orders", Group = "billing";

    /// <summary>Its own, since they have gateways, and keep a topic.</summary>
    private readonly TwoClusters _clusters = new() { HasGateways = true };

    public ValueTask InitializeAsync() => _clusters.InitializeAsync();

    public ValueTask DisposeAsync() => _clusters.DisposeAsync();

    [Fact, Tier(Tier.Gate), Needs(Tool.Unix)]
    public async Task Its_ten_steps_print_what_the_page_shows_and_leave_both_clusters_at_work()
    {
        var commands = RunbookCommand.Read(await DocsPage.ReadAsync("operate/runbook.md"));
        Assert.Equal(Enumerable.Range(0, 11), commands.Select(c => c.Step).Distinct());
        await CommandAsync(_clusters.A, new CreateTopic(Topic, 2, 1), new CreateConsumerGroup(Group), new CommitOffset(Group, Topic, 0, 2));
        await ProduceAsync(_clusters.A, 0, 10, 11);
        await ProduceAsync(_clusters.A, 1, 12);
        var step = 0;
        foreach (var command in commands)
        {
            if (command.Step != step)
            {
                step = command.Step;
                await (step switch
                {
                    Lost => _clusters.A.KillEverythingAsync(),
                    Promoted => ProduceAsync(_clusters.B, 0, 13),
                    Back => BringBackAsync(),
                    Attached => AssertDivergedAsync(),
                    _ => Task.CompletedTask,
                });
            }

            await RunAsync(command);
        }

        Assert.Equal((ClusterRole.Primary, ClusterRole.Secondary), await _clusters.RolesAsync());
        Assert.Equal(("0A 0B 0D 01 02", "0A 0B 0D 01 02"), (await MessagesAsync(_clusters.A), await MessagesAsync(_clusters.B)));
        Assert.Equal(0, (await _clusters.Operator.RunAsync("detach", "--cluster", "a", "--yes")).ExitCode);
        await ClusterClient.UntilAsync(
            "each stands alone",
            async () => await _clusters.RolesAsync() == (ClusterRole.Standalone, ClusterRole.Standalone),
            Clusters.Patience,
            CancellationToken.None);
    }

    private static async Task<string> MessagesAsync(LocalCluster cluster) => string.Join(
        ' ',
        (await cluster.Client.ReadAllAsync($"{Topic}-0", Isolation.Committed, CancellationToken.None))
            .Where(m => m.Type == WalRecordType.Message).Select(m => Convert.ToHexString(m.Payload)));

    private static Task CommandAsync(LocalCluster cluster, params MetadataCommand[] commands) =>
        PostAsync<MetadataCommandsResponse>(cluster, "metadata/commands", new MetadataCommandsRequest(commands));

    private static Task ProduceAsync(LocalCluster cluster, int partition, params byte[] values) => PostAsync<AppendResponse>(
        cluster, $"channels/{Topic}-{partition}/messages", new AppendRequest([.. values.Select(v => new MessageBody([v]))]));

    private static async Task PostAsync<T>(LocalCluster cluster, string path, object body)
        where T : class
    {
        using var json = ClusterClient.Json(body);
        var response = await cluster.Client.NodeAsync<T>(cluster.Gateway, HttpMethod.Post, path, json, false, CancellationToken.None);
        Assert.Equal(200, response.Status);
    }

    private static async Task StartAgainAsync(LocalCluster cluster)
    {
        await Clusters.StartAgainAsync(cluster, cluster.NodeCount, CancellationToken.None);
        await cluster.StartGatewayAsync(CancellationToken.None);
    }

    /// <summary>Cluster a is wrongly confirmed, and takes two more writes. That leaves a tail as a lag does, but every time.</summary>
    private async Task BringBackAsync()
    {
        await _clusters.B.KillEverythingAsync();
        await StartAgainAsync(_clusters.A);
        await ClusterClient.UntilAsync(
            "a is confirmed",
            async () => (await _clusters.Operator.RunAsync("confirm-primary", "--cluster", "a", "--yes")).ExitCode == 0,
            Clusters.Patience,
            CancellationToken.None);
        await ProduceAsync(_clusters.A, 0, 1, 2);
        await StartAgainAsync(_clusters.B);
    }

    private async Task AssertDivergedAsync()
    {
        var verify = await _clusters.Operator.RunAsync("verify", "a", "b");
        Assert.Equal(1, verify.ExitCode);
        Assert.Contains("orders 0 records differ within offsets 2 to 3", verify.Rows, StringComparer.Ordinal);
        await AssertDocumentedAsync();
    }

    /// <summary>What a former primary answers is in the API's document too.</summary>
    private async Task AssertDocumentedAsync()
    {
        using var plane = new ApiAnswers(
            await ApiDocument.ReadAsync(), ApiDocument.ControlPlane, _clusters.A.ControlPlane, _clusters.A.Secrets);
        foreach (var path in new[] { "replicate-configuration", "cdc-tasks", "salvage", "topology", "status/cluster", "timeline" })
        {
            await plane.AskAsync(200, HttpMethod.Get, $"/api/{path}");
        }
    }

    // What changes nothing is typed again until it shows what the page does, as one does at night.
    private async Task RunAsync(RunbookCommand command)
    {
        var looks = command.Command.Split(' ')[1] is "status" or "timeline" or "salvage" or "verify"
            && !command.Command.Contains('|', StringComparison.Ordinal);
        var began = Stopwatch.GetTimestamp();
        string printed;
        do
        {
            printed = await _clusters.Operator.TypeAsync(command.Command, command.Answer);
        }
        while (!command.Fits(printed) && looks && Stopwatch.GetElapsedTime(began) < Clusters.Patience);

        output.WriteLine($"{Stopwatch.GetElapsedTime(began).TotalSeconds:0.0} s  $ {command.Command}\n{printed}");
        Assert.True(
            command.Fits(printed),
            $"docs/operate/runbook.md, step {command.Step}: {command.Command} should print\n{command.Output}\nand prints\n{printed}");
    }
}
