using System.Text;
using Baton.Core.Http.Messages;
using Baton.Node.Tests.Harness;
using Baton.Node.Tests.Log.Retention;

namespace Baton.Node.Tests.Log.Compaction;

/// <summary>Random histories of writes, transactions, passes and failovers, against the list of what was acknowledged.</summary>
public sealed class CompactionProperties(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    private const int Steps = 60;

    public static TheoryData<int> Runs() => [.. Enumerable.Range(1, Sampled.Count(4, all: 60))];

    [Theory, Tier(Tier.Gate)]
    [MemberData(nameof(Runs))]
    public async Task A_compacted_log_reads_as_a_dictionary_of_the_same_writes(int seed)
    {
        // With few keys in memory, a segment takes several passes.
        await using var scene = await PartitionScene.StartAsync(fixture, ("Node:MaxCompactionKeys", seed % 2 == 0 ? "4" : "1000"));
        const string Configs = "cleanup.policy=compact min.cleanable.dirty.ratio=0 delete.retention.ms=90000";

        // With segments of several minutes, passes end inside a blob.
        scene.Configure($"{Configs} segment.ms={(seed % 4 < 2 ? 1 : 150_000)}");
        var history = new History(scene, new Random(Seeds.First + seed));
        for (var step = 0; step < Steps; step++)
        {
            await history.StepAsync();
            if (seed % 3 == 1 && step % 6 == 0)
            {
                await history.AddBallastAsync();
            }
        }

        await history.EndTransactionsAsync();
        await history.ProduceAsync([new Message("end", "end")]);
        scene.Time.Skew += TimeSpan.FromMinutes(3);
        for (var pass = 0; pass < 3; pass++)
        {
            await history.CleanAsync();
        }

        var live = History.Live(history.Committed).OrderBy(m => m.Offset).Select(History.Untimed);
        Assert.Equal(live, (await scene.ConsumeAsync(Isolation.All)).Select(History.Untimed));
        await scene.VerifyAsync();
    }

    private sealed class History(PartitionScene scene, Random random)
    {
        private readonly Dictionary<long, List<Message>> _open = [];
        private int _values;

        public List<Message> Committed { get; } = [];

        public static IEnumerable<Message> Live(IEnumerable<Message> messages) =>
            messages.GroupBy(m => m.Key).Select(k => k.MaxBy(m => m.Offset)!).Where(m => m.Value is not null);

        // Messages of the HTTP API have the time of their append.
        public static Message Untimed(Message message) => message with { Timestamp = 0 };

        public Task StepAsync() => random.Next(20) switch
        {
            < 7 => ProduceAsync([.. Enumerable.Range(0, random.Next(1, 6)).Select(_ => Next(random.Next(5) == 0))]),
            < 9 => AppendAsync(null),
            < 10 => BeginAsync(),
            < 13 when _open.Count > 0 => AppendAsync(AnyOpen()),
            < 15 when _open.Count > 0 => EndAsync(AnyOpen()),
            < 19 => CleanAsync(),
            _ => scene.FailOverAsync(),
        };

        public async Task ProduceAsync(Message[] messages)
        {
            var written = await scene.ProduceAsync(TestBatches.Of(messages, gzip: random.Next(2) == 0));
            Committed.AddRange(messages.Select((m, i) => m with { Offset = written.FirstLsn - 1 + i }));
        }

        /// <summary>Makes a compacted segment large enough to be reused.</summary>
        public async Task AddBallastAsync()
        {
            var message = new Message($"ballast{++_values}", new string('x', 66_000));
            Committed.Add(message with { Offset = (await scene.ProduceAsync(message)).FirstLsn - 1 });
        }

        public async Task EndTransactionsAsync()
        {
            while (_open.Count > 0)
            {
                await EndAsync(AnyOpen());
            }
        }

        public async Task CleanAsync()
        {
            scene.Time.Skew += TimeSpan.FromMinutes(1);
            await scene.CleanAsync();
            var read = await scene.ConsumeAsync(maxBytes: random.Next(1, 600));
            var stable = Committed.Where(m => m.Offset < scene.Led.Log.ConfirmedLsn).Select(Untimed).ToList();
            Assert.Subset(stable.ToHashSet(), read.Select(Untimed).ToHashSet());
            Assert.Equal(read.Select(m => m.Offset).Distinct().Order(), read.Select(m => m.Offset));
            Assert.Equal(Live(stable).ToHashSet(), Live(read.Select(Untimed)).ToHashSet());

            var overHttp = (await scene.Leader.ReadAsync(scene.Channel)).Messages.Where(m => m.Lsn <= scene.Led.Log.ConfirmedLsn);
            Assert.Equal(
                read.Select(m => (m.Offset, m.Key, m.Value ?? "")),
                overHttp.OrderBy(m => m.Lsn).Select(m => (m.Lsn - 1, m.Key, Encoding.UTF8.GetString(m.Payload))));

            var timestamp = random.Next(1_000);
            Assert.Equal(read.Find(m => m.Timestamp >= timestamp)?.Offset ?? -1, (await scene.ListOffsetsAsync(timestamp)).Lsn - 1);
            Assert.Equal(read.MaxBy(m => m.Timestamp)?.Offset ?? -1, (await scene.ListOffsetsAsync(-3)).Lsn - 1);
        }

        private Message Next(bool isTombstone) => new($"k{random.Next(12)}", isTombstone ? null : $"v{++_values}", random.Next(1_000));

        private long AnyOpen() => _open.Keys.ElementAt(random.Next(_open.Count));

        private async Task BeginAsync() => _open[await scene.BeginAsync()] = [];

        private async Task AppendAsync(long? txnId)
        {
            var message = Next(isTombstone: false);
            var written = await scene.AppendAsync(message.Key, message.Value!, txnId);
            (txnId is { } id ? _open[id] : Committed).Add(message with { Offset = written.FirstLsn - 1 });
        }

        private async Task EndAsync(long txnId)
        {
            var commits = random.Next(3) > 0;
            await scene.EndAsync(txnId, commits);
            _open.Remove(txnId, out var messages);
            Committed.AddRange(commits ? messages! : []);
        }
    }
}
