using Baton.Core.Coordination.ModernGroups;

namespace Baton.Core.Tests.Coordination.ModernGroups;

public sealed class AssignorTests
{
    [Fact]
    public void Uniform_moves_only_what_a_new_member_gets_and_spreads_it_over_the_topics()
    {
        var topics = new SubscribedTopics([Topic(1, 12), Topic(2, 12)]);
        var before = UniformAssignor.Assign([new(topics, []), new(topics, [])]);

        var after = UniformAssignor.Assign([new(topics, before[0]), new(topics, before[1]), new(topics, [])]);

        Assert.Equal([8, 8, 8], after.Select(a => a.Count));
        Every.Item([0, 1], member => Assert.Empty(after[member].Except(before[member])));
        Assert.Equal([4, 4], after[2].CountBy(p => p.TopicId).Select(t => t.Value));
    }

    [Fact]
    public void Uniform_balances_through_a_member_in_between()
    {
        var (a, b) = (Topic(1, 3), Topic(2, 3));
        PartitionId[] ofB = [.. All(b)];

        var after = UniformAssignor.Assign([new(new([a]), All(a)), new(new([a, b]), ofB[..2]), new(new([b]), ofB[2..])]);

        Assert.Equal([2, 2, 2], after.Select(t => t.Count));
    }

    [Fact]
    public void Uniform_is_as_even_as_any_assignment_and_keeps_its_own_result()
    {
        var random = new Random(1);
        for (var run = 0; run < 300; run++)
        {
            var topics = Enumerable.Range(1, 3).Select(t => Topic(t, random.Next(1, 4))).ToList();
            var members = Enumerable.Range(0, random.Next(1, 5)).Select(_ => new AssignorMember(
                new(topics.Where(_ => random.Next(2) == 0)), [.. topics.SelectMany(All).Where(_ => random.Next(3) == 0)])).ToList();
            var partitions = topics.SelectMany(All).Where(p => members.Exists(m => m.Topics.Contains(p))).ToList();

            var result = UniformAssignor.Assign(members);

            Assert.Equal(partitions, result.SelectMany(r => r).OrderBy(p => (p.TopicId, p.Index)));
            Every.Item(members.Zip(result), m => Assert.DoesNotContain(m.Second, p => !m.First.Topics.Contains(p)));
            Assert.Equal(LeastSquares(new int[members.Count], 0), result.Sum(r => r.Count * r.Count));
            Every.Item(
                UniformAssignor.Assign([.. members.Zip(result, (m, r) => m with { Previous = r })]).Zip(result),
                again => Assert.Empty(again.First.Except(again.Second)));

            int LeastSquares(int[] loads, int next) => next == partitions.Count
                ? loads.Sum(load => load * load)
                : Enumerable.Range(0, loads.Length).Where(m => members[m].Topics.Contains(partitions[next]))
                    .Min(m => LeastSquares([.. loads.Select((load, i) => i == m ? load + 1 : load)], next + 1));
        }
    }

    [Fact]
    public void Range_gives_the_same_consecutive_partitions_of_each_topic()
    {
        var (a, b, c) = (Topic(1, 5), Topic(2, 5), Topic(3, 1));
        var both = new SubscribedTopics([a, b]);

        var result = RangeAssignor.Assign([new(both, []), new(new([a, b, c]), []), new(both, [])]);

        Assert.Equal(["0,1,0,1", "2,3,2,3,0", "4,4"], result.Select(r => string.Join(',', r.Select(p => p.Index))));
    }

    private static CatalogTopic Topic(int number, int partitions) => new($"t{number}", new Guid(number, 0, 0, new byte[8]), partitions);

    private static IEnumerable<PartitionId> All(CatalogTopic topic) =>
        Enumerable.Range(0, topic.Partitions).Select(p => new PartitionId(topic.Id, p));
}
