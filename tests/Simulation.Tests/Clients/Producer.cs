using System.Text;
using Baton.Core.Coordination.Transactions;
using Baton.Core.Log.Producers;
using Baton.Simulation.Tests.Clusters;
using Baton.Simulation.Tests.Runtime;
using Baton.Simulation.Tests.Transactions;

namespace Baton.Simulation.Tests.Clients;

/// <summary>A transactional producer, with what its gateways do for it. A method that returns false has set <see cref="Error"/>.</summary>
internal sealed class Producer(World world, Connection connection, string transactionalId, int timeoutTicks)
{
    private readonly int[] _sequences = new int[World.PartitionCount];
    private ProducerIdentity _who = new(transactionalId, -1, -1);

    /// <summary>The last error that calls for a new epoch. None if an abort is enough.</summary>
    public TransactionError Error { get; private set; }

    public async Task<bool> InitAsync()
    {
        var who = _who;
        var response = await RequestAsync((to, version) => to.InitAsync(who, timeoutTicks * Actor.MsPerTick, version));
        if (!Accept(response.Error))
        {
            return false;
        }

        (_who, Error) = (new(transactionalId, response.Producer!.ProducerId, response.Producer.Epoch), TransactionError.None);
        Array.Clear(_sequences);
        return true;
    }

    public ClientTransaction Begin() => world.Rules.Begin(_who);

    public async Task<bool> SendAsync(ClientTransaction transaction, Flow flow, IEnumerable<string> items, int giveUpPercent = 0)
    {
        var (partition, payload) = (flow.Partition, flow.Payload(items, world.NewId()));
        if (transaction.Partitions.Add(partition) && !await AddAsync(transaction, [World.PartitionKeys[partition]], []))
        {
            return false;
        }

        var stamp = new KafkaStamp(_who.ProducerId, _who.Epoch, _sequences[partition]);
        var batch = new KafkaBatch(Encoding.UTF8.GetBytes(payload), world.Workload.NextBatchSize(), stamp);
        transaction.Batches.Add(payload);
        if (await connection.RetryAsync(region => ProduceAsync(region, partition, batch, transaction), giveUpPercent) is not { } response)
        {
            // Without a response some clients keep their epoch, and use the batch's sequence again.
            Error = world.Scheduler.Chance(70) ? Error : TransactionError.InvalidTxnState;
            return false;
        }

        _sequences[partition] += batch.Count;
        return Accept(response.Error);
    }

    public async Task<bool> SendOffsetAsync(ClientTransaction transaction, Consumer consumer)
    {
        var member = consumer.Member!;
        var offset = new TransactionOffset(member.Group, World.Topic, consumer.Partition, consumer.Position!.Value);
        if (!await AddAsync(transaction, [], [member.Group]))
        {
            return false;
        }

        var error = (await RequestAsync((to, version) => to.CommitOffsetAsync(transaction.Who, member, offset, version))).Error;
        if (error == Coordinator.UnknownMember)
        {
            consumer.Leave();
            return false;
        }

        return Accept(error);
    }

    public async Task<bool> EndAsync(ClientTransaction transaction, bool commit)
    {
        transaction.HasAskedToCommit |= commit;
        var response = await RequestAsync((to, version) => to.EndAsync(transaction, commit, version));
        world.Note("end")?.Add($"{transaction} asked {connection.Region} for commit {commit}: {response.Error}");
        if (response.Error == TransactionError.None)
        {
            (transaction.Committed, transaction.EndedInEpoch) = (commit, response.ClusterEpoch);
        }

        return Accept(response.Error);
    }

    private bool Accept(TransactionError error)
    {
        if (error != TransactionError.None)
        {
            Error = error;
            world.Note(error.ToString())?.Add($"{_who} at {connection.Region}");
            world.Rules.FirstError ??= error == TransactionError.UnknownProducerId ? $"{_who} gets {error}" : null;
        }

        return error == TransactionError.None;
    }

    private async Task<bool> AddAsync(ClientTransaction transaction, PartitionKey[] partitions, string[] groups)
    {
        var response = await RequestAsync((to, version) => to.AddAsync(transaction.Who, partitions, groups, version));
        if (response.Error == TransactionError.None && transaction.TxnId == 0)
        {
            transaction.TxnId = response.Producer!.TxnId;
            world.Note("begin")?.Add($"{transaction} is {world.Trace!.Shown(transaction.TxnId)}");
        }

        return Accept(response.Error);
    }

    private async Task<Response?> ProduceAsync(Region region, int partition, KafkaBatch batch, ClientTransaction transaction)
    {
        if (LookUp(region) is not { } rules)
        {
            return null;
        }

        if (Bind(rules) is not (TransactionError.None, var txnId))
        {
            // A coordinator confirms its leadership before it rejects a batch.
            var (error, _) = Bind(new TransactionCoordinator(region.Metadata.State, region.Storage.GetUtcNow()));
            return error == TransactionError.None ? null : new Response(error);
        }

        var produced = await connection.ProduceAsync(region, partition, () => batch with { TxnId = Bound() }, transaction);
        return produced is null ? null : new Response(produced.Error is null ? TransactionError.None : TransactionError.InvalidTxnState);

        long Bound() =>
            world.Fault == PlantedFault.BatchBoundAtPartition && LookUp(region) is { } later ? Math.Max(txnId, Bind(later).TxnId) : txnId;

        (TransactionError Error, long TxnId) Bind(TransactionCoordinator by) =>
            by.Find(transaction.Who, out var ongoing) is not TransactionError.None and var refusal ? (refusal, 0)
            : ongoing!.Partitions.Any(p => p.Partition == partition) ? (TransactionError.None, ongoing.TxnId)
            : (TransactionError.InvalidTxnState, 0);
    }

    /// <summary>The client retries until it has a final response. Each time a gateway reads the version, and tries twice.</summary>
    private async Task<Response> RequestAsync(Func<Coordinator, long, Task<Response?>> serveAsync)
    {
        return await connection.RetryAsync(RelayAsync) ?? new Response(TransactionError.ProducerFenced);

        async Task<Response?> RelayAsync(Region region) =>
            Version(region) is { } seen && (await AttemptAsync(region, seen) ?? await AttemptAsync(region, seen))
                is { Error: not TransactionError.ConcurrentTransactions } response ? response : null;

        long? Version(Region region) => LookUp(region)?.VersionOf(transactionalId);

        Task<Response?> AttemptAsync(Region region, long seen) => region.CallAsync(
            connection.Gateway,
            region.Metadata,
            led => serveAsync(led.Coordinator, world.Fault == PlantedFault.VersionReadPerAttempt ? Version(region) ?? seen : seen));
    }

    private TransactionCoordinator? LookUp(Region region) =>
        region.Peek(connection.Gateway, region.Metadata, led => led.Coordinator.LookUp());
}
