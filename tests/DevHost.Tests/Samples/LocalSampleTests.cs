namespace Baton.DevHost.Tests.Samples;

[Collection(nameof(RunsAlone))]
public sealed class LocalSampleTests : IDisposable
{
    private readonly string _folder = Directory.CreateTempSubdirectory("baton-sample-").FullName;

    [Fact, Tier(Tier.Nightly)]
    public async Task The_sample_invoices_each_order_once_on_a_local_cluster_although_it_is_killed_between_its_commits()
    {
        var kafkaPort = Port();
        await using var cluster = DevHostProcess.Start(
            "--data", _folder, "--nodes", "1", "--kafka-port", kafkaPort,
            "--port", Port(), "--node-port", Port(), "--gateway-port", Port());
        await cluster.WaitForLineAsync(l => l.Contains("Ctrl-C stops everything", StringComparison.Ordinal), Sample.Patience, default);
        Dictionary<string, string> environment = new(StringComparer.Ordinal) { ["KAFKA_BOOTSTRAP_SERVERS"] = $"127.0.0.1:{kafkaPort}" };

        await using (var killed = Sample.Start(1_000, environment))
        {
            await killed.WaitForLineAsync(line => line.StartsWith("Committed", StringComparison.Ordinal), Sample.Patience, default);
            await killed.KillAsync();
            Assert.DoesNotContain("missing", killed.LastLines(), StringComparison.Ordinal);
        }

        await Sample.AssertExactAsync(orders: 100, total: 1_100, environment);
    }

    public void Dispose() => Directory.Delete(_folder, recursive: true);

    private static string Port() => $"{HeldPort.Bind()}";
}
