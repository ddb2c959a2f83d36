using System.Text;
using Baton.Core.Http.Messages;
using Baton.Node.Monitoring.Lag;
using Baton.Node.Tests.Harness;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.JournalFormats;
using Baton.Storage.Wal.Takeover;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Node.Tests.Repair;

/// <summary>Journal segments, open, sealed and compacted segments, snapshots and their copies, each in a cluster of its own.</summary>
public sealed class EveryBlobTests(NodeFixture fixture, ITestOutputHelper output) : IClassFixture<NodeFixture>
{
    private const string Copied = "copied", Compacted = "compacted", Idle = "idle";

    private static readonly string[] Channels = [Copied, Compacted, Idle];

    [Theory, Tier(Tier.Gate)]
    [InlineData(false)]
    [InlineData(true)]
    public async Task Each_blob_costs_only_the_records_that_the_repair_reports(bool deletes)
    {
        var kinds = new SortedSet<string>(StringComparer.Ordinal);
        for (int nth = 0, count = 1; nth < count; nth++)
        {
            await using var scene = await RepairScene.StartAsync(fixture);
            var written = await FillAsync(scene);
            var blobs = await BlobsAsync(scene.Storage);
            ((var container, var blob), count) = (blobs[Math.Min(nth, blobs.Count - 1)], blobs.Count);
            output.WriteLine(blob);
            kinds.Add(Path.GetExtension(blob));
            await (deletes ? container.DeleteAsync(blob, default) : RepairScene.DamageAsync(container, blob));

            await scene.OpenAsync(Channels);

            var closed = Channels.Where(c => scene.Channels.Find(c) is null).ToList();
            Assert.Empty(closed.Except(scene.Problems.Select(p => p.Subject), StringComparer.Ordinal));
            foreach (var channel in closed)
            {
                Assert.True(blob.StartsWith(JournalFormat.Folder, StringComparison.Ordinal)
                    ? deletes || closed.Count == 1
                    : blob.StartsWith(channel, StringComparison.Ordinal) && container == scene.Storage.Segments);
            }

            var repairs = await scene.RepairAsync();
            foreach (var channel in Channels)
            {
                var repair = repairs.SingleOrDefault(r => r.Channel == channel);
                output.WriteLine($"  {channel}: {string.Join("; ", repair?.Effects(inOffsets: false) ?? [])}");
                var lost = (repair?.Lost ?? []).Append(repair?.Skipped).ToList();
                var kept = written[channel].Where(m => !lost.Exists(r => m.Lsn >= r?.FirstLsn && m.Lsn <= r.LastLsn)).ToList();
                Assert.True(kept.Count == written[channel].Count() || (channel != Copied && container == scene.Storage.Segments));
                var next = await scene.Leader.AppendAsync(channel, "next");
                foreach (var m in written[channel])
                {
                    Assert.True(next.FirstLsn > m.Lsn);
                }

                Assert.Equal(kept.Select(m => m.Text).Append("next"), await scene.Leader.TextsAsync(channel));
                Assert.EndsWith($"=next |{next.LastLsn}", await scene.Partition(channel).ConsumeAsync(), StringComparison.Ordinal);
                var lag = await new PartitionLagReader(scene.Channels.Partition(channel), TestMachine.Time).MeasureAsync([1], default);
                Assert.Equal(kept.Count + 1, lag.Lags[0].Messages);
            }

            await scene.FollowsAsync(Copied);
        }

        Assert.Equal(".cmp .copy .seg .snap", string.Join(' ', kinds));
    }

    private static async Task<ILookup<string, (long Lsn, string Text)>> FillAsync(RepairScene scene)
    {
        var written = new List<(string Channel, long Lsn, string Text)>();
        scene.Replicated.Add(Copied);
        await scene.OpenAsync(Channels);
        var journal = scene.Leader.Services.GetRequiredService<NodeJournal>();
        await WriteAsync();
        await scene.CompactAsync(Compacted);
        await journal.Current!.Writers.Single(w => w.Channel == Copied).RollAsync();
        await scene.Channels.Led(Copied).Snapshots.WriteAsync(default);
        await WriteAsync();
        await scene.Leader.FlushAsync();
        await WriteAsync();
        await journal.Current.CheckpointAsync(rolls: true);
        await WriteAsync();
        await scene.FollowsAsync(Copied);

        // As in a crash, what is in memory is gone.
        await Task.WhenAll(Channels.Select(channel => scene.Channels.CloseAsync(channel, 1)));
        await journal.Current.DisposeAsync();
        return written.ToLookup(w => w.Channel, w => (w.Lsn, w.Text), StringComparer.Ordinal);

        async Task WriteAsync()
        {
            foreach (var channel in new[] { Copied, Compacted, Copied, Compacted })
            {
                var text = $"message {written.Count}".PadRight(1_000, '.');
                var request = new AppendRequest([new MessageBody(Encoding.UTF8.GetBytes(text), Key: text[..10])]);
                var response = await TestNode.OkAsync<AppendResponse>(scene.Leader.PostAsync($"channels/{channel}/messages", request));
                written.Add((channel, response.LastLsn, text));
            }
        }
    }

    private static async Task<List<(IAppendBlobs Container, string Blob)>> BlobsAsync(IWalStorage storage) =>
    [
        .. (await storage.Segments.ListAsync("", default)).Select(blob => (storage.Segments, blob)),
        .. (await storage.Snapshots.ListAsync("", default)).Select(blob => (storage.Snapshots, blob)),
    ];
}
