using Baton.Core.Log.Producers;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Roles;
using Baton.Core.Runtime.Errors;

namespace Baton.Core.Tests.Log.Producers;

/// <summary>
/// Random histories of a pair whose four clocks jump by days. The checks know only the order of the steps. A failure names its seed:
/// <c>BATON_SEED</c> begins there.
/// </summary>
public sealed class NewProducerProperties
{
    private static readonly int FirstSeed = Seeds.First;

    [Fact, Tier(Tier.Gate)]
    public void A_producer_always_goes_on_and_a_new_one_never_overtakes_its_first_batch()
    {
        var checks = new HashSet<string>(StringComparer.Ordinal);
        foreach (var seed in Enumerable.Range(FirstSeed, Sampled.Count(300, 10_000)))
        {
            if (Record.Exception(new History(seed, checks).Run) is { } failure)
            {
                Assert.Fail($"BATON_SEED={seed}: {failure}");
            }
        }

        string[] expected =
        [
            "forgotten", "new", "new at the other cluster", "new after a promotion", "new after a producer was forgotten",
            "new in a later topic", "new behind skipped records", "new epoch",
        ];
        Assert.Empty(expected.Except(checks, StringComparer.Ordinal));
    }

    /// <summary>A client. It has the step in which it got its id, and how many promotions its issuer knew of then.</summary>
    private sealed record Client(long Id, Site Issuer, int Step, long Promotions)
    {
        public KafkaStamp Next { get; set; } = new(Id, 0, 0);
    }

    private sealed class Site(string id)
    {
        public ProducerCluster Cluster { get; } = new(id);

        public long Promotions { get; set; }

        public int TopicStep { get; set; }

        public bool HasSkipped { get; set; }

        /// <summary>The clients that its partition had after the last step.</summary>
        public HashSet<long> Known { get; } = [];

        public List<(Client Client, short Epoch)> Forgotten { get; } = [];
    }

    private sealed class History(int seed, HashSet<string> checks)
    {
        private readonly Random _random = new(seed);
        private readonly List<Client> _clients = [];
        private Site _primary = new("a");
        private Site _secondary = new("b");
        private MirrorState _mirror = new(Guid.NewGuid(), "a", ["a", "b"], TopicFilter.All);
        private bool _hasDiverged = true;
        private int _step;

        public void Run()
        {
            _primary.Cluster.Write(new SetMirrorState(_mirror));
            ReplaceTopic(_primary, from: null);
            Mirror();
            for (_step = 1; _step <= 150; _step++)
            {
                Step(_random.Next(2) == 0 ? _primary : _secondary);
                NoteForgotten(_primary);
                _clients.ForEach(Check);
            }

            Assert.Equal(_clients.Count, _clients.DistinctBy(c => c.Id).Count());
        }

        private void Step(Site any)
        {
            var client = _clients.Count > 0 ? _clients[_random.Next(_clients.Count)] : null;
            switch (_random.Next(100))
            {
                case < 15:
                    _clients.Add(new Client(any.Cluster.IssueId(), any, _step, any.Promotions));
                    break;
                case < 55 when client is not null:
                    Assert.Null(_primary.Cluster.Produce(client.Next));
                    client.Next = client.Next with { FirstSequence = client.Next.FirstSequence + 1 };
                    break;
                case < 60 when client is not null:
                    client.Next = new(client.Id, (short)(client.Next.Epoch + 1), 0);
                    break;
                case < 67:
                    any.Cluster.MetadataClock += TimeSpan.FromHours(_random.Next(-48, 49));
                    break;
                case < 74:
                    any.Cluster.PartitionClock += TimeSpan.FromHours(_random.Next(-48, 49));
                    break;
                case < 79:
                    any.Cluster.ExpireProducers();
                    NoteForgotten(any);
                    break;
                case < 84:
                    any.Cluster.FailOver();
                    break;
                case < 86:
                    ReplaceTopic(_primary, from: null);
                    break;
                case < 94:
                    Mirror();
                    break;
                case < 98:
                    Mirror();
                    (_primary, _secondary) = (_secondary, _primary);
                    break;
                default:
                    Promote();
                    break;
            }
        }

        private void Check(Client client)
        {
            var (cluster, next) = (_primary.Cluster, client.Next);
            Assert.Null(cluster.Prepare(next).Error);
            if (cluster.Partition.KnowsProducer(next))
            {
                return;
            }

            if (next.FirstSequence > 0)
            {
                checks.Add("forgotten");
            }
            else if (IsProvablyNew(client))
            {
                Assert.Equal(ApiErrorCode.OutOfOrderSequence, cluster.Prepare(next with { FirstSequence = 1 }).Error?.Code);
                (string Name, bool Holds)[] kinds =
                [
                    ("new", true),
                    ("new at the other cluster", client.Issuer != _primary),
                    ("new after a promotion", client.Promotions > 0),
                    ("new after a producer was forgotten", _primary.Forgotten.Count > 0),
                    ("new in a later topic", cluster.Metadata.Topics[ProducerCluster.Topic].Generation > 1),
                    ("new behind skipped records", _primary.HasSkipped),
                    ("new epoch", _primary.Forgotten.Exists(f => f.Client.Id == client.Id)),
                ];
                checks.UnionWith(kinds.Where(k => k.Holds).Select(k => k.Name));
            }
        }

        private bool IsProvablyNew(Client client)
        {
            var rivals = _primary.Forgotten.FindAll(f => f.Client.Issuer == client.Issuer);
            var isAboveForgotten =
                rivals.TrueForAll(f => f.Client.Step < client.Step) || rivals.TrueForAll(f => f.Epoch < client.Next.Epoch);
            var isWhole = !_primary.HasSkipped && _primary.Cluster.Metadata.Topics[ProducerCluster.Topic].Generation == 1;
            var isYoungerThanTopic = client.Issuer == _primary && client.Step > _primary.TopicStep;
            return client.Promotions == _primary.Promotions && isAboveForgotten && (isWhole || isYoungerThanTopic);
        }

        private void NoteForgotten(Site site)
        {
            var known = site.Cluster.Partition.DescribeProducers().Producers.Select(p => p.ProducerId).ToList();
            site.Forgotten.AddRange(_clients.Where(c => site.Known.Contains(c.Id) && !known.Contains(c.Id)).Select(c => (c, c.Next.Epoch)));
            site.Known.Clear();
            site.Known.UnionWith(known);
        }

        private void ReplaceTopic(Site site, Site? from)
        {
            site.Cluster.ReplaceTopic(from?.Cluster);
            (site.TopicStep, site.HasSkipped) = (_step, false);
            site.Known.Clear();
            site.Forgotten.Clear();
        }

        private void Mirror()
        {
            var (source, copy) = (_primary.Cluster, _secondary.Cluster);
            copy.Write(new SetMirrorState(_mirror));
            _secondary.Promotions = _primary.Promotions;
            if (_hasDiverged || OriginAt(copy) != OriginAt(source))
            {
                ReplaceTopic(_secondary, _primary);
                _hasDiverged = false;
                _secondary.HasSkipped = _primary.HasSkipped;
                if (source.Partition.LastLsn > 0 && _random.Next(2) == 0)
                {
                    copy.Skip(source.Partition);
                    _secondary.HasSkipped = true;
                }
            }

            foreach (var (_, record) in source.Log.FindAll(entry => entry.Lsn > copy.Partition.LastLsn))
            {
                copy.Append(record);
                NoteForgotten(_secondary);
            }
        }

        /// <summary>Loses what was not mirrored. The old primary keeps issuing ids until it mirrors again.</summary>
        private void Promote()
        {
            if (_hasDiverged)
            {
                return;
            }

            (_primary, _secondary, _hasDiverged) = (_secondary, _primary, true);
            _mirror = _mirror with { Epoch = _mirror.Epoch + 1, HighestEpoch = _mirror.Epoch + 1 };
            _primary.Cluster.Write(new SetMirrorState(_mirror));
            _primary.Promotions++;
        }

        private static TopicOrigin OriginAt(ProducerCluster cluster) => cluster.Metadata.Topics[ProducerCluster.Topic].OriginIn(cluster.Id);
    }
}
