using System.Text;
using Baton.Core.Api;
using Baton.Core.Transactions;
using Baton.Simulation.Tests.Clusters;
using Baton.Simulation.Tests.Runtime;

namespace Baton.Simulation.Tests.Transactions;

/// <summary>An input message, read under a generation of the group.</summary>
internal sealed record Consumed(int Partition, long Offset, int Generation);

/// <summary>A transaction as its client knows it.</summary>
internal sealed class ClientTransaction(int number, ProducerIdentity who, long clusterEpoch)
{
    public ProducerIdentity Who => who;

    /// <summary>The epoch of the cluster where it began.</summary>
    public long ClusterEpoch => clusterEpoch;

    /// <summary>The coordinator's id for it, which only the checks use.</summary>
    public long TxnId { get; set; }

    public List<Consumed> Inputs { get; } = [];

    /// <summary>The payloads of its batches.</summary>
    public List<string> Batches { get; } = [];

    public bool HasAskedToCommit { get; set; }

    /// <summary>What an EndTxn has acknowledged.</summary>
    public bool? Committed { get; set; }

    public override string ToString() => $"T{number}({who.TransactionalId} {who.ProducerId}.{who.Epoch})";
}

/// <summary>One instance of a consume-transform-produce application, with the gateways that it uses.</summary>
internal sealed class Producer(World world, string transactionalId)
{
    private const int TimeoutMs = 200 * Actor.MsPerTick;

    private readonly int[] _sequences = new int[World.OutputPartitions];
    private ProducerIdentity _who = new(transactionalId, -1, -1);
    private Region _region = world.Primary;
    private Actor _gateway = world.Gateways[0];

    /// <summary>It sends nothing more. Its gateway's attempts may still arrive.</summary>
    public bool HasCrashed { get; set; }

    public int Commits { get; private set; }

    private Scheduler Scheduler => world.Scheduler;

    /// <summary>Runs until it is fenced, crashes or has no more to do.</summary>
    public async Task RunAsync(Func<bool> hasWork)
    {
        var error = TransactionError.UnknownProducerId;
        while (hasWork() && !HasCrashed && (error == TransactionError.None || await InitAsync()))
        {
            // Some clients try to get their epoch back after a timeout.
            error = await TransactAsync();
            if (error == TransactionError.InvalidProducerIdMapping || (error == TransactionError.ProducerFenced && Scheduler.Chance(50)))
            {
                return;
            }
        }
    }

    private async Task<bool> InitAsync()
    {
        var who = _who;
        if (await RequestAsync((to, version) => to.InitAsync(who, TimeoutMs, version)) is not { Error: TransactionError.None } response)
        {
            return false;
        }

        _who = new(transactionalId, response.Producer!.ProducerId, response.Producer.Epoch);
        Array.Clear(_sequences);
        return true;
    }

    /// <summary>One transaction. After an error the producer must initialise again.</summary>
    private async Task<TransactionError> TransactAsync()
    {
        await _gateway.Sleep(1, 3);
        var transaction = world.Rules.Begin(_who, Locate().Metadata.State.Mirror?.Epoch ?? 0);
        Consume(transaction);
        var (error, commits) = (TransactionError.None, !Scheduler.Chance(world.IsCalm ? 0 : 15));
        var batches = world.IsCalm ? _sequences.Length : Scheduler.Random.Next(1, 4);
        for (var left = batches; left > 0 && error == TransactionError.None; left--)
        {
            var partition = world.IsCalm ? left - 1 : Scheduler.Random.Next(_sequences.Length);
            error = await AddAsync(transaction, [new(World.Output, partition)], []);
            if (error == TransactionError.None && await ProduceAsync(transaction, partition) is not true and var written)
            {
                // Without a response some clients keep their epoch, and use the batch's sequence again.
                error = written is null && Scheduler.Chance(70) ? TransactionError.None : TransactionError.InvalidTxnState;
                (commits, left) = (false, 0);
            }
        }

        if (error == TransactionError.None && transaction.Inputs.Count > 0)
        {
            error = await AddAsync(transaction, [], [World.Group]);
            commits = error == TransactionError.None
                && (await RequestAsync((to, version) => to.CommitOffsetsAsync(transaction, version))).Error == TransactionError.None
                && commits;
        }

        if (error == TransactionError.None && commits)
        {
            transaction.HasAskedToCommit = true;
            error = await EndAsync(transaction, commit: true);
            if (error != TransactionError.UnknownProducerId)
            {
                return error;
            }
        }

        var aborted = transaction.TxnId == 0 ? TransactionError.None : await EndAsync(transaction, commit: false);
        return aborted == TransactionError.None ? error : aborted;
    }

    /// <summary>Reads the next message of the input partitions that it has or gets, if their offsets are stable.</summary>
    private void Consume(ClientTransaction transaction)
    {
        if (_region.Leader(_region.Metadata) is not { Durable: var state } leader)
        {
            return;
        }

        var isReadable = leader.Node.AcceptsWrites(state) && state.IsRecovered();
        for (var partition = 0; partition < world.Generations.Length && isReadable; partition++)
        {
            if (world.Owners[partition] != this && Scheduler.Chance(25))
            {
                (world.Owners[partition], world.Generations[partition]) = (this, world.Generations[partition] + 1);
            }

            var isPending = new[] { state, leader.Head }.SelectMany(s => s.Transactions.ById.Values)
                .Any(t => t.Phase == TransactionPhase.Ongoing && t.Offsets.Any(o => o.Partition == partition));
            if (world.Owners[partition] == this && (!isPending || world.Fault == PlantedFault.UnstableOffsets))
            {
                transaction.Inputs.Add(new(partition, World.OffsetOf(state, partition), world.Generations[partition]));
            }
        }
    }

    private async Task<TransactionError> AddAsync(ClientTransaction transaction, PartitionKey[] partitions, string[] groups)
    {
        var response = await RequestAsync((to, version) => to.AddAsync(transaction.Who, partitions, groups, version));
        if (response.Error == TransactionError.None && transaction.TxnId == 0)
        {
            transaction.TxnId = response.Producer!.TxnId;
            world.Note("begin")?.Add(
                $"{transaction} is {world.Trace!.Shown(transaction.TxnId)}, reads {string.Join(", ", transaction.Inputs)}");
        }

        return response.Error;
    }

    private async Task<TransactionError> EndAsync(ClientTransaction transaction, bool commit)
    {
        var error = (await RequestAsync((to, version) => to.EndAsync(transaction, commit, version))).Error;
        world.Note(error.ToString())?.Add($"{transaction} asked {_region} for commit {commit}");
        if (error == TransactionError.None)
        {
            transaction.Committed = commit;
            Commits += commit ? 1 : 0;
        }

        return error;
    }

    /// <summary>Whether the batch was written or refused; null if the client has given it up.</summary>
    private async Task<bool?> ProduceAsync(ClientTransaction transaction, int partition)
    {
        var (payload, count) = ($"{transaction}/{transaction.Batches.Count}", Scheduler.Random.Next(1, 3));
        var batch = new KafkaBatch(Encoding.UTF8.GetBytes(payload), count, new(_who.ProducerId, _who.Epoch, _sequences[partition]));
        transaction.Batches.Add(payload);
        do
        {
            await Pause();
            var region = Locate();
            if (HasCrashed || Bind(region) is not { } txnId)
            {
                continue;
            }

            if (txnId == 0)
            {
                return false;
            }

            long Bound() => world.Fault == PlantedFault.BatchBoundAtPartition && Bind(region) is > 0 and { } later ? later : txnId;
            var prepared = await region.CallAsync(
                _gateway,
                region.Partitions[partition],
                led => new Partition(world, led).ProduceAsync(batch with { TxnId = Bound() }, transaction));
            if (prepared is not null)
            {
                _sequences[partition] += prepared.Error is null ? count : 0;
                return prepared.Error is null;
            }
        }
        while (!HasCrashed && Scheduler.Chance(60));

        return null;

        long? Bind(Region region) => LookUp(region) is not { } rules ? null
            : rules.Find(transaction.Who, out var ongoing) == TransactionError.None
                && ongoing!.Partitions.Any(p => p.Partition == partition) ? ongoing.TxnId
            : 0;
    }

    /// <summary>The client retries until it has a final response. Each time a gateway reads the version, and tries twice.</summary>
    private async Task<Response> RequestAsync(Func<Coordinator, long, Task<Response?>> serveAsync)
    {
        while (true)
        {
            await Pause();
            if (HasCrashed)
            {
                return new Response(TransactionError.ProducerFenced);
            }

            var region = Locate();
            if (Version() is { } version && (await AttemptAsync(version) ?? await AttemptAsync(version))
                is { Error: not TransactionError.ConcurrentTransactions } response)
            {
                return response;
            }

            await _gateway.Sleep(3, 20);

            long? Version() => LookUp(region)?.VersionOf(transactionalId);

            Task<Response?> AttemptAsync(long seen) => region.CallAsync(
                _gateway,
                region.Metadata,
                led => serveAsync(led.Coordinator, world.Fault == PlantedFault.VersionReadPerAttempt ? Version() ?? seen : seen));
        }
    }

    private TransactionCoordinator? LookUp(Region region) => region.Peek(_gateway, region.Metadata, led => led.Coordinator.LookUp());

    // Sometimes for longer than its transaction may last.
    private Scheduler.Wait Pause() => _gateway.Sleep(0, Scheduler.Random.Next(1_000) < world.Network.FaultPercent * 2 ? 300 : 1);

    // An old primary that lives on keeps its clients for a while. Each gateway has routes of its own.
    private Region Locate()
    {
        _gateway = Scheduler.Chance(20) ? Scheduler.Pick(world.Gateways) : _gateway;
        return _region = _region.Standing.Mirror?.Source is not null || Scheduler.Chance(15) ? world.Primary : _region;
    }
}
