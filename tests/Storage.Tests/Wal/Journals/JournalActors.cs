using System.Collections.Concurrent;
using Baton.Core.Cluster;
using Baton.Storage.Tests.Wal.Interleaving;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Calls;
using Baton.Storage.Wal.Store;
using Baton.Storage.Wal.Writers;

namespace Baton.Storage.Tests.Wal.Journals;

/// <summary>What the actors of a <see cref="JournalSchedule"/> do, and everything that they were told.</summary>
internal sealed class JournalActors(Func<WalOptions> options, bool switchesKinds)
{
    public static readonly string[] Channels = ["a", "b", MetadataChannel.Name];

    private readonly ConcurrentQueue<(string Channel, long Lsn, string Text, long? Term)> _seen = new();
    private readonly ConcurrentQueue<(string Channel, long Lsn, long Term)> _acknowledged = new();
    private readonly ConcurrentQueue<string> _refused = new();
    private long _term;

    public int Acknowledged => _acknowledged.Count;

    public int Refused => _refused.Count;

    /// <summary>Takes channels over, writes, flushes, checkpoints, trims, reads and closes, in an order that the seed gives.</summary>
    public async Task LeadAsync(IWalStorage storage, string name, int seed)
    {
        var random = new Random(seed);
        var led = new SortedDictionary<string, LedLog>(StringComparer.Ordinal);
        await using var node = new JournalNode(storage, options());
        var (disk, moves) = (node.AddDisk(), new Random(~seed));
        for (var (step, steps) = (0, random.Next(4, 16)); step < steps; step++)
        {
            node.Store.Wal.Options.LowLatency = switchesKinds && random.Next(3) > 0;
            string[] some = [.. Channels.Where(_ => random.Next(3) > 0)];
            LedLog[] open = [.. some.Where(led.ContainsKey).Select(c => led[c]).Where(l => !l.Writer.Ended.IsCompleted)];
            var (action, choice) = (led.Values.All(l => l.Writer.Ended.IsCompleted) ? 0 : random.Next(20), random.Next(4));
            var term = action < 2 ? Interlocked.Increment(ref _term) : 0;
            await (open.Length > 0 ? MoveUnflushedAsync(node, disk, open[0], moves.Next(12)) : Task.CompletedTask);
            await Task.WhenAll(action switch
            {
                < 2 => some.Select(c => MayEndAsync(async () =>
                {
                    var opened = await node.OpenAsync(c, term, writesState: choice > 0, replica: ReplicaOf(c, lag: step % 4));
                    See(c, opened.State);
                    lock (led)
                    {
                        led[c] = opened;
                    }
                })),
                < 11 => open.Select(l => AppendAsync(l.Writer.Channel, l.Writer.Term, $"{name}.{step}.{l.Writer.Channel}", l.Append)),
                < 13 => open.Take(2).Select(l => MayEndAsync(() => l.Writer.FlushAsync(CancellationToken.None))),
                < 16 => [MayEndAsync(() => choice == 0 ? node.Current.TrimAsync(null) : node.Current.CheckpointAsync(rolls: choice > 1))],
                < 18 => open.Take(1).Select(l => ReadAsync(node.Store, l.Writer.Channel, l.Writer.Manifest.FirstLsn)),
                < 19 => open.Take(1).Select(l => MayEndAsync(() => SnapshotAndTrimAsync(l))),
                _ => open.Take(1).Select(l => MayEndAsync(async () =>
                {
                    await l.Writer.DisposeAsync();
                    await l.Writer.FlushAsync(CancellationToken.None);
                    await node.Current.TrimAsync(null);
                })),
            });
        }
    }

    /// <summary>A leader of 0.10.0 that appends to the own log of a new channel.</summary>
    public Task LeadDirectlyAsync(IWalStorage storage, string name, string channel) => MayEndAsync(async () =>
    {
        var term = Interlocked.Increment(ref _term);
        var log = new UnjournalledLog(storage, channel, term);
        var isCreated = await log.TryCreateAsync();
        for (var n = 0; n < 6 && isCreated; n++)
        {
            var text = $"{name}.{n}";
            await (n == 3 ? log.RollAsync() : Task.CompletedTask);
            try
            {
                var lsn = await log.AppendAsync(WalTestExtensions.Message(text));
                _seen.Enqueue((channel, lsn, text, term));
                _acknowledged.Enqueue((channel, lsn, term));
            }
            catch (WalFencedException)
            {
                _refused.Enqueue(text);
                return;
            }
        }
    });

    /// <summary>A process that leads nothing: it must see everything that was acknowledged before it began to read.</summary>
    public async Task WatchAsync(IWalStorage storage, int rounds)
    {
        await using var node = new JournalNode(storage, options());
        for (var round = 0; round < rounds; round++)
        {
            var channel = Channels[round % Channels.Length];
            var leastLsn = _acknowledged.Where(a => a.Channel == channel).Select(a => a.Lsn).DefaultIfEmpty().Max();
            await ReadAsync(node.Store, channel, 1, leastLsn);
            await ReplayMetadataAsync(node.Store);
            await MayEndAsync(() => node.Store.Directory.SweepAsync(CancellationToken.None));
        }
    }

    public async Task ReadAsync(WalStore store, string channel, long fromLsn, long leastLsn = 0)
    {
        await MayEndAsync(async () =>
        {
            await foreach (var entry in store.ReadAsync(channel, fromLsn, long.MaxValue, CancellationToken.None))
            {
                Assert.Equal(fromLsn++, entry.Lsn);
                _seen.Enqueue((channel, entry.Lsn, entry.Record.Text(), entry.Term));
            }

            Assert.True(fromLsn > leastLsn, $"a read of {channel} ended before LSN {leastLsn}, which was acknowledged");
        });
    }

    /// <summary>Compares all that anybody was told with the log as it is in the end.</summary>
    public void Check(string channel, IReadOnlyList<string> log)
    {
        Assert.Equal(log.Distinct(), log);
        Assert.Empty(log.Intersect(_refused));
        foreach (var seen in _seen.Where(s => s.Channel == channel).GroupBy(s => s.Lsn))
        {
            Every.Item(seen, s => Assert.Equal(s.Text, log.ElementAtOrDefault((int)s.Lsn - 1)));
            Assert.True(seen.Select(s => s.Term).OfType<long>().Distinct().Count() <= 1, $"{channel} {seen.Key} has changed its term");
        }
    }

    /// <summary>What a shortage of memory and a bad disk do.</summary>
    private static async Task MoveUnflushedAsync(JournalNode node, SparseDisk disk, LedLog led, int choice)
    {
        switch (choice)
        {
            case < 3:
                await node.Current.Spill.WriteAsync();
                await node.Spill.SweepAsync();
                break;
            case 3:
                disk.Files.Clear();
                break;
            case 4:
                led.Writer.Unflushed.DropBlocked();
                break;
            case 5:
                await MayEndAsync(() => led.Writer.FlushLoadedAsync(keepBytes: 0));
                break;
        }
    }

    private static async Task SnapshotAndTrimAsync(LedLog led)
    {
        if (await led.CaptureAsync(CancellationToken.None) is { Lsn: > 0 } snapshot)
        {
            await led.Writer.WriteSnapshotAsync(snapshot.Lsn, snapshot.Content, CancellationToken.None);
            await led.Writer.TrimAsync(snapshot.Lsn + 1, CancellationToken.None);
        }
    }

    // Damage is not among these: no order of calls may cause it.
    private static async Task MayEndAsync(Func<Task> action)
    {
        try
        {
            await action();
        }
        catch (Exception e) when (e is WalTermRefusedException or WalFencedException or WalTrimmedException
            or OperationCanceledException or WalFaultedException { InnerException: not WalDamagedException })
        {
            // The ways in which work may end when it is deposed, or calls are lost.
        }
    }

    private Task AppendAsync(string channel, long term, string text, Func<string, WalAppend> append) => MayEndAsync(async () =>
    {
        try
        {
            var queued = append(text);
            await queued.Durable;
            _seen.Enqueue((channel, queued.LastLsn, text, term));
            _acknowledged.Enqueue((channel, queued.LastLsn, term));
        }
        catch (WalFencedException)
        {
            _refused.Enqueue(text);
        }
    });

    /// <summary>As a node that starts. A read that meets a trim may fail, and is repeated.</summary>
    private Task ReplayMetadataAsync(WalStore store) => MayEndAsync(async () =>
    {
        const string Channel = MetadataChannel.Name;
        var (state, leastLsn) = (new LogState(), _acknowledged.Where(a => a.Channel == Channel).Select(a => a.Lsn).DefaultIfEmpty().Max());
        var before = await store.ReadManifestAsync(Channel, CancellationToken.None);
        try
        {
            await store.ReplayAsync(Channel, state.ReplayOf(Channel), CancellationToken.None);
        }
        catch (WalDamagedException)
        {
            Assert.NotEqual(before?.Revision, (await store.ReadManifestAsync(Channel, CancellationToken.None))?.Revision);
            return;
        }

        See(Channel, state);
        Assert.True(state.Texts.Count >= leastLsn, $"a replay of the metadata ended before LSN {leastLsn}, which was acknowledged");
    });

    /// <summary>The records that have been seen from the first on, without the last few.</summary>
    private List<string> ReplicaOf(string channel, int lag)
    {
        var seen = _seen.Where(s => s.Channel == channel).DistinctBy(s => s.Lsn).OrderBy(s => s.Lsn);
        return [.. seen.TakeWhile((s, index) => s.Lsn == index + 1).Select(s => s.Text).SkipLast(lag)];
    }

    private void See(string channel, LogState state)
    {
        foreach (var (index, text) in state.Texts.Index())
        {
            _seen.Enqueue((channel, index + 1, text, null));
        }
    }
}
