using Baton.Core.Metadata;
using Baton.Core.Mirror;
using Baton.Core.Replication;

namespace Baton.Core.Tests.Transactions.Model;

/// <summary>One cluster: its role, its metadata with the coordinator, and the partitions of the output topic.</summary>
internal sealed class Region
{
    private readonly TransactionWorld _world;
    private readonly int _clockOffsetMs;

    public Region(TransactionWorld world, string id, int clockOffsetMs)
    {
        (_world, Id, _clockOffsetMs) = (world, id, clockOffsetMs);
        (Metadata, Coordinator) = (new MetadataLog(world), new ModelCoordinator(world, this));
        Partitions = [.. Enumerable.Range(0, TransactionWorld.OutputPartitions).Select(p => new ModelPartition(world, this, p))];
    }

    public string Id { get; }

    public MetadataLog Metadata { get; }

    public ModelCoordinator Coordinator { get; }

    public IReadOnlyList<ModelPartition> Partitions { get; }

    public ReplicateStanding Standing { get; private set; } = new(0, false) { Mirror = new MirrorStanding(TopicFilter.All, null, []) };

    public MirrorStanding Role => Standing.Mirror!;

    public bool HasSecondary => Role.Secondaries.Count > 0;

    public DateTimeOffset Date =>
        DateTimeOffset.UnixEpoch.AddDays(20_000).AddMilliseconds((_world.Scheduler.Now * TransactionWorld.MsPerTick) + _clockOffsetMs);

    public bool AcceptsWrites(MetadataState state) => Role.Source is null && MirrorAccess.CheckWrite(Standing, state.Mirror) is null;

    public void Configure(MirrorStanding role) => Standing = Standing with { Version = Standing.Version + 1, Mirror = role };

    /// <summary>Becomes the primary, of <paramref name="secondary"/> after a switchover, and alone after a forced promotion.</summary>
    public void Lead(Region? secondary)
    {
        Configure(Role with { Source = null, PrimarySince = Standing.Version + 1, TookOver = secondary is not null });
        Serve(secondary);
    }

    public void Serve(Region? secondary)
    {
        Configure(Role with { Peers = secondary is null ? [] : [new MirrorPeer(secondary.Id, "", null, null)] });
        Metadata.AckedLsn = 0;
        foreach (var partition in Partitions)
        {
            partition.AckedLsn = -1;
        }
    }

    public void Follow(Region primary) =>
        Configure(Role with { Source = primary.Id, HandingOverTo = null, Peers = [new MirrorPeer(primary.Id, "", null, null)] });

    /// <summary>Under RPO 0, waits for the secondary. False if that is late, or has become the primary.</summary>
    public async Task<bool> ConfirmAsync(Func<bool> isMirrored) => _world.Mode != Mirroring.Synchronous
        || await _world.Scheduler.Until(() => Role.Source is null && (!HasSecondary || isMirrored()), 40);

    /// <summary>Appends to the metadata. False if that has not become durable under the same leader.</summary>
    public Task<bool> WriteAsync(string kind, IReadOnlyList<MetadataCommand> commands)
    {
        if (commands.Count > 0)
        {
            _world.Note(kind, $"{this}: {string.Join("; ", commands.Select(_world.Shown))}");
            Metadata.Append(Date, commands);
        }

        return Metadata.SettleAsync();
    }

    /// <summary>The same in batches that end anywhere, as those of a long list do. Any of them may be the last before a fault.</summary>
    public async Task<bool> WriteInBatchesAsync(string kind, IReadOnlyList<MetadataCommand> commands)
    {
        var (scheduler, term, version) = (_world.Scheduler, Metadata.Term, Standing.Version);
        for (var written = 0; written < commands.Count;)
        {
            var count = scheduler.Chance(40) ? scheduler.Random.Next(1, commands.Count - written + 1) : commands.Count - written;
            if (Metadata.Term != term || Standing.Version != version || !await WriteAsync(kind, [.. commands.Skip(written).Take(count)]))
            {
                return false;
            }

            written += count;
            if (written < commands.Count)
            {
                _world.Interrupt(this, kind);
            }
        }

        return true;
    }

    public override string ToString() => Id;
}
