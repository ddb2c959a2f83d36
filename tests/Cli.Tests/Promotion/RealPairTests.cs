using System.Diagnostics;
using Baton.Core.Http.Messages;
using Baton.DevHost.Clusters;
using Clusters = Baton.DevHost.Chaos.TwoClusters;

namespace Baton.Cli.Tests.Promotion;

/// <summary>The region drill against a pair of real processes, one of whose gateways uses TLS.</summary>
[Collection(nameof(RealPairTests))]
[CollectionDefinition(nameof(RealPairTests), DisableParallelization = true)]
public sealed class RealPairTests(ITestOutputHelper output) : IAsyncLifetime
{
    private readonly TwoClusters _clusters = new() { HasGateways = true, HasKafka = true };

    public ValueTask InitializeAsync() => _clusters.InitializeAsync();

    public ValueTask DisposeAsync() => _clusters.DisposeAsync();

    [Fact, Tier(Tier.Nightly)]
    public async Task The_drill_reads_at_the_secondary_also_without_its_primary_and_fails_without_its_gateway()
    {
        await RunAsync("drill --region --kafka-tls -c a", 1, "a has no secondary");
        await RunAsync("attach b --yes -c a", 0, "b follows a");
        await UntilAsync("drill --region --kafka-tls -c a", 0, "has no mirrored topic to read");
        await RunAsync("topics create orders --partitions 2 --copies 1 -c a", 0, "orders");
        await UntilAsync("drill --region --kafka-tls -c b", 0, "2 partitions, all empty");
        using var body = ClusterClient.Json(new AppendRequest([new MessageBody([1]), new MessageBody([2])]));
        await _clusters.A.Client.NodeAsync<AppendResponse>(
            _clusters.A.Gateway, HttpMethod.Post, "channels/orders-1/messages", body, false, CancellationToken.None);
        await UntilAsync("drill --region --kafka-tls -c b", 0, "b served offset 1 of orders-1");
        await RunAsync("drill --region -c b", 1, "add --kafka-tls true");
        await RunAsync("groups -c a", 0, "No ");

        await _clusters.A.KillEverythingAsync();
        await UntilAsync("drill --region --kafka-tls -c a", 0, "nothing arrives from a");
        await RunAsync("drill --region --kafka-tls -c b", 0, "b served offset 1 of orders-1");

        await _clusters.B.KillGatewayAsync();
        await RunAsync("drill --region --kafka-tls -c b", 1, "WRONG  Kafka login");
    }

    private Task UntilAsync(string command, int exitCode, string text) => RunAsync(command, exitCode, text, Clusters.Patience);

    private async Task RunAsync(string command, int exitCode, string text, TimeSpan repeatsFor = default)
    {
        var began = Stopwatch.GetTimestamp();
        string printed;
        bool fits;
        do
        {
            var run = await _clusters.Operator.RunAsync(command.Split(' '));
            printed = $"$ baton {command}\n{run.Output}{run.Error}exit code {run.ExitCode}";
            fits = run.ExitCode == exitCode && (run.Output + run.Error).Contains(text, StringComparison.Ordinal);
            Assert.DoesNotContain("sig=", printed, StringComparison.Ordinal);
        }
        while (!fits && Stopwatch.GetElapsedTime(began) < repeatsFor);

        output.WriteLine($"{printed} after {Stopwatch.GetElapsedTime(began).TotalSeconds:0.0} s");
        Assert.True(fits, $"Expected exit code {exitCode} and \"{text}\":\n{printed}");
    }
}
