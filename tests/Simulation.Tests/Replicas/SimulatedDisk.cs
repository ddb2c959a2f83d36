using Baton.Core.Log.Wal;
using Baton.Simulation.Tests.Clusters;
using Baton.Simulation.Tests.Runtime;
using Baton.Storage.Disks;
using Baton.Storage.Replicas;
using Microsoft.Extensions.Logging.Abstractions;

namespace Baton.Simulation.Tests.Replicas;

/// <summary>A node's disk. Calls take time, some writes fail half done, and a restart may find it damaged.</summary>
internal sealed class SimulatedDisk(World world, SimNode node) : IReplicaDisk
{
    private ModelReplicaDisk _files = new();

    public bool Exists => true;

    /// <summary>It has had records of another log.</summary>
    public bool WasForged { get; private set; }

    /// <summary>It has had a wrong byte, so a replica may find out at any time that it has less than it thought.</summary>
    public bool WasCorrupted { get; private set; }

    private Scheduler Scheduler => world.Scheduler;

    /// <summary>Takes over the files of the node's last process, within this step.</summary>
    public void Inherit(SimulatedDisk before, bool hasHostCrashed)
    {
        (_files, WasForged, WasCorrupted) = (before._files.Crash(hasHostCrashed), before.WasForged, before.WasCorrupted);
        if (Scheduler.Chance(40))
        {
            Scheduler.Start(ForgeTailsAsync());
        }
        else if (Scheduler.Chance(30) && _files.List().Where(f => f.Value > 1).ToList() is [_, ..] files)
        {
            var (file, length) = Scheduler.Pick(files);
            world.Note("corrupt disk")?.Add(node.Id);
            _files.Write(file, Scheduler.Random.NextInt64(1, length), [new byte[] { 0xA5 }]);
            WasCorrupted = true;
        }
    }

    public async Task<T> RunAsync<T>(Func<T> calls)
    {
        await node.Actor.Sleep(0, Scheduler.Chance(world.Network.FaultPercent) ? 30 : 1);
        _files.FailsWrites = Scheduler.Chance(world.Network.FaultPercent / 2);
        return calls();
    }

    public IReadOnlyDictionary<int, long> List() => _files.List();

    public (long TotalBytes, long FreeBytes) Measure() => _files.Measure();

    public void Write(int file, long offset, IReadOnlyList<ReadOnlyMemory<byte>> pieces) => _files.Write(file, offset, pieces);

    public void Read(int file, IEnumerable<(int Offset, byte[] Target)> ranges) => _files.Read(file, ranges);

    public void Flush(int file) => _files.Flush(file);

    public void Delete(int file) => _files.Delete(file);

    public void Acquire() => _files.Acquire();

    public void Dispose() => _files.Dispose();

    /// <summary>Gives each replica a valid tail of other records, with the same LSNs and terms.</summary>
    private async Task ForgeTailsAsync()
    {
        using var store = new ReplicaStore(_files, new ReplicaLogOptions { Fsync = ReplicaFsync.Never }, node.Actor, NullLogger.Instance);
        await store.OpenAsync();
        foreach (var log in store.Logs)
        {
            var (lastLsn, entries) = (log.LastLsn, node.Region.Channels[log.Channel].Entries);
            await log.TruncateAsync(Math.Max(log.FirstLsn - 1, lastLsn - Scheduler.Random.Next(10)));
            foreach (var entry in entries.Where(e => e.FirstLsn == log.LastLsn + 1 && e.Lsn <= lastLsn))
            {
                var payload = entry.Record.Type == WalRecordType.KafkaBatch ? new byte[entry.Record.Payload.Length] : entry.Record.Payload;
                var forged = entry.Record with { TimeTick = entry.Record.TimeTick + 1, Payload = payload };
                await log.AppendAsync(entry.Term, WalBatchCodec.Encode(entry.FirstLsn, [forged]));
                world.Note("forged")?.Add($"{node.Id}/{log.Channel}@{entry.Lsn}");
                WasForged = true;
            }
        }
    }
}
