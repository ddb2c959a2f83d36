using Baton.Core.Access;
using Baton.Core.Coordination.ModernGroups;

namespace Baton.Core.Tests.Coordination.ModernGroups;

/// <summary>
/// Rolling restarts between the two protocols. Restarts overlap, processes crash, responses are lost and the coordinator fails over. After
/// every step no two processes read one partition, and after each rolling restart every partition is read.
/// </summary>
internal sealed class MigrationModel
{
    private const int Slots = 3;

    private static readonly CatalogTopic[] Topics = [new("a", new(1, 0, 0, new byte[8]), 5), new("b", new(2, 0, 0, new byte[8]), 2)];
    private static readonly TopicCatalog Catalog = new(Topics, UserDirectory.Empty);

    private readonly Random _random;
    private readonly bool _isCooperative;
    private readonly int _staticSlots;
    private readonly Process[] _processes;
    private int _ids;

    public MigrationModel(int seed, bool forgetsRevocations)
    {
        (_random, _isCooperative, _staticSlots) = (new(seed), seed % 2 == 0, seed / 2 % (Slots + 1));
        Coordinator = new(Catalog, smallGroupSize: seed % 3 == 0 ? 1 : int.MaxValue) { ForgetsRevocations = forgetsRevocations };
        _processes = [.. Enumerable.Range(0, Slots).Select(slot => Start(slot, usesConsumerProtocol: false))];
    }

    public ModelCoordinator Coordinator { get; }

    public static string NameOf(Guid topicId) => Topics.Single(t => t.Id == topicId).Name;

    /// <summary>Restarts every process with the protocol, and some of them with either protocol before that.</summary>
    public void Roll(bool usesConsumerProtocol)
    {
        for (var restarts = _random.Next(4); restarts > 0; restarts--)
        {
            Restart(_random.Next(Slots), _random.Next(2) == 0);
        }

        foreach (var slot in Enumerable.Range(0, Slots).OrderBy(_ => _random.Next()))
        {
            Restart(slot, usesConsumerProtocol);
        }

        Converge();
        Require((Coordinator.Modern is not null) == usesConsumerProtocol, "the group has the wrong type");
    }

    private static void Require(bool holds, string otherwise) => _ = holds ? true : throw new ViolationException(otherwise);

    private void Restart(int slot, bool usesConsumerProtocol)
    {
        var (process, crashes) = (_processes[slot], _random.Next(8) == 0);
        if (!crashes && process.Modern is { } modern)
        {
            Coordinator.Handle(new(modern.Leave(rejoins: false).Request, ""));
        }
        else if (!crashes && process.Classic is { InstanceId: null } classic)
        {
            Coordinator.Leave(classic.Id);
        }

        _processes[slot] = Start(slot, usesConsumerProtocol);
        for (var steps = _random.Next(100); steps > 0; steps--)
        {
            Step();
        }
    }

    private Process Start(int slot, bool usesConsumerProtocol)
    {
        var instanceId = slot < _staticSlots ? $"pod{slot}" : null;
        if (!usesConsumerProtocol)
        {
            return new(new(instanceId, _isCooperative, _random.Next(4) == 0 ? ["a"] : ["a", "b"], Catalog), null);
        }

        var consumer = new ModelConsumer($"m{++_ids}", instanceId, null);
        consumer.Subscribe(_random, ["a", "b"]);
        return new(null, consumer);
    }

    private void Step()
    {
        Action action = _random.Next(100) switch
        {
            < 80 => () => Advance(_random.Next(Slots), losesResponse: _random.Next(10) == 0),
            < 90 => Coordinator.Persist,
            < 99 => () => Coordinator.Pass(TimeSpan.FromMilliseconds(_random.Next(400))),
            _ => Coordinator.FailOver,
        };
        action();
    }

    // The process sends a request, or the request arrives, or its response does.
    private void Advance(int slot, bool losesResponse)
    {
        var process = _processes[slot];
        if (process.Request is not { } request)
        {
            process.Modern?.Revoke();
            process.Request = new(process.Classic?.Send() ?? process.Modern!.Send(isFull: false).Request, $"c{++_ids}");
        }
        else if (request is { Response: null, WaitsAs: null } || (request.Response is not null && losesResponse))
        {
            Coordinator.Handle(request);
        }
        else if (request.Response is { } response)
        {
            process.Request = null;
            process.Classic?.Receive(response);
            process.Modern?.Receive(process.Modern.Pending!, (HeartbeatResult)response);
            _processes[slot] = process.HasStopped ? Start(slot, process.Modern is not null) : process;
        }

        var read = _processes.SelectMany(p => p.Owned).ToList();
        Require(read.Count == read.Distinct().Count(), "a partition is read twice");
    }

    private void Converge()
    {
        // Crashed members expire one after the other at worst.
        for (var second = 0; second < 90; second++)
        {
            Coordinator.Pass(TimeSpan.FromSeconds(1));
            Round();
        }

        var settled = Coordinator.State;
        Round();
        Require(ReferenceEquals(settled, Coordinator.State), "steady heartbeats write");
        Require(_processes.SelectMany(p => p.Wanted).ToHashSet().SetEquals(_processes.SelectMany(p => p.Owned)), "a partition is not read");

        void Round()
        {
            for (var step = 0; step < 3 * Slots; step++)
            {
                Advance(step % Slots, losesResponse: false);
            }

            Coordinator.Persist();
        }
    }

    private sealed record Process(ClassicModelConsumer? Classic, ModelConsumer? Modern)
    {
        public ModelRequest? Request { get; set; }

        public bool HasStopped => Classic?.HasStopped ?? Modern!.HasStopped;

        public HashSet<PartitionId> Owned => Classic?.Owned ?? Modern!.Owned;

        public IEnumerable<PartitionId> Wanted => Modern?.Wanted(Topics) ?? Topics.Where(t => Classic!.Topics.Contains(t.Name))
            .SelectMany(t => Enumerable.Range(0, t.Partitions).Select(index => new PartitionId(t.Id, index)));
    }
}
