using System.Text;
using Baton.Core.Api;
using Baton.Core.Metadata;

namespace Baton.Core.Tests.Mirror.Model;

/// <summary>The clients that write: producers, transactions and admin clients. Each goes to the cluster that it is given.</summary>
internal sealed class ModelWriters(MirrorWorld world)
{
    private const int MaxInFlight = 3;

    private static readonly string[] TopicNames = ["orders", "payments"];

    private readonly Dictionary<(PartitionId, bool IsKafka), Producer> _producers = [];
    private readonly Dictionary<PartitionId, (long TxnId, List<string> Appends)> _transactions = [];
    private int _ids;

    /// <summary>An idempotent producer sends what is unacknowledged, in order, and perhaps one more. Responses may be lost.</summary>
    public void Produce(Place place, bool isKafka)
    {
        if (!world.Admit(place))
        {
            return;
        }

        var producer = _producers.GetValueOrDefault((place.Id, isKafka)) ?? (_producers[(place.Id, isKafka)] = new Producer(++_ids));
        if (producer.Pending.Count < MaxInFlight)
        {
            producer.Pending.Add(NextOf(producer, isKafka));
        }

        var isConnected = true;
        foreach (var (id, request) in producer.Pending.ToArray())
        {
            var prepared = place.Log.Put(place.Log.Machine.PrepareAppend(request, world.Now(place.Cluster)));
            world.Note(prepared.Error is not null ? "refusal" : prepared.Records.Count > 0 ? "append" : "repeat", $"{id} at {place.Log}");
            if (prepared.Answer is not { } answer)
            {
                // A secondary knows nothing of a batch that was deleted before it could be shipped.
                var isExcused = producer.HasStrayed(place, world) || world.Rules.IsDeleted(id);
                world.Rules.Check(Rule.ProducerGoesOn, isExcused, () => $"{id} at {place.Log}: {prepared.Error!.Detail}");
                _producers.Remove((place.Id, isKafka));
                return;
            }

            producer.WroteAt(place, world);
            world.Rules.Written(place, id, answer, isNew: prepared.Records.Count > 0);
            isConnected &= world.Chance(65);
            if (isConnected)
            {
                producer.Pending.RemoveAt(0);
            }
        }
    }

    /// <summary>Several messages without a producer id, which are never sent again.</summary>
    public void AppendPlain(Place place)
    {
        if (world.Admit(place))
        {
            var (id, request) = Messages();
            world.Rules.Written(place, id, place.Log.Put(place.Log.Machine.PrepareAppend(request, world.Now(place.Cluster))).Answer!, true);
            world.Note("append", $"{id} at {place.Log}");
        }
    }

    /// <summary>The next step of the partition's transaction, which may have begun on another cluster.</summary>
    public void Transact(Place place)
    {
        if (!world.Admit(place))
        {
            return;
        }

        var (log, now) = (place.Log, world.Now(place.Cluster));
        if (!_transactions.TryGetValue(place.Id, out var open))
        {
            var keepaliveMs = world.Chance(20) ? 20 : 10_000;
            var begun = log.Put(log.Machine.PrepareBegin(new BeginTransactionRequest(keepaliveMs), now));
            open = _transactions[place.Id] = (begun.Answer!.TxnId, []);
            world.Note("begin", $"{log}");
        }

        if (open.Appends.Count == 0 || world.Chance(40))
        {
            var (id, request) = Messages();
            if (log.Put(log.Machine.PrepareTransactionAppend(open.TxnId, request, now)).Answer is { } answer)
            {
                open.Appends.Add(id);
                world.Rules.Written(place, id, answer, isNew: true);
                world.Note("body", $"{id} at {log}");
                return;
            }
        }
        else if (world.Chance(20))
        {
            log.Put(log.Machine.PrepareRollback(open.TxnId, now));
        }
        else if (log.Put(log.Machine.PrepareCommit(open.TxnId, now)).Error is null)
        {
            world.Note("commit", $"{log}");
            world.Rules.CheckCommitted(place, open.Appends);
        }

        _transactions.Remove(place.Id);
    }

    public void DeleteRecords(Place place)
    {
        if (place.TakesWrites && world.Pick(place.Log.Readable.Take(4)) is { } last)
        {
            place.Log.WantedFromLsn = last.Lsn + 1;
            world.Rules.Deleted(place.Id, last.Lsn);
            world.Note("delete records", $"{place.Log}");
        }
    }

    /// <summary>Creates, grows, configures or deletes a topic.</summary>
    public void ChangeTopic(ModelCluster cluster)
    {
        var name = world.Pick(TopicNames)!;
        var topic = cluster.Metadata.Topics.GetValueOrDefault(name);
        MetadataCommand command = (topic, world.Random.Next(10)) switch
        {
            (null, _) => new CreateTopic(name, world.Random.Next(1, 3), 1),
            (_, < 2) => new DeleteTopic(name),
            ({ PartitionCount: < 3 }, < 4) => new GrowTopic(name, topic.PartitionCount + 1),
            _ => new UpdateTopicConfig(name, new Dictionary<string, string?> { [$"k{_ids % 2}"] = world.Chance(30) ? null : $"{++_ids}" }),
        };
        if (world.Command(cluster, command))
        {
            world.Note(command.GetType().Name, $"{name} at {cluster}");
            if (command is DeleteTopic)
            {
                world.Rules.Deleted(topic!.OriginIn(cluster.Id));
            }
        }
    }

    private (string Id, AppendRequest Request) NextOf(Producer producer, bool isKafka)
    {
        var (id, request) = Messages();
        var (count, sequence) = (request.Messages.Count, producer.Sequence);
        producer.Sequence += isKafka ? count : 1;
        return (id, isKafka
            ? new AppendRequest([]) { Kafka = new KafkaBatch(Encoding.UTF8.GetBytes(id), count, new KafkaStamp(producer.Id, 0, sequence)) }
            : request with { Producer = new ProducerStamp($"p{producer.Id}", sequence) });
    }

    private (string Id, AppendRequest Request) Messages()
    {
        var (id, count) = ($"m{++_ids}", world.Random.Next(1, 4));
        world.Rules.Sent(id, count);
        return (id, new AppendRequest([.. Enumerable.Repeat(new MessageBody(Encoding.UTF8.GetBytes(id)), count)]));
    }

    private sealed class Producer(int id)
    {
        private bool _hasStrayed;
        private int? _goneBack;

        public int Id => id;

        public int Sequence { get; set; }

        public List<(string Id, AppendRequest Request)> Pending { get; } = [];

        public void WroteAt(Place place, MirrorWorld world)
        {
            _hasStrayed |= IsOldPrimary(place, world);
            _goneBack ??= world.Counts.GetValueOrDefault("go back");
        }

        /// <summary>It has written on both sides of a split brain, so a sequence error is right.</summary>
        public bool HasStrayed(Place place, MirrorWorld world) =>
            _hasStrayed || _goneBack != world.Counts.GetValueOrDefault("go back") || IsOldPrimary(place, world);

        private static bool IsOldPrimary(Place place, MirrorWorld world) => place.Cluster != world.Operator.Primary
            || place.Node.Standing.Mirror?.PrimarySince != place.Cluster.Standing.Mirror?.PrimarySince;
    }
}
