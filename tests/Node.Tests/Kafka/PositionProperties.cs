using Baton.Core.Coordination.Transactions;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Wal;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Errors;
using Baton.Node.Cluster;
using Baton.Node.Tests.Coordination.Transactions;
using Baton.Node.Tests.Harness;
using Baton.Node.Tests.Log.Retention;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Node.Tests.Kafka;

/// <summary>Random histories of transactions, gaps, cleanups and failovers, against the list of the messages that were written.</summary>
public sealed class PositionProperties(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    private const int Steps = 80;

    public static TheoryData<int> Runs() => [.. Enumerable.Range(1, Sampled.Count(4, all: 30))];

    [Theory, Tier(Tier.Gate)]
    [MemberData(nameof(Runs))]
    public async Task A_consumer_is_out_of_range_only_if_it_missed_a_message_and_otherwise_stops_exactly_at_the_end(int seed)
    {
        await using var scene = await PartitionScene.StartAsync(fixture);
        var history = new History(scene, new Random(Seeds.First + seed));
        for (var step = 0; step < Steps; step++)
        {
            await history.StepAsync();
            await history.CheckAsync(Isolation.All);
            await history.CheckAsync(Isolation.Committed);
        }
    }

    private sealed record Written(long Offset, string Key, long TxnId)
    {
        /// <summary>A message that is deleted while its transaction is open counts as missed, whatever the outcome.</summary>
        public bool IsAborted { get; set; }

        public override string ToString() => $"{Offset}:{Key}=v";
    }

    private sealed class History(PartitionScene scene, Random random)
    {
        private readonly TestPartition _log = new(() => scene.Leader, scene.Channel);
        private readonly List<Written> _messages = [];
        private readonly Dictionary<Txn, OpenTransaction> _open = [];
        private readonly Dictionary<Isolation, long> _ends = [];
        private int _transactions;

        private long Start => scene.Led.Log.StartLsn - 1;

        public Task StepAsync() => random.Next(16) switch
        {
            < 2 => ProduceAsync(),
            < 5 => ProduceInTransactionAsync(),
            < 10 => EndTransactionAsync(),
            10 => AppendGapAsync(),
            11 => CleanAsync("retention.ms=900000"),
            12 => CompactAsync(),
            13 => scene.Led.Partition!.Kafka.DeleteMessagesAsync(
                Math.Max(1, _ends.GetValueOrDefault(Isolation.All) + 1 - random.Next(6)), default),
            _ => FailOverAsync(),
        };

        public async Task CheckAsync(Isolation isolation)
        {
            var end = await _log.OffsetAsync(-1, isolation);
            Assert.InRange(end, Math.Max(Start, _ends.GetValueOrDefault(isolation)), await _log.OffsetAsync(-1, Isolation.All));
            _ends[isolation] = end;
            var visible = _messages.FindAll(m => isolation == Isolation.All || !m.IsAborted);
            var lastDeleted = _messages.FindLast(m => m.Offset < Start && !m.IsAborted)?.Offset ?? -1;
            Assert.Equal(Start, await _log.OffsetAsync(ChannelTime.Earliest, isolation));
            Assert.Equal(Start, (await scene.FetchAsync(end, isolation)).Head.FirstLsn - 1);
            Assert.Equal(ApiErrorCode.RangeNotSatisfiable, (await scene.FetchAsync(lastDeleted, isolation)).Head.Error);

            var stable = isolation == Isolation.All || _open.Count == 0 ? long.MaxValue : _open.Values.Min(t => t.FirstLsn - 1);
            foreach (var from in new[] { lastDeleted + 1, random.NextInt64(lastDeleted + 1, end + 1) })
            {
                var first = Math.Max(from, Start);
                var expected = visible.Where(m => m.Offset >= first && m.Offset < stable).Select(m => $"{m}").Append($"|{end}");
                Assert.Equal(string.Join(' ', expected), await _log.ConsumeAsync(isolation, from, random.Next(1, 1_000)));
            }
        }

        private string Key() => $"k{random.Next(4)}";

        private async Task ProduceAsync()
        {
            var (first, second) = (Key(), Key());
            var lsn = (await scene.ProduceAsync(new(first, "v"), new(second, "v"))).FirstLsn;
            _messages.AddRange([new(lsn - 1, first, 0), new(lsn, second, 0)]);
        }

        private Txn AnyTransaction(int newOnes) =>
            _open.Keys.ElementAtOrDefault(random.Next(_open.Count + newOnes)) ?? Txn.Of(++_transactions);

        private async Task ProduceInTransactionAsync()
        {
            var (txn, first, second) = (AnyTransaction(newOnes: 1), Key(), Key());
            var offset = await _log.WriteAsync(txn, $"{first}=v {second}=v");
            _messages.AddRange([new(offset, first, txn.Id), new(offset + 1, second, txn.Id)]);
            _open[txn] = new(txn.Id, txn.ProducerId, _open.GetValueOrDefault(txn)?.FirstLsn ?? offset + 1, offset + 2);
        }

        private async Task EndTransactionAsync()
        {
            var (txn, commits) = (AnyTransaction(newOnes: 0), random.Next(2) == 0);
            await _log.MarkAsync(txn, commits);
            _open.Remove(txn);
            _messages.FindAll(m => m.TxnId == txn.Id && m.Offset >= Start).ForEach(m => m.IsAborted = !commits);
        }

        // As a secondary gets it. The channel is no partition, so it still takes the test's writes.
        private async Task AppendGapAsync()
        {
            scene.Leader.Services.GetRequiredService<HeardStanding>()
                .Hear(new ReplicateStanding(1, Replicates: false) { Mirror = new(TopicFilter.All, "a", []) { IsRedacted = true } });
            var end = (await scene.Led.Partition!.PositionAsync(0)).End;
            var gap = new LogGap(end.Lsn, []) { Open = [.. _open.Values] }.ToRecord(end.Lsn, end.Lsn + LogGap.LsnsPerEpoch, end.TimeTick);
            await await scene.Led.Partition!.Writes.AppendMirroredAsync(
                WalBatchCodec.Decode(WalBatchCodec.Encode(end.Lsn + 1, [gap])), version: 1);
        }

        private Task CleanAsync(string configs)
        {
            scene.Configure(configs);
            scene.Time.Skew += TimeSpan.FromMinutes(10);
            return scene.CleanAsync();
        }

        private async Task CompactAsync()
        {
            await CleanAsync("cleanup.policy=compact segment.ms=1 min.cleanable.dirty.ratio=0");
            var left = (await _log.ConsumeAsync(Isolation.All, Start)).Split(' ');
            foreach (var gone in _messages.FindAll(m => m.Offset >= Start && !left.Contains($"{m}", StringComparer.Ordinal)))
            {
                Assert.True(gone.IsAborted || _messages.Exists(m => m.Offset > gone.Offset && m.Key == gone.Key && !m.IsAborted));
                _messages.Remove(gone);
            }
        }

        private async Task FailOverAsync()
        {
            await (random.Next(3) switch { 0 => scene.Leader.CheckpointAsync(), 1 => scene.ReleaseAsync(), _ => Task.CompletedTask });
            await scene.FailOverAsync();
        }
    }
}
