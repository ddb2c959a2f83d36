using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Monitoring.Audit;
using Baton.Core.Runtime.Errors;
using Baton.Node.Cluster;

namespace Baton.Node.Metadata.Store;

/// <summary>How far a <see cref="MetadataWrite"/> has come when the call returns.</summary>
internal enum WriteLevel
{
    /// <summary>
    /// As safe as a client expects: durable, and confirmed by the quorum and the secondaries where settings ask for that.
    /// </summary>
    Confirmed,

    /// <summary>In this cluster's storage. For writes that no client is told of.</summary>
    Durable,

    /// <summary>In the log's queue, where it shares a storage write with what follows. If that write fails, the term ends.</summary>
    Queued,
}

/// <summary>A write to the metadata: all its commands or none. The defaults are the safe choices.</summary>
internal sealed record MetadataWrite
{
    private MetadataWrite(IReadOnlyList<MetadataCommand>? commands, Func<MetadataState, IReadOnlyList<MetadataCommand>> decide) =>
        (Commands, Decide) = (commands, decide);

    /// <summary>Null if they are decided under the log's lock.</summary>
    public IReadOnlyList<MetadataCommand>? Commands { get; }

    /// <summary>The commands, by the state with everything that is queued. It is called again after an eviction.</summary>
    /// <remarks>It may add internal commands behind <see cref="Commands"/>.</remarks>
    public Func<MetadataState, IReadOnlyList<MetadataCommand>> Decide { get; init; }

    public WriteLevel Level { get; init; }

    /// <summary>Makes a retry get the first response.</summary>
    public ProducerStamp? Producer { get; init; }

    /// <summary>May reject the write under the log's lock.</summary>
    public Func<MetadataState, ApiError?>? Check { get; init; }

    /// <summary>A confirmed write first waits while a secondary exceeds <c>maxLagMs</c>.</summary>
    public bool WaitsForLag { get; init; }

    /// <summary>If a table is full, idle entries are evicted to make room for these commands, whose groups stay.</summary>
    public IReadOnlyList<MetadataCommand> RoomFor { get; init; } = [];

    /// <summary>
    /// Set for what mirroring writes, which clients could not. It is accepted while the replicate configuration has this version.
    /// </summary>
    public long? MirroredUnder { get; init; }

    /// <summary>Set for a change that the timeline shows. It runs under the log's lock.</summary>
    public AppendAudit? Audit { get; init; }

    /// <summary>Is called when <see cref="MetadataStore.Queued"/> has the commands.</summary>
    public Action? WhenQueued { get; init; }

    /// <summary>Work that follows the write, and must not wait for a quorum or a secondary that is away.</summary>
    public Func<MetadataAppend, Task>? WhenDurable { get; init; }

    /// <summary>A write of at least one command. Its offsets supersede those of open transactions.</summary>
    public static MetadataWrite Of(params IReadOnlyList<MetadataCommand> commands) =>
        new(commands, _ => commands) { WaitsForLag = true, RoomFor = commands };

    /// <summary>A read-modify-write. Without commands it writes nothing, and waits for the state that it was decided on.</summary>
    public static MetadataWrite Decided(Func<MetadataState, IReadOnlyList<MetadataCommand>> decide) => new(commands: null, decide);

    /// <summary>The same write, whose <see cref="WhenDurable"/> reports its changes to <paramref name="trail"/>.</summary>
    public MetadataWrite AuditedBy(
        AuditTrail trail, Author author, Func<MetadataState, DateTimeOffset, IReadOnlyList<MetadataChange>> describe) => this with
        {
            Audit = new(author, describe),
            WhenDurable = append =>
            {
                trail.Record(append.Changes, author);
                return Task.CompletedTask;
            },
        };
}
