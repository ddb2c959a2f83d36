using Baton.Core.Http.Messages;
using Baton.Core.Log.Retention;

namespace Baton.Core.Tests.Log.Retention;

public sealed class LastRecordDiffTests
{
    [Theory, Tier(Tier.Gate)]
    [InlineData(3)]
    [InlineData(100)]
    public void Two_logs_differ_exactly_if_they_read_as_different_dictionaries_with_any_bound_on_keys(int maxKeys)
    {
        var outcomes = new HashSet<bool>();
        for (var seed = 0; seed < 500; seed++)
        {
            var random = new Random(seed);
            var log = Enumerable.Range(1, 60)
                .Select(lsn => new KeyChecksum(lsn, random.NextInt64(16) << (KeyChecksum.Bits - 4), random.Next(3) == 0 ? null : lsn))
                .ToList();
            var (a, b) = (Compacted(log, random.Next(61)), Compacted(log, random.Next(50)));
            b.RemoveAt(random.Next(b.Count));

            var (diff, differs) = (new LastRecordDiff(maxKeys), false);
            do
            {
                diff.Add(a, b);
                Assert.InRange(diff.Lsns.Count(), 0, maxKeys);
                differs |= diff.Lsns.Any();
            }
            while (diff.NextPass());

            Assert.Equal((seed, !Compacted(a, 60).SequenceEqual(Compacted(b, 60))), (seed, differs));
            outcomes.Add(differs);
        }

        Assert.Equal(2, outcomes.Count);
    }

    private static List<KeyChecksum> Compacted(List<KeyChecksum> log, long throughLsn) => log.FindAll(
        m => m.Lsn > throughLsn || (m.Value is not null && m == log.FindLast(last => last.Key == m.Key && last.Lsn <= throughLsn)));
}
