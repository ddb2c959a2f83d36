using Baton.Core.Coordination.Transactions;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Mirroring;
using Baton.Core.Pairs.Protection;
using Baton.Core.Pairs.Roles;
using Baton.Core.Promotion;
using Baton.Core.Tests.Metadata;

namespace Baton.Core.Tests.Coordination.Transactions;

/// <summary>The metadata of primary "a" with topics in, out and local, and group g. Topic local is not mirrored.</summary>
internal sealed class TestCoordinator
{
    public static readonly PartitionKey Out0 = new("out", 0);
    public static readonly PartitionKey Out1 = new("out", 1);

    private long _producerIds;

    public MetadataState State { get; set; } = Catalogue.Of(
        new SetMirrorState(new MirrorState(Guid.Empty, "a", ["a", "b"], new TopicFilter(["*"], ["local"]))),
        new CreateTopic("in", 100),
        new CreateTopic("out", 2),
        new CreateTopic("local"),
        new CreateConsumerGroup("g"));

    public DateTimeOffset Now { get; set; } = Catalogue.At(0);

    public TransactionCoordinator Rules => new(State, Now);

    public long Version => Rules.VersionOf("x");

    public static long OffsetOf(MetadataState state, int partition = 0) => state.Groups["g"].OffsetOf("in", partition)?.Offset ?? 0;

    public static MetadataState Promoted(MetadataState b, PromotionMode? mode = null)
    {
        var standing = new StoredRole(b.Mirror!.Topics, null, []) { PrimarySince = 2, PromotedFrom = "a", PromoteAs = mode };
        var role = standing.ToRole();
        return b.With(EpochChange.Commands(b, role.StateToLead(b.Mirror, "b", Guid.Empty)!, "b", role.Basis.Origin));
    }

    public TransactionError Write(TransactionDecision decision)
    {
        Write(decision.Commands);
        return decision.Error;
    }

    public void Write(params IEnumerable<MetadataCommand> commands)
    {
        Assert.Null(MetadataRules.CheckAll(State, Now, [.. commands], out var after));
        State = after;
    }

    public ProducerIdentity Init(string id = "x") => Init(new ProducerIdentity(id, -1, -1));

    public ProducerIdentity Init(ProducerIdentity who)
    {
        Assert.Equal(TransactionError.None, Write(Rules.Init(who, 1_000, ++_producerIds, Rules.VersionOf(who.TransactionalId))));
        var producer = State.Transactions.Producers[who.TransactionalId];
        return new(who.TransactionalId, producer.ProducerId, producer.Epoch);
    }

    /// <summary>Begins a transaction that sets the group's offset in the first <paramref name="inputs"/> partitions.</summary>
    public long Begin(ProducerIdentity who, long offset, PartitionKey[] partitions, int inputs = 1)
    {
        var offsets = Enumerable.Range(0, inputs).Select(p => new TransactionOffset("g", "in", p, offset));
        Assert.Equal(TransactionError.None, Write(Rules.Add(who, partitions, ["g"], Rules.VersionOf(who.TransactionalId))));
        Assert.Equal(TransactionError.None, Write(Rules.CommitOffsets(who, "g", offsets, Rules.VersionOf(who.TransactionalId))));
        return State.Transactions.Producers[who.TransactionalId].TxnId;
    }

    /// <summary>A commit that is decided, and not complete.</summary>
    public long Commit(ProducerIdentity who, long offset, PartitionKey partition, int inputs = 1)
    {
        var txnId = Begin(who, offset, [partition], inputs);
        Assert.Equal(TransactionError.None, Write(Rules.End(who, commit: true, Rules.VersionOf(who.TransactionalId))));
        return txnId;
    }

    public void SetSync(SyncPhase? phase) =>
        Write(new SetMirrorState(State.Mirror! with { Sync = phase is null ? null : new(phase.Value, State.Transactions.LastId) }));

    /// <summary>The commands that give a secondary this state: as a cut, once <see cref="SetSync"/> has been given a phase.</summary>
    public IReadOnlyList<MetadataCommand> SyncOf(MetadataState secondary)
    {
        var all = PortableMetadata.Between(null, State, "a");
        var news = all.State.Sync is null ? all : all with { Cut = new(all, 0) };
        var sync = new MetadataSync(secondary, news, "b") { IsOnlySecondary = true };
        return sync.Commands("a", 1, new HashSet<string>());
    }

    public MetadataState Secondary() => Catalogue.Of(SyncOf(MetadataState.Empty));
}
