using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Metadata;
using Baton.Core.Promotion;
using Baton.Core.Runtime.Errors;
using static Baton.Cluster.Tests.Log.Import.ImportedTopic;

namespace Baton.Cluster.Tests.Log.Import;

/// <summary>An import into a pair.</summary>
public sealed class MirroredImportTests
{
    private const long Far = 1L << 40;

    [Theory, Tier(Tier.Nightly)]
    [InlineData(false)]
    [InlineData(true)]
    public Task An_import_is_mirrored_and_continues_after_a_switchover(bool isSynchronous) => Pair.RunAsync(Pair.Plan, async pair =>
    {
        if (isSynchronous)
        {
            await pair.Cluster.ExpectAsync($"rpo 0 --yes -c {pair.Primary}");
        }

        var first = await CreateAsync(pair.Primary);
        Assert.True((await first.TryWriteAsync(0, 2 * Far, start: Far, Batch([Far, Far + 2]))).IsSuccess);

        await pair.SwitchOverAsync();

        var second = await FindAsync(pair.Primary);
        (await first.TryWriteAsync(2 * Far, 3 * Far, 0)).AssertProblem(ApiErrorCode.ReplicateViolation);
        (await pair.Primary.AppendOnceAsync("t-0")).AssertProblem(ApiErrorCode.Conflict);
        Assert.Equal(new(Far, 2 * Far), (await second.ProbeAsync()).Value);
        await second.WriteAsync(2 * Far, (2 * Far) + 9, Batch([(2 * Far) + 1]));
        await pair.Cluster.Operator.InsistAsync($"verify {pair.Primary} {pair.Secondary}");
        await first.AssertHasAsync(Far, (2 * Far) + 9, Far, Far + 2, (2 * Far) + 1);
        await second.FinishAsync();
        Assert.Equal((2 * Far) + 10, (await pair.Primary.AppendAsync("t-0", "mine")).LastLsn);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_forced_promotion_stops_an_import_and_a_new_one_has_the_right_offsets() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        await (await CreateAsync(pair.Primary)).WriteAsync(0, 1, Batch([0]));
        await pair.UntilEqualAsync();
        pair.Primary.Region.KillForNow();

        await pair.PromoteAsync();

        var problem = (await (await FindAsync(pair.Primary)).TryWriteAsync(1, Far, 0, Batch([1]))).AssertProblem(ApiErrorCode.Conflict);
        Assert.Contains("forced promotion", problem.Detail, StringComparison.Ordinal);
        await pair.Primary.RunAsync(new DeleteTopic("t"));
        var again = await CreateAsync(pair.Primary);
        await again.WriteAsync(0, 2, Batch([0, 1]));
        await again.AssertHasAsync(0, 2, 0, 1);
    });

    [Fact]
    public Task Status_and_promote_name_an_import_and_a_promotion_makes_it_a_problem() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        const string warning = "Still importing: t. A promotion";
        var cluster = pair.Cluster;
        await (await CreateAsync(pair.Primary)).WriteAsync(0, 1, Batch([0]));
        await pair.UntilEqualAsync();
        await cluster.ExpectEventuallyAsync("status -c a", 0, warning);
        await cluster.ExpectEventuallyAsync("status -c b", 0, warning);
        pair.Primary.Region.KillForNow();

        await cluster.ExpectAsync("promote --primary-timeout 1 --dry-run -c b", 0, warning);
        await cluster.ExpectAsync("promote --primary-timeout 1 --dry-run --json -c b", 0, "\"importing\":[\"t\"]");
        await cluster.ExpectAsync("promote --primary-timeout 1 -c b", 1, "The import of t will end. Type b");
        await cluster.ExpectAsync("promote --primary-timeout 1 --yes -c b", 0, warning);

        var status = await cluster.ExpectAsync("status -c b", 1, "has ended the import of topic t");
        Assert.Contains("`baton import abort --include t`", status, StringComparison.Ordinal);
        Assert.DoesNotContain(warning, status, StringComparison.Ordinal);

        // What is kept continues behind the promotion's gap.
        await cluster.ExpectAsync("import abort --include t --keep --yes -c b");
        await cluster.ExpectEventuallyAsync("status -c b", 0, "No problem found");
        Assert.True((await cluster.B.Client.AppendAsync("t-0", "mine")).LastLsn > LogGap.LsnsPerEpoch);
    });
}
