using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Functions.Metadata;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Store;

namespace Baton.Cluster.Tests.Metadata;

public sealed class LargeDeletionTests
{
    private const int Blobs = 3_500;

    [Fact]
    public Task A_log_that_outlasts_one_sweep_is_deleted_in_parallel_and_the_next_sweep_continues() =>
        TestCluster.RunAsync(new() { Nodes = 1, Gateways = 1, Settings = ["Wal:RetainDeletedMs=0"] }, async cluster =>
        {
            var sweep = cluster.A.ControlPlane.Service<DeletedLogSweep>();
            var logs = cluster.A.ControlPlane.Service<WalStore>();
            var segments = logs.Wal.Storage.Segments;
            await logs.CreateLogAsync("huge-0");
            await Task.WhenAll(Enumerable.Range(2, Blobs)
                .Select(lsn => segments.CreateAsync(new WalSegment(1, lsn).BlobName("huge-0"), default)));
            await sweep.RunAsync(default);
            cluster.A.Storage.Delay = call => TimeSpan.FromSeconds(call.Method == HttpMethod.Delete ? 2 : 0);

            await sweep.RunAsync(default);
            Assert.InRange((await segments.ListAsync("huge-0/", default)).Count, 1, Blobs / 2);

            await sweep.RunAsync(default);
            Assert.Empty(await segments.ListAsync("huge-0/", default));
        });
}
