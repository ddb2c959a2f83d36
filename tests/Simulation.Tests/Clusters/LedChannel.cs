using System.Buffers.Binary;
using Baton.Core.Api;
using Baton.Core.Channels;
using Baton.Core.Metadata;
using Baton.Core.Time;
using Baton.Core.Wal;
using Baton.Simulation.Tests.Transactions;
using Baton.Storage.Wal;
using Baton.Storage.Wal.Journals;

namespace Baton.Simulation.Tests.Clusters;

/// <summary>One node's leadership of one channel in one term: the real machine over the real journal.</summary>
internal sealed class LedChannel(World world, Node node, Ledger ledger, long term)
{
    /// <summary>The records that the ledger has not been told of yet.</summary>
    private readonly Queue<Entry> _pending = [];
    private JournalledWriter? _writer;
    private Task _tail = Task.CompletedTask;
    private long _exclusiveLsn;
    private bool _isRestored;

    public Node Node => node;

    public Ledger Ledger => ledger;

    public long Term => term;

    public ChannelMachine Machine { get; private set; } = new(node.Region.Id, ledger.Channel);

    public long DurableLsn { get; private set; }

    /// <summary>The metadata behind the last append.</summary>
    public MetadataState Head { get; private set; } = MetadataState.Empty;

    public MetadataState Durable => ledger.StateAt(DurableLsn);

    public Coordinator Coordinator => field ??= new Coordinator(world, this);

    /// <summary>How far the secondary has the log, and under which configuration version that was last confirmed.</summary>
    public (long Lsn, long Version) Ack { get; set; }

    public bool HasEnded { get; private set; }

    public bool IsOpen => _writer is not null && !HasEnded;

    /// <summary>It is open, and no exclusive record is in flight.</summary>
    public bool IsServing => IsOpen && DurableLsn >= _exclusiveLsn;

    private bool IsMetadata => ledger == node.Region.Metadata;

    public async Task<bool> OpenAsync()
    {
        try
        {
            _writer = await node.Journal.OpenAsync(ledger.Channel, term, new WalReplay(Replay, Restore));
        }
        catch (Exception failure) when (IsExpected(failure) || failure is WalTermRefusedException)
        {
            End(failure.Message);
            return false;
        }

        NoteDurable();
        ledger.Opened(term, Machine.LastLsn);
        world.Note(_isRestored ? "restored" : "opened")?.Add($"{this}");
        if ((_isRestored || IsMetadata) && ledger.LastLsn == Machine.LastLsn)
        {
            var isSame = IsMetadata ? Head.Equals(ledger.State) : Machine.Describe() == ledger.Machine.Describe();
            world.Check(Invariant.ReplayEqualsLive, isSame, () => $"{this} differs after a takeover");
        }

        world.Scheduler.Start(HasEnded ? _writer.DisposeAsync().AsTask() : WatchAsync(_writer));
        return !HasEnded;
    }

    public void End(string reason)
    {
        if (!HasEnded)
        {
            HasEnded = true;
            world.Note("ended")?.Add($"{this}: {reason}");
            world.Scheduler.Start(_writer?.DisposeAsync().AsTask() ?? Task.CompletedTask);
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
        if (_writer!.Ended.IsCompleted)
        {
            End("the writer has ended");
        }

        if (records.Count > 0 && !HasEnded)
        {
            _tail = WhenDurableAsync(_writer.Append(records));
            world.Scheduler.Start(_tail);
            for (var i = 0; i < records.Count; i++)
            {
                Apply(Machine.LastLsn + records[i].Positions, term, records[i], commands?[i]);
            }
        }
    }

    /// <summary>Whether the log becomes durable through <paramref name="lsn"/> under this leader.</summary>
    public async Task<bool> SettleAsync(long lsn) => await node.Actor.Until(() => HasEnded || DurableLsn >= lsn) && !HasEnded;

    /// <summary>Under RPO 0, waits for the secondary. False if that is late, or has become the primary.</summary>
    public async Task<bool> ConfirmAsync(long lsn) => world.Mode != Mirroring.Synchronous
        || await node.Actor.Until(() => node.Role.Source is null && (!node.HasSecondary || Ack.Lsn >= lsn), 40);

    /// <summary>Asks storage whether the channel still has this term.</summary>
    public async Task<bool> StillLeadsAsync()
    {
        try
        {
            return await node.Store.ReadTermAsync(ledger.Channel, CancellationToken.None) == term;
        }
        catch (WalFaultedException)
        {
            return false;
        }
    }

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
            var count = scheduler.Chance(30) ? scheduler.Random.Next(1, commands.Count - written + 1) : commands.Count - written;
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

    // Damage is not among these: no order of events may cause it.
    private static bool IsExpected(Exception? failure) =>
        failure is WalFencedException or WalFaultedException { InnerException: not WalDamagedException };

    private async Task WatchAsync(JournalledWriter writer)
    {
        await writer.ProvideState(CaptureAsync);
        var (reason, cause) = await writer.Ended;
        Assert.True(cause is null || IsExpected(cause), cause?.Message);
        world.Note(reason == WalEndReason.Fenced ? "fenced" : "writer ended")?.Add($"{this} {reason}");
        End("the writer has ended");
    }

    private async Task WhenDurableAsync(WalAppend append)
    {
        await append.Durable.ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        NoteDurable();
    }

    private void NoteDurable()
    {
        DurableLsn = _writer!.LastDurableLsn;
        while (_pending.TryPeek(out var next) && next.Lsn <= DurableLsn)
        {
            ledger.Note(_pending.Dequeue());
        }
    }

    private void Apply(long lsn, long writtenIn, WalRecord record, MetadataCommand? command = null)
    {
        Machine.Apply(lsn, record);
        if (IsMetadata)
        {
            command ??= MetadataCodec.Decode(record.Payload.Span);
            Assert.Null(MetadataRules.Check(Head, command));
            Head = Head.Apply(lsn, TimeTicks.ToInstant(record.TimeTick), command);
        }

        _pending.Enqueue(new Entry(lsn, writtenIn, record, Head));
    }

    private ValueTask Replay(WalEntry entry)
    {
        // The reader lends its buffer only for this call.
        Apply(entry.Lsn, entry.Term, entry.Record with { Payload = entry.Record.Payload.ToArray() });
        return ValueTask.CompletedTask;
    }

    private async Task<WalSnapshot?> CaptureAsync(CancellationToken ct)
    {
        var (lsn, machine) = (Machine.LastLsn, Machine.EncodeSnapshot());
        var metadata = IsMetadata ? MetadataSnapshot.Encode(Head) : [];
        byte[] content = [0, 0, 0, 0, .. machine, .. metadata];
        BinaryPrimitives.WriteInt32LittleEndian(content, machine.Length);
        await _tail.WaitAsync(ct);
        return DurableLsn >= lsn ? new WalSnapshot(lsn, content) : null;
    }

    private ValueTask<bool> Restore(WalSnapshot snapshot)
    {
        var (content, length) = (snapshot.Content[4..], BinaryPrimitives.ReadInt32LittleEndian(snapshot.Content.Span));
        var machine = ChannelMachine.TryRestore(node.Region.Id, ledger.Channel, content[..length].ToArray(), out var problem);
        var head = IsMetadata ? MetadataSnapshot.TryDecode(content[length..].ToArray(), out problem) : Head;
        Assert.True(machine is not null && head is not null, problem);
        (Machine, Head, _isRestored) = (machine, head, true);
        return ValueTask.FromResult(true);
    }
}
