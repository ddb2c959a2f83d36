using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Platform;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Metadata;
using Baton.Storage.Wal.JournalFormats;
using Microsoft.Extensions.Logging;

namespace Baton.Cluster.Tests.Repair;

/// <summary>The leader of all partitions dies, and damage closes them all. Times are virtual, with <see cref="AzureLimits"/>.</summary>
/// <param name="partitions">They are written in turn, with one message in each block of the journal.</param>
/// <param name="age">For how long.</param>
/// <param name="losesDirectory">Otherwise the journal's end is zeroed.</param>
internal sealed class LargeRepairRun(int partitions, TimeSpan age, bool losesDirectory)
{
    // Ten minutes of these exceed what a repair keeps in memory.
    private const int MessageBytes = 4 * 1024;

    /// <summary>From the start of <c>baton repair</c> until every partition is open.</summary>
    public TimeSpan Duration { get; private set; }

    public long JournalBytes { get; private set; }

    /// <summary>How often the repair has read each byte of the dead leader's journal, on average.</summary>
    public double Passes { get; private set; }

    public Task RunAsync()
    {
        var plan = new ClusterPlan { Nodes = 1, Gateways = 1, LogLevel = LogLevel.Warning, Timeout = age + TimeSpan.FromMinutes(30) };
        return TestCluster.RunAsync(plan, async cluster =>
        {
            cluster.A.Storage.Limits = new AzureLimits(cluster.Clock, cluster.Streams.Of("limits"));
            var written = await WriteAsync(cluster);
            var restart = cluster.A.Nodes[0].KillUntilReleased();
            var journal = Damage(cluster.A.Storage.Account);
            restart();
            await cluster.ExpectEventuallyAsync("status", 1, "baton repair");
            await RepairAsync(cluster, journal);

            // The zeros cover the last messages. Without replicas, those are lost.
            foreach (var partition in new[] { 0, partitions - 1 })
            {
                await cluster.A.Client.AppendAsync(ChannelOf(partition), "after");
                var read = await cluster.A.Client.ReadAsync(ChannelOf(partition));
                Assert.InRange(read.Count, written[partition] + (losesDirectory ? 1 : 0), written[partition] + 1);
            }
        });
    }

    private static string ChannelOf(int partition) => $"orders-{partition}";

    private async Task<int[]> WriteAsync(TestCluster cluster)
    {
        await cluster.A.Client.RunAsync(new CreateTopic("orders", partitions, 1));
        await cluster.ExpectEventuallyAsync("status");
        var (written, text, endsAt) = (new int[partitions], new string('m', MessageBytes), cluster.Now + age);
        for (var next = 0; cluster.Now < endsAt; next = (next + 1) % partitions)
        {
            await cluster.A.Client.AppendAsync(ChannelOf(next), text);
            written[next]++;
        }

        return written;
    }

    /// <summary>Returns the names of the journal's segments.</summary>
    private List<string> Damage(ModelAccount account)
    {
        var journal = account.Blobs(StorageDamage.Segments)
            .Where(blob => blob.Key.StartsWith(JournalFormat.Folder, StringComparison.Ordinal))
            .OrderBy(blob => blob.Key, StringComparer.Ordinal)
            .ToList();
        JournalBytes = journal.Sum(blob => (long)blob.Value.Length);
        if (losesDirectory)
        {
            new StorageDamage(StorageDamage.Manifests, "__journals/directory", Harm.Delete).ApplyTo(account);
        }
        else
        {
            var last = journal[^1].Value;
            var bytes = last.Read(0, last.Length);
            bytes.AsSpan(Math.Max(0, bytes.Length - (2 * MessageBytes))).Clear();
            last.Overwrite(bytes);
        }

        return journal.ConvertAll(blob => blob.Key);
    }

    private async Task RepairAsync(TestCluster cluster, List<string> journal)
    {
        var (readBytes, beganAt) = (0L, cluster.Now);
        cluster.A.Storage.OnServed = (request, response) =>
        {
            var path = Uri.UnescapeDataString(request.RequestUri!.AbsolutePath);
            if (request.Method == HttpMethod.Get && response.IsSuccessStatusCode
                && journal.Exists(blob => path.EndsWith(blob, StringComparison.Ordinal)))
            {
                readBytes += response.Content.Headers.ContentLength ?? 0;
            }
        };
        var output = await cluster.ExpectAsync("repair --yes", 0, $"{partitions + 1} repaired");
        (Duration, Passes) = (cluster.Now - beganAt, (double)readBytes / JournalBytes);
        cluster.A.Storage.OnServed = null;
        Assert.DoesNotContain("stored again", output, StringComparison.Ordinal);
    }
}
