using System.Globalization;
using Baton.Core.Tests.Transactions.Model;
using Baton.Testing;

namespace Baton.Core.Tests.Transactions;

/// <summary>Random histories of Kafka transactions. A failure names its seed: <c>BATON_SEED</c> begins there.</summary>
public sealed class TransactionModelTests
{
    private static readonly int FirstSeed =
        int.TryParse(Environment.GetEnvironmentVariable("BATON_SEED"), CultureInfo.InvariantCulture, out var seed) ? seed : 0;

    [Theory]
    [InlineData(Mirroring.None, "commit,abort,timeout,zombie,ProducerFenced,repeat,refusal,coordinator crash,leader crash")]
    [InlineData(Mirroring.Synchronous, "switchover,promote,half synced,crash in recover,completed,aborted,orphan,UnknownProducerId")]
    [InlineData(Mirroring.Asynchronous, "switchover,promote,half synced,crash in recover,completed,aborted,named,void,merge")]
    public void No_history_of_transactions_and_faults_breaks_an_invariant(Mirroring mode, string expectedEvents)
    {
        var happened = new HashSet<string>();
        foreach (var seed in Enumerable.Range(FirstSeed, Sampled.Count(24, 3_000)))
        {
            var world = new TransactionWorld(seed, mode);
            if (Record.Exception(world.Run) is { } failure)
            {
                Assert.Fail($"BATON_SEED={seed}, {mode}: {failure}\n{world.Trace}");
            }

            happened.UnionWith(world.Happened);
        }

        Assert.Empty(expectedEvents.Split(',').Except(happened));
    }

    [Theory]
    [InlineData(TransactionFault.VersionReadPerAttempt, Mirroring.None, Invariant.RetryEndsNoLaterTransaction)]
    [InlineData(TransactionFault.VersionReadPerAttempt, Mirroring.None, Invariant.NoAbortedRead)]
    [InlineData(TransactionFault.BatchBoundAtPartition, Mirroring.None, Invariant.BatchInItsTransaction)]
    [InlineData(TransactionFault.MarkersBeforeDecision, Mirroring.None, Invariant.InputCountsOnce)]
    [InlineData(TransactionFault.MarkerAcknowledgedEarly, Mirroring.None, Invariant.WholeOrAbsent)]
    [InlineData(TransactionFault.DecisionAcknowledgedEarly, Mirroring.None, Invariant.CommitIsKept)]
    [InlineData(TransactionFault.NoSweep, Mirroring.None, Invariant.NothingHangs)]
    [InlineData(TransactionFault.UnstableOffsets, Mirroring.None, Invariant.InputCountsOnce)]
    [InlineData(TransactionFault.CommitsNotKept, Mirroring.Asynchronous, Invariant.WholeOrAbsent)]
    [InlineData(TransactionFault.MarkersOvertakeDecision, Mirroring.Synchronous, Invariant.NoneNamedWithoutLoss)]
    [InlineData(TransactionFault.OffsetsNotRestored, Mirroring.Asynchronous, Invariant.InputCountsOnce)]
    [InlineData(TransactionFault.GapAbortsAll, Mirroring.Synchronous, Invariant.CommitIsKept)]
    [InlineData(TransactionFault.OrphansStayOpen, Mirroring.Synchronous, Invariant.NothingHangs)]
    public void A_planted_fault_breaks_the_invariant_that_guards_against_it(TransactionFault fault, Mirroring mode, Invariant invariant) =>
        Assert.Contains(
            Enumerable.Range(0, 500),
            seed => Record.Exception(new TransactionWorld(seed, mode, fault, invariant).Run) is BrokenInvariantException);

    [Fact]
    public void A_seed_gives_the_same_history_again()
    {
        var (first, second) = (new TransactionWorld(7, Mirroring.Asynchronous), new TransactionWorld(7, Mirroring.Asynchronous));

        first.Run();
        second.Run();

        Assert.Equal(first.Trace, second.Trace);
    }
}
