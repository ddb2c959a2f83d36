using Baton.Core.Coordination.Transactions;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Wal;
using Baton.Core.Runtime.Errors;
using Baton.Node.Http.PartitionApi;
using Baton.Node.Log.Readers;
using Baton.Node.Runtime.Settings;
using Baton.Node.Tests.Coordination.Transactions;
using Baton.Node.Tests.Harness;
using Baton.Node.Tests.Log.Retention;
using Baton.Storage.Wal;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Options;

namespace Baton.Node.Tests.Kafka;

/// <summary>Reads that take longer than a request.</summary>
public sealed class FetchProgressTests(NodeFixture fixture) : IClassFixture<NodeFixture>
{
    [Fact]
    public async Task A_new_leader_knows_the_outcomes_of_long_transactions_without_reading_to_their_markers()
    {
        await using var scene = await PartitionScene.StartAsync(fixture);
        var log = new TestPartition(() => scene.Leader, scene.Channel);
        await log.WriteAsync(Txn.Of(1), "a=aborted");
        await log.WriteAsync(Txn.Of(2), "a=committed");
        for (var i = 0; i < 8; i++)
        {
            await scene.ProduceAsync(new Message("k", new string('x', 500_000)));
        }

        await log.MarkAsync(Txn.Of(1), commit: false);
        await log.MarkAsync(Txn.Of(2), commit: true);
        await scene.Leader.FlushAsync();
        await scene.Leader.CheckpointAsync();
        await scene.FailOverAsync();
        scene.Calls.Reset();

        Assert.Equal("committed", Assert.Single((await scene.FetchAsync(0, maxBytes: 1)).Messages).Value);
        Assert.InRange(scene.Calls.ReadBytes, 1, 2_000_000);
    }

    [Fact]
    public async Task Without_an_index_a_cancelled_scan_is_continued_by_the_next_fetch()
    {
        var batch = new WalRecord { Type = WalRecordType.KafkaBatch, TimeTick = 1, TxnId = 7 };
        var (marker, recent) = (new TransactionMarker(7, 1, Commit: true).ToRecord(2, 1), new RecentOutcomes());

        await Assert.ThrowsAsync<OperationCanceledException>(FetchAsync);
        await Assert.ThrowsAsync<OperationCanceledException>(FetchAsync);
        Assert.True(await FetchAsync());

        Task<bool?> FetchAsync() =>
            new TransactionOutcomes((from, _, _) => TenAsync(from), 30, recent).IsCommittedAsync(new(1, 1, batch), default).AsTask();

        async IAsyncEnumerable<WalEntry> TenAsync(long from)
        {
            await Task.Yield();
            for (var lsn = from; lsn <= 30; lsn++)
            {
                yield return lsn < from + 10 ? new WalEntry(lsn, 1, lsn == 30 ? marker : batch) : throw new OperationCanceledException();
            }
        }
    }

    [Fact]
    public async Task A_partition_whose_storage_hangs_holds_no_other_and_its_reads_finish_for_later_requests()
    {
        var (slow, fast) = (NodeFixture.NewChannel(), NodeFixture.NewChannel());
        var storage = new HeldReads(slow);
        await using var plane = await TestControlPlane.StartAsync(fixture);
        plane.Assign("n", term: 1, slow, fast);
        await using var node = await TestNode.StartAsync(
            fixture, plane, "n", b => b.Services.AddSingleton<ILogInterceptor>(storage),
            ("Node:SlowReadMs", "100"), ("Node:MaxRecentBytes", "0"));
        foreach (var channel in new[] { slow, fast })
        {
            await node.LeadsAsync(channel, 1);
            await node.AppendAsync(channel, "message");
        }

        await node.FlushAsync();
        storage.Held = new(TaskCreationOptions.RunContinuationsAsynchronously);
        var withoutTerm = TestNode.OkAsync<OffsetsAnswer>(node.PostAsync("channels/offsets", new OffsetsRequest([new(slow, 1)])));
        await Eventually.HoldsAsync(async () => await FetchAsync() is [{ Error: ApiErrorCode.Unavailable }, { Bytes: > 0 }], "a fetch");
        await Eventually.HoldsAsync(
            async () => await LookUpAsync() is [{ Error: ApiErrorCode.Unavailable, IsSlow: true }, { Lsn: 1 }], "a lookup");

        storage.Held.SetResult();

        await Eventually.HoldsAsync(async () => await FetchAsync() is [{ Bytes: > 0 }, _], "the slow fetch has finished");
        await Eventually.HoldsAsync(async () => await LookUpAsync() is [{ Lsn: 1 }, _], "the slow lookup has finished");
        Assert.Equal(1, (await withoutTerm).Channels[0].Lsn);

        async Task<IReadOnlyList<FetchedChannel>> FetchAsync()
        {
            var reads = await node.FetchAsync(new FetchRequest([new(slow, 1, Term: 1), new(fast, 1, Term: 1)]));
            return [.. reads.Select(read => read.Head)];
        }

        async Task<IReadOnlyList<FoundOffset>> LookUpAsync() => (await TestNode.OkAsync<OffsetsAnswer>(
            node.PostAsync("channels/offsets", new OffsetsRequest([new(slow, 0, Term: 1), new(fast, 0, Term: 1)])))).Channels;
    }

    [Fact]
    public async Task A_slow_read_runs_once_within_a_budget_and_ends_when_nobody_asks_for_it()
    {
        var (result, started) = (new TaskCompletionSource<string>(), new List<CancellationToken>());
        using var reads = new SlowReads(Options.Create(new NodeSettings()), TestMachine.Time);
        foreach (var key in new[] { "wanted", "abandoned", "beyond the budget" })
        {
            Assert.Null(await AskAsync(key));
        }

        await TestMachine.AdvanceAsync(TimeSpan.FromSeconds(20));
        Assert.Null(await AskAsync("wanted"));
        Assert.Equal([false, false, true], started.Select(ct => ct.IsCancellationRequested));
        await TestMachine.AdvanceAsync(TimeSpan.FromSeconds(20));
        Assert.Equal([false, true, true], started.Select(ct => ct.IsCancellationRequested));
        result.SetResult("read");
        Assert.Equal("read, refreshed", await AskAsync("wanted"));

        async Task<string?> AskAsync(string key) =>
            (await reads.RunAsync<string>(key, SlowReads.BudgetBytes / 2, ReadAsync, new CancellationToken(canceled: true))).Result;

        Task<string> ReadAsync(string? earlier, CancellationToken ct)
        {
            started.Add(ct);
            return earlier is null ? result.Task : Task.FromResult($"{earlier}, refreshed");
        }
    }

    private sealed class HeldReads(string channel) : ILogInterceptor
    {
        public TaskCompletionSource? Held { get; set; }

        public async Task<T> CallAsync<T>(LogCall call, Func<Task<T>> send, CancellationToken ct)
        {
            var isHeld = call.Kind == LogCallKind.Read && call.Target.StartsWith(channel, StringComparison.Ordinal);
            await (isHeld && Held is { } held ? held.Task.WaitAsync(ct) : Task.CompletedTask);
            return await send();
        }
    }
}
