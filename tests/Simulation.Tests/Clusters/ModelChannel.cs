using System.Buffers.Binary;
using System.Text.Json;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Channels;
using Baton.Core.Log.Wal;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Protection;
using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Json;
using Baton.Core.Runtime.Time;
using Baton.Simulation.Tests.Cuts;
using Baton.Simulation.Tests.Transactions;

namespace Baton.Simulation.Tests.Clusters;

/// <summary>How far the secondary has a log, under which configuration version and when it said so, and whether it has more.</summary>
internal sealed record SecondaryAck(long Lsn, long Version, long HeardAt = 0, bool HasTail = false)
{
    public static SecondaryAck None { get; } = new(0, 0);
}

/// <summary>One node's leadership of one channel in one term: the real machine over a <see cref="ModelLog"/>.</summary>
internal sealed class ModelChannel(World world, SimNode node, Ledger ledger, long term) : ILeader
{
    private long _exclusiveLsn;
    private bool _isRestored;

    /// <summary>The records that it does not know to be durable.</summary>
    public Queue<Entry> Pending { get; } = [];

    public SimNode Node => node;

    public Ledger Ledger => ledger;

    public long Term => term;

    public ChannelMachine Machine { get; private set; } = new(node.Region.Id, ledger.Channel);

    public long LastLsn => Machine.LastLsn;

    public long DurableLsn { get; private set; }

    /// <summary>The metadata behind the last append.</summary>
    public MetadataState Head { get; private set; } = MetadataState.Empty;

    public MetadataState Durable => ledger.StateAt(DurableLsn);

    public Coordinator Coordinator => field ??= new Coordinator(world, this);

    public CutSource Cuts => field ??= new CutSource(world, this);

    public PartitionCut Cut => field ??= new PartitionCut(world, this);

    public SmallGapBound GapBound { get; } = new();

    /// <summary>Null until it is open.</summary>
    public ReadWatermark? Watermark { get; private set; }

    public SecondaryAck Ack { get; set; } = SecondaryAck.None;

    public bool HasEnded { get; private set; }

    public bool IsOpen => Watermark is not null && !HasEnded;

    /// <summary>It is open, and no exclusive record is in flight.</summary>
    public bool IsServing => IsOpen && DurableLsn >= _exclusiveLsn;

    private bool IsMetadata => ledger == node.Region.Metadata;

    private ModelLog Log => field ??= new(world, this);

    public async Task<bool> OpenAsync()
    {
        if (!await Log.OpenAsync())
        {
            return false;
        }

        Watermark = new(Machine.LastLsn, Machine.LastConfirmedLsn);
        world.Note(_isRestored ? "restored" : "opened")?.Add($"{this}");
        if ((_isRestored || IsMetadata) && ledger.LastLsn == Machine.LastLsn)
        {
            var isSame = IsMetadata ? Head.Equals(ledger.State) : Machine.Describe() == ledger.Machine.Describe();
            world.Check(Invariant.ReplayEqualsLive, isSame, () => $"{this} differs after a takeover");
        }

        return !HasEnded;
    }

    public void End(string reason)
    {
        if (!HasEnded)
        {
            HasEnded = true;
            world.Note("ended")?.Add($"{this}: {reason}");
        }
    }

    public Prepared<T> Put<T>(Prepared<T> prepared)
        where T : class
    {
        Append(prepared.Records);
        _exclusiveLsn = prepared.Exclusive ? Machine.LastLsn : _exclusiveLsn;
        return prepared;
    }

    /// <summary>Appends records. For the metadata, <paramref name="commands"/> saves decoding them.</summary>
    public void Append(IReadOnlyList<WalRecord> records, IReadOnlyList<MetadataCommand>? commands = null)
    {
        if (records.Count > 0 && !HasEnded)
        {
            Log.StartWriting();
        }

        for (var i = 0; i < records.Count && !HasEnded; i++)
        {
            Apply(Machine.LastLsn + records[i].Positions, records[i], commands?[i]);
            Watermark!.Appended(Machine.LastLsn, Machine.LastConfirmedLsn);
        }
    }

    /// <summary>Whether the log becomes durable through <paramref name="lsn"/> under this leader.</summary>
    public async Task<bool> SettleAsync(long lsn) => await node.Actor.Until(() => HasEnded || DurableLsn >= lsn) && !HasEnded;

    /// <summary>Under RPO 0, waits for the secondary. A cluster that has lost the role <paramref name="before"/> still does.</summary>
    public async Task<bool> ConfirmAsync(long lsn, PairRole before) =>
        await node.Actor.Until(() => Ack.Lsn >= lsn || !node.Waits(node.Role is not PairRole.Secondary ? node.Role : before), 40);

    /// <summary>Asks storage whether the channel still has this term.</summary>
    public Task<bool> StillLeadsAsync() => Log.IsCurrentAsync();

    /// <summary>Appends to the metadata, and waits until that and all before it is durable.</summary>
    public Task<bool> WriteAsync(string kind, IReadOnlyList<MetadataCommand> commands)
    {
        if (commands.Count > 0 && !HasEnded)
        {
            var request = new AppendRequest([.. commands.Select(c => new MessageBody(MetadataCodec.Encode(c)))]);
            var prepared = Machine.PrepareAppend(request, node.Actor.Now);
            Assert.Null(prepared.Error);
            Append(prepared.Records, commands);
            world.Note(kind)?.Add($"{this}: {string.Join("; ", commands.Select(world.Trace!.Shown))}");
        }

        return SettleAsync(Machine.LastLsn);
    }

    /// <summary>The same in batches that end anywhere, as those of a long list do. Any of them may be the last before a fault.</summary>
    public async Task<bool> WriteInBatchesAsync(string kind, IReadOnlyList<MetadataCommand> commands)
    {
        var (scheduler, version) = (world.Scheduler, node.Standing.Version);
        for (var written = 0; written < commands.Count;)
        {
            var splits = scheduler.Chance(kind != "sync" || world.AwaitsHalfSync ? 50 : 10);
            var count = splits ? scheduler.Random.Next(1, commands.Count - written + 1) : commands.Count - written;
            if (node.Standing.Version != version || !await WriteAsync(kind, [.. commands.Skip(written).Take(count)]))
            {
                return false;
            }

            written += count;
            if (written < commands.Count && world.Interrupt(node, kind))
            {
                return false;
            }
        }

        return true;
    }

    public override string ToString() => $"{node.Id}/{ledger.Channel}:{term}@{Machine.LastLsn}";

    public void NoteDurable(long lsn)
    {
        (DurableLsn, ledger.PublishedLsn) = (lsn, Math.Max(lsn, ledger.PublishedLsn));
        while (Pending.TryPeek(out var next) && next.Lsn <= DurableLsn)
        {
            ledger.Note(Pending.Dequeue());
        }

        node.LearnMetadata(IsMetadata ? lsn : 0);
    }

    private void Apply(long lsn, WalRecord record, MetadataCommand? command)
    {
        Machine.Apply(lsn, record);
        Cut.Commits.Apply(lsn, record, Machine);
        if (IsMetadata)
        {
            command ??= MetadataCodec.Decode(record.Payload.Span);
            Assert.Null(MetadataRules.Check(Head, command));
            Head = Head.Apply(lsn, TimeTicks.ToInstant(record.TimeTick), command);
        }

        Pending.Enqueue(new Entry(lsn, term, record, Head));
    }

    /// <summary>A snapshot of this channel.</summary>
    public byte[] Encode(ChannelMachine of, MetadataState state, PendingCommits commits)
    {
        var run = commits.First(node.Metadata) is null || world.Fault == PlantedFault.SnapshotForgetsCommits ? null : commits.Merged;
        var machine = of.EncodeSnapshot();
        var rest = IsMetadata ? MetadataSnapshot.Encode(state) : JsonSerializer.SerializeToUtf8Bytes(run, BatonJson.Options);
        byte[] content = [0, 0, 0, 0, .. machine, .. rest];
        BinaryPrimitives.WriteInt32LittleEndian(content, machine.Length);
        return content;
    }

    public void Restore(ReadOnlyMemory<byte> snapshot)
    {
        var (content, length) = (snapshot[4..], BinaryPrimitives.ReadInt32LittleEndian(snapshot.Span));
        var machine = ChannelMachine.TryRestore(node.Region.Id, ledger.Channel, content[..length].ToArray(), out var problem);
        var head = IsMetadata ? MetadataSnapshot.TryDecode(content[length..].ToArray(), out problem) : Head;
        Assert.True(machine is not null && head is not null, problem);
        (Machine, Head, _isRestored) = (machine, head, true);
        Cut.Commits = new(IsMetadata ? null : JsonSerializer.Deserialize<MarkerRun>(content[length..].Span, BatonJson.Options));
    }
}
