using Baton.KilledWriters;

namespace Baton.Storage.Tests.Wal;

/// <summary>Writers in processes of their own, killed by SIGKILL. The bench command <c>wal-killed</c> does the same for as long as you like.</summary>
[RealTime("Child processes, and Azurite")]
[Tier(Tier.Gate)]
public sealed class KilledWriterTests(AzuriteStorageFixture azurite, ITestOutputHelper output) : IClassFixture<AzuriteStorageFixture>
{
    // A failure names its seed: set BATON_SEED to see it again.
    private static readonly int Seed = Seeds.First;

    [Fact]
    public async Task Whenever_a_writer_is_killed_what_it_acknowledged_is_there_once_and_whole()
    {
        var kills = Sampled.Count(6, all: 40);
        var tally = new KillTally();
        output.WriteLine($"Seed {Seed}.");

        await new KilledWriterRun(azurite.ConnectionString, Seed, tally).RunAsync(kills, _ => { }, CancellationToken.None);

        output.WriteLine($"{tally.Kills} kills, {tally.WhileOpening} while opening; {tally.Acknowledged} appends acknowledged, {tally.Unacknowledged} more found, {tally.Records} records; {tally.Segments} segments and {tally.SegmentsAbandoned} abandoned.");
        Assert.True(tally.Problems.Count == 0, string.Join('\n', tally.Problems.Take(20)));
        Assert.Equal(kills, tally.Kills);
        Assert.True(tally.Acknowledged > kills, $"Seed {Seed}: the writers were killed before they wrote.");

        // A kill races with the opening. The sample has only one such race, and a stalled machine loses it.
        Assert.True(tally.WhileOpening > 0 || !Sampled.All, $"Seed {Seed}: no writer was killed while it opened the log.");
    }
}
