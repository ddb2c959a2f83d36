using System.Diagnostics;
using Baton.Core.Api;
using Baton.DevHost.Clusters;
using Baton.DevHost.Mirror;
using Baton.Testing;
using Xunit.Abstractions;
using Clusters = Baton.DevHost.Chaos.TwoClusters;

namespace Baton.Cli.Tests.Witness;

/// <summary>The region drill and the commands of a witness, against a pair of real processes.</summary>
[Collection(nameof(RealPairTests))]
[CollectionDefinition(nameof(RealPairTests), DisableParallelization = true)]
public sealed class RealPairTests(ITestOutputHelper output) : IAsyncLifetime
{
    private readonly TwoClusters _clusters = new() { HasGateways = true, HasKafka = true };
    private readonly string _witnessFolder = Directory.CreateTempSubdirectory("baton-cli-").FullName;
    private long _highestLsn;

    public Task InitializeAsync() => _clusters.InitializeAsync();

    public async Task DisposeAsync()
    {
        await _clusters.DisposeAsync();
        Directory.Delete(_witnessFolder, recursive: true);
    }

    [LongFact]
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

    [LongFact]
    public async Task An_operator_sets_a_witness_changes_roles_and_limits_through_it_and_removes_it()
    {
        await using var witness = await LocalWitness.StartAsync(_witnessFolder, CancellationToken.None);
        _clusters.Operator.Environment["BATON_WITNESS_URL"] = $"{witness.Uri}?{witness.Token}";
        await RunAsync("attach b --yes -c a", 0, "b follows a");
        await RunAsync("witness set --yes -c a", 1, "needs RPO 0");
        await RunAsync("rpo 0 --yes -c a", 0, "RPO 0");

        // Long enough that no cluster promotes itself.
        await RunAsync("witness set --delay 1h --wait 60 --yes -c a", 0, "The pair is protected.");
        await RunAsync("witness -c b", 0, "The pair is protected.");
        await UntilAsync("status -c a", 0, "delay 60 min, protected");
        await UntilAsync("drill --region --kafka-tls -c b", 0, "promotion mode: lossless");

        await RunAsync("rpo off -c a", 0, "The pair is unprotected");
        await RunAsync("status -c b", 1, "! The pair is unprotected");
        await RunAsync("promote --force --yes -c b", 1, "FAIL  the witness allows it");
        await RunAsync("rpo 0 --yes -c a", 0, "RPO 0");
        await UntilAsync("witness -c a", 0, "The pair is protected.");

        await RunAsync("switchover b --yes -c a", 0, "b accepts writes");
        await UntilAsync("witness -c b", 0, "The pair is protected.");
        await UntilAsync("drill --region -c b", 0, "without TLS accepts the client secret");

        await _clusters.B.KillEverythingAsync();
        await RunAsync("promote --yes -c a", 0, "No write that b acknowledged is lost");
        await UntilAsync("status -c a", 1, "0 (suspended)");
        await RunAsync("promote --yes -c a", 0, "a was already promoted");
        await RunAsync("rpo off -c a", 0, "no lag limit");
        await RunAsync("rpo 0 --yes -c a", 0, "RPO 0 is suspended");
        await RunAsync("witness remove --ignore-witness --yes -c a", 0, "Warning: b is not connected");
        await RunAsync("witness -c a", 0, "No witness is set");
    }

    [LongFact]
    public async Task A_lost_witness_refuses_each_change_until_the_operator_overrides_it()
    {
        await using var witness = await LocalWitness.StartAsync(_witnessFolder, CancellationToken.None);
        _clusters.Operator.Environment["BATON_WITNESS_URL"] = $"{witness.Uri}?{witness.Token}";
        await RunAsync("attach b --yes -c a", 0, "b follows a");
        await RunAsync("rpo 0 --yes -c a", 0, "RPO 0");
        await RunAsync("witness set --delay 1h --wait 60 --yes -c a", 0, "The pair is protected.");
        await RunAsync("attach b --exclude tmp --yes -c a", 0, "b follows a");
        await UntilAsync("witness -c a", 0, "The pair is protected.");

        witness.Network.Cut();
        await RunAsync("drill --region --kafka-tls -c a", 1, "WRONG  witness");
        await RunAsync("detach --yes -c a", 2, "--ignore-witness");
        await RunAsync("switchover b --yes -c a", 2, "--ignore-witness");
        await RunAsync("switchover b --ignore-witness --yes -c a", 0, "b accepts writes");
        await RunAsync("witness -c b", 0, "No witness is set");

        witness.Network.Restore();
        await RunAsync("rpo 0 --yes -c b", 0, "RPO 0");
        await RunAsync("witness set --delay 1h --wait 60 --yes -c b", 0, "The pair is protected.");

        witness.Network.Cut();
        await RunAsync("promote --force --yes -c a", 1, "FAIL  the witness allows it");
        await RunAsync("promote --force --ignore-witness --yes -c a", 0, "Mode: consistent cut");
        await UntilAsync("status -c b", 1, "`baton salvage` lists what only this cluster has");
        await RunAsync("attach b --yes -c a", 0, "The pair no longer has its witness");
        await UntilAsync("status -c b", 0, "secondary of a");
    }

    [LongFact]
    [Trait("Gate", "true")]
    public async Task With_a_witness_each_region_is_lost_again_before_the_other_is_back_and_one_command_resumes_writes()
    {
        var (a, b) = (_clusters.A, _clusters.B);
        await using var witness = await LocalWitness.StartAsync(_witnessFolder, CancellationToken.None);
        _clusters.Operator.Environment["BATON_WITNESS_URL"] = $"{witness.Uri}?{witness.Token}";
        await AttachWithTopicAsync();
        await ProtectAsync("a");

        await a.KillEverythingAsync();
        await WritesBeyondAllAsync(b);
        await ReplaceAsync(lost: b, back: a);
        await RunAsync("detach b --gone --yes -c a", 1, "baton promote --ignore-witness");
        await RunAsync("promote --yes -c a", 1, "FAIL  the witness allows it");
        await RunAsync("promote --ignore-witness --yes -c a", 0, "a accepts writes");
        await WritesBeyondAllAsync(a);
        await ReplaceAsync(lost: a, back: b);
        await RunAsync("promote --ignore-witness --yes -c b", 0, "b accepts writes");
        await WritesBeyondAllAsync(b);

        await FailBackAsync(primary: b, former: a);
        await ProtectAsync("b");
        await b.KillEverythingAsync();
        await WritesBeyondAllAsync(a);
        await Mirroring.RestartAsync(b, CancellationToken.None);
        await UntilAsync("witness -c a", 0, "The pair is protected.");
        await UntilAsync("verify b -c a", 0, "are equal");

        async Task ProtectAsync(string primary)
        {
            await RunAsync($"rpo 0 --yes -c {primary}", 0, "RPO 0");
            await RunAsync($"witness set --delay 10s --wait 60 --yes -c {primary}", 0, "The pair is protected.");
        }

        async Task ReplaceAsync(LocalCluster lost, LocalCluster back)
        {
            await lost.KillEverythingAsync();
            await Mirroring.RestartAsync(back, CancellationToken.None);
            await UntilAsync($"status -c {back.ClusterId}", 1, $"If {lost.ClusterId} is lost too, run `baton promote --ignore-witness`");
            Assert.Equal(409, (await AppendAsync(back, "orders-0")).Status);
        }
    }

    [LongFact]
    public async Task Without_a_witness_a_superseded_primary_is_promoted_and_its_successor_stops_when_it_is_back()
    {
        var (a, b) = (_clusters.A, _clusters.B);
        await AttachWithTopicAsync();
        await a.KillEverythingAsync();
        await RunAsync("promote --yes -c b", 0, "b accepts writes");
        await WritesBeyondAllAsync(b);
        await Mirroring.RestartAsync(a, CancellationToken.None);
        await UntilAsync("status -c a", 1, "If b is lost too, `baton promote` this one");
        await RunAsync("promote --yes -c a", 1, "FAIL  the primary is gone");

        await b.KillEverythingAsync();
        await RunAsync("promote --yes -c a", 0, "a accepts writes");
        await WritesBeyondAllAsync(a);

        await FailBackAsync(primary: a, former: b);
    }

    private static async Task<ApiAnswer<AppendResponse>> AppendAsync(LocalCluster cluster, string channel)
    {
        using var body = ClusterClient.Json(new AppendRequest([new MessageBody([1])]));
        return await cluster.Client.NodeAsync<AppendResponse>(
            cluster.Gateway, HttpMethod.Post, $"channels/{channel}/messages", body, false, CancellationToken.None);
    }

    private async Task AttachWithTopicAsync()
    {
        await RunAsync("attach b --yes -c a", 0, "b follows a");
        await RunAsync("topics create orders --partitions 1 --copies 1 -c a", 0, "orders");
        await WritesBeyondAllAsync(_clusters.A);
        await UntilAsync("verify b -c a", 0, "are equal");
    }

    /// <summary>Waits until the cluster accepts writes. Its offset must be beyond all that either cluster has used.</summary>
    private async Task WritesBeyondAllAsync(LocalCluster cluster)
    {
        ApiAnswer<AppendResponse>? written = null;
        await ClusterClient.UntilAsync(
            $"cluster {cluster.ClusterId} accepts writes",
            async () => (await AppendAsync(cluster, cluster.Channels[0])).Status == 200
                && (written = await AppendAsync(cluster, "orders-0")).Status == 200,
            Clusters.Patience,
            CancellationToken.None);
        Assert.True(written!.Value.FirstLsn > _highestLsn, $"{cluster.ClusterId} wrote LSN {written.Value.FirstLsn} after {_highestLsn}.");
        _highestLsn = written.Value.LastLsn;
    }

    private async Task FailBackAsync(LocalCluster primary, LocalCluster former)
    {
        var (to, from) = (former.ClusterId, primary.ClusterId);
        await Mirroring.RestartAsync(former, CancellationToken.None);
        Assert.NotEqual(200, (await AppendAsync(former, "orders-0")).Status);
        await UntilAsync($"status -c {to}", 1, $"Cluster {from} was promoted in place of this one, which now rejects writes");
        await UntilAsync($"salvage -c {to}", 1, "orders");
        await RunAsync($"attach {to} --yes -c {from}", 0, $"{to} follows {from}");
        await WritesBeyondAllAsync(primary);
        await UntilAsync($"verify {to} -c {from}", 0, "are equal");
        await UntilAsync($"status -c {from}", 0, "All is well");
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
