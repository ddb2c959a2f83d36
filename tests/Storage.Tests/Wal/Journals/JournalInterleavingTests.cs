using System.Globalization;

namespace Baton.Storage.Tests.Wal.Journals;

/// <summary>The real journal under seeded schedules. A failure prints every call, since a seed may not replay on real threads.</summary>
[Tier(Tier.Gate)]
public sealed class JournalInterleavingTests
{
    private const int MaxSeedsToFindAFault = 3_000;

    public static TheoryData<JournalFault> Faults => [.. Enum.GetValues<JournalFault>().Where(f => f != JournalFault.None)];

    [Fact]
    public Task Whatever_the_order_of_the_calls_acknowledged_records_stay_and_fenced_ones_never_appear()
    {
        var given = Environment.GetEnvironmentVariable("BATON_SCHEDULES");
        return RunAsync(int.TryParse(given, CultureInfo.InvariantCulture, out var wanted) ? wanted : Sampled.Count(200, all: 2_000));
    }

    [Theory]
    [MemberData(nameof(Faults))]
    public async Task The_model_finds_a_planted_fault(JournalFault fault)
    {
        var seed = 0;
        while (await Record.ExceptionAsync(new JournalSchedule(seed, fault).ExecuteAsync) is null or TimeoutException)
        {
            Assert.InRange(++seed, 1, MaxSeedsToFindAFault);
        }
    }

    private static async Task RunAsync(int schedules)
    {
        var (acknowledged, refused, deleted, inTable) = (0, 0, 0, 0);
        foreach (var seed in Enumerable.Range(Seeds.First, schedules))
        {
            var run = new JournalSchedule(seed);
            if (await Record.ExceptionAsync(run.ExecuteAsync) is { } failure)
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
