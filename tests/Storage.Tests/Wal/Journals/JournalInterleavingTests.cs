using System.Globalization;

namespace Baton.Storage.Tests.Wal.Journals;

/// <summary>
/// The real journal under seeded schedules. A node sends some calls from several threads, so a seed may take another course when it is run
/// again: a failure prints every call.
/// </summary>
public sealed class JournalInterleavingTests
{
    private const int MaxSeedsToFindAFault = 3_000;

    public static TheoryData<JournalFault> Faults => [.. Enum.GetValues<JournalFault>().Where(f => f != JournalFault.None)];

    [Fact]
    public void Whatever_the_order_of_the_calls_acknowledged_records_stay_and_fenced_ones_never_appear()
    {
        var given = Environment.GetEnvironmentVariable("BATON_SCHEDULES");
        Run(int.TryParse(given, CultureInfo.InvariantCulture, out var wanted) ? wanted : Sampled.Count(100, all: 2_000));
    }

    [Fact, Tier(Tier.Gate)]
    public void Four_hundred_schedules_keep_acknowledged_records_and_show_no_fenced_one() => Run(400);

    [Theory]
    [MemberData(nameof(Faults))]
    public void The_model_finds_a_planted_fault(JournalFault fault) =>
        Assert.Contains(
            Enumerable.Range(0, MaxSeedsToFindAFault),
            seed => Record.Exception(new JournalSchedule(seed, fault).Execute) is not (null or TimeoutException));

    private static void Run(int schedules)
    {
        var (acknowledged, refused, deleted, inTable) = (0, 0, 0, 0);
        for (var seed = 0; seed < schedules; seed++)
        {
            var run = new JournalSchedule(seed);
            if (Record.Exception(run.Execute) is { } failure)
            {
                throw new InvalidOperationException($"Schedule {seed}: {failure.Message}\n{string.Join('\n', run.Trace)}", failure);
            }

            acknowledged += run.Actors.Acknowledged;
            inTable += run.UsedTable ? 1 : 0;
            refused += run.Actors.Refused > 0 ? 1 : 0;
            deleted += run.Trace.Exists(call => call.Contains("delete __journals", StringComparison.Ordinal)) ? 1 : 0;
        }

        Assert.True(
            acknowledged > 5 * schedules && refused > schedules / 5 && deleted > schedules / 20,
            $"{schedules} schedules acknowledged {acknowledged} appends; {refused} fenced one, and {deleted} deleted a segment");
        Assert.InRange(inTable, schedules / 4, schedules / 2);
    }
}
