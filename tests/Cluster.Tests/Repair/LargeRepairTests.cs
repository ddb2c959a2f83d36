namespace Baton.Cluster.Tests.Repair;

public sealed class LargeRepairTests
{
    // The count includes the attempts to open the damaged logs, since a journal as young as this has no checkpoint.
    [Theory]
    [InlineData(false)]
    [ExtraData(true)]
    public async Task More_partitions_need_no_more_passes_over_the_journal(bool losesDirectory)
    {
        var few = new LargeRepairRun(partitions: 10, TimeSpan.FromSeconds(20), losesDirectory);
        var many = new LargeRepairRun(partitions: 80, TimeSpan.FromSeconds(20), losesDirectory);

        await few.RunAsync();
        await many.RunAsync();

        Assert.InRange(many.Passes, 1, 1.5 * few.Passes);
    }
}
