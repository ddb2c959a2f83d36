using Baton.Core.Coordination.Transactions;

namespace Baton.Simulation.Tests.Clients;

/// <summary>A transaction as its client knows it.</summary>
internal sealed class ClientTransaction(int number, ProducerIdentity who)
{
    public ProducerIdentity Who => who;

    /// <summary>The coordinator's id for it, which only the checks use.</summary>
    public long TxnId { get; set; }

    public HashSet<int> Partitions { get; } = [];

    /// <summary>The payloads of its batches.</summary>
    public List<string> Batches { get; } = [];

    public bool HasAskedToCommit { get; set; }

    /// <summary>What an EndTxn has acknowledged.</summary>
    public bool? Committed { get; set; }

    /// <summary>The epoch of the cluster that did so.</summary>
    public long EndedInEpoch { get; set; }

    public override string ToString() => $"T{number}({who.TransactionalId} {who.ProducerId}.{who.Epoch})";
}
