extern alias cli;

using Baton.Core.Coordination.Transactions;
using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Pairs.Status;
using Baton.Core.Promotion;
using cli::Baton.Cli.Promotion;

namespace Baton.Cli.Tests.Promotion;

/// <summary>What <c>promote</c> says of the loss, before the promotion and after it.</summary>
public sealed class LossTextTests
{
    private static readonly DateTimeOffset Now = new(2030, 1, 2, 3, 4, 5, TimeSpan.Zero);
    private static readonly DateTimeOffset Then = Now.AddMinutes(-1);
    private static readonly PartitionMirror Orders = new("orders", 0, 42, Then, 0, 0);
    private static readonly ReplicateConfigurationView Promoted = new("b", ClusterRole.Standalone, null, 2, ForceUpdated: true, Now);

    [Fact]
    public void The_worst_of_many_partitions_come_first()
    {
        PartitionMirror[] partitions =
        [
            .. Enumerable.Range(0, 1_000).Select(p => new PartitionMirror("clicks", p, 10, Then, 0, 0)),
            new("orders", 1, 42, Then, 3, 0),
            new("orders", 2, null, null, 0, 0),
        ];

        var printed = Before(ReportOf(new TopicLoss(partitions, null)));

        var rows = printed.SkipWhile(r => !r.StartsWith("TOPIC", StringComparison.Ordinal)).Skip(1).ToList();
        Assert.Equal("orders 2 unknown unknown -", rows[0]);
        Assert.Matches("^orders 1 42 .* at least 3$", rows[1]);
        Assert.StartsWith("and 992 more partitions", rows[10], StringComparison.Ordinal);
        Assert.StartsWith("The loss is unknown for orders-2", rows[11], StringComparison.Ordinal);
        Assert.False(Says(printed, "writes to topics"));
    }

    [Theory]
    [InlineData(null, null, "Data loss: possibly what a acknowledged in the last 60 s")]
    [InlineData(0L, null, "Data loss: possibly what a acknowledged in the last 60 s")] // Only a lossless promotion keeps RPO 0.
    [InlineData(5_000L, null, "Data loss: at most 5 s of the writes")]
    [InlineData(null, "The metadata has no leader.", "Data loss: an unknown amount")]
    public void One_line_sums_up_the_loss_and_salvage_is_named_for_the_exact_one(long? maxLagMs, string? problem, string summary)
    {
        var rows = After(ReportOf(new TopicLoss(problem is null ? [Orders] : [], maxLagMs, problem)));

        var line = Assert.Single(rows, r => r.StartsWith("Data loss", StringComparison.Ordinal));
        Assert.StartsWith(summary, line, StringComparison.Ordinal);
        Assert.True(Says(rows, problem ?? "orders 0 42"));
        Assert.Matches("b is unprotected.* a is back.*`baton salvage --cluster a`.*exact loss", string.Join('\n', rows));
    }

    [Theory]
    [InlineData(PromotionMode.Lossless, false, "promote with --rpo-was-off.")]
    [InlineData(PromotionMode.Cut, false, "set aside 2 offsets that had arrived: orders-0 from offset 40.")]
    [InlineData(PromotionMode.KeepAll, true, "Mode: keep all that arrived. ")]
    [InlineData(PromotionMode.KeepAll, false, "because there is no consistent cut")]
    public void The_mode_is_shown_and_only_a_lossless_one_keeps_the_promise_of_RPO_0(PromotionMode mode, bool keepsAll, string shown)
    {
        var partition = Orders with { SetAside = mode == PromotionMode.Cut ? 2 : 0 };
        var report = ReportOf(new TopicLoss([partition], MaxLagMs: 0) { Cut = new(mode, Then) });

        string[] rows = [.. Before(report, keepsAll), .. After(report, keepsAll)];

        Assert.True(Says(rows, shown));
        Assert.Equal(mode == PromotionMode.Lossless, Says(rows, "no write that a acknowledged"));
        Assert.Equal(mode != PromotionMode.Lossless, Says(rows, "Now stop applications"));
    }

    [Fact]
    public void Kafka_transactions_are_counted_and_those_that_may_be_torn_are_named()
    {
        var report = new TransactionReport(1, IsDone: true, Aborted: 2, Completed: 3, TornCount: 200)
        {
            Torn = [.. Enumerable.Range(0, 120).Select(i => new TornTransaction(i == 0 ? null : "[pay]", 7, i, Then, "a part is missing"))],
        };

        var rows = After(ReportOf(new TopicLoss([Orders], null) { Transactions = report }));

        Assert.True(Says(rows, "; 2 transactions rolled back."));
        rows = [.. rows.SkipWhile(r => r != "Kafka transactions: 2 aborted, 3 completed, 200 possibly torn.")];
        Assert.Matches(@"^Possibly torn: transaction 0 .*producer 7\b.*a part is missing", rows[1]);
        Assert.StartsWith("Possibly torn: transaction 1 of [pay], begun at ", rows[2], StringComparison.Ordinal);
        Assert.Matches(@" 197 more.*--json lists 120\b.* log\b", rows[4]);
    }

    [Theory]
    [InlineData(true, null)]
    [InlineData(false, "Kafka transactions are not checked yet: a partition has not responded. GET /api/mirror will have the result.")]
    public void Without_Kafka_transactions_to_report_only_an_unfinished_check_is_mentioned(bool isDone, string? line)
    {
        var rows = After(ReportOf(new TopicLoss([Orders], null) { Transactions = new TransactionReport(1, isDone) }));

        Assert.Equal(line, rows.SingleOrDefault(r => r.StartsWith("Kafka transactions", StringComparison.Ordinal)));
    }

    [Theory]
    [InlineData(null)]
    [InlineData(56_000L)] // A stored report may leave such channels out of its estimate.
    public void A_channel_on_which_nothing_has_arrived_is_named_and_the_loss_has_no_bound(long? estimateMs)
    {
        var report = new PromotionReport(2, 0, 0, [], [new("b-ch0", 5, Now), new("orders-0", 0, null)], estimateMs, 1, []);

        Every.Item([Before(report), After(report)], rows =>
        {
            Assert.Matches(
                @"loss is unknown.*no record.* on orders-0\.",
                Assert.Single(rows, r => r.Contains("arrived on orders-0.", StringComparison.Ordinal)));
            Assert.False(Says(rows, "acknowledged after") || Says(rows, "in the last"));
        });
    }

    [Theory]
    [InlineData(false)]
    [InlineData(true)]
    public void Every_claim_to_lose_nothing_is_limited_to_the_mirrored_topics(bool isWitnessed)
    {
        var report = ReportOf(new TopicLoss([Orders], MaxLagMs: 0) { Cut = new(PromotionMode.Lossless, Then) });

        var rows = Both(report, report, isWitnessed, UnmirroredTopics.Describe(new TopicFilter(["orders*"], [])));

        var claims = Array.FindAll(rows, r => Says([r], "lossless") || r.Contains("no write", StringComparison.OrdinalIgnoreCase));
        Every.Item(claims, claim => Assert.Contains("mirrored topics", claim, StringComparison.Ordinal));
        Assert.Contains("(orders*)", claims[^1], StringComparison.Ordinal);
        Assert.Equal(!isWitnessed, claims[^1].Contains("unless `baton rpo off`", StringComparison.Ordinal));
    }

    [Theory]
    [InlineData(42, false)]
    [InlineData(50, true)]
    public void The_table_is_printed_once_and_the_result_says_if_it_is_outdated(long finalOffset, bool isOutdated)
    {
        var result = ReportOf(new TopicLoss([Orders with { NextOffset = finalOffset }], null));

        var rows = Both(ReportOf(new TopicLoss([Orders], null)), result);

        Assert.Single(rows, r => r.StartsWith("TOPIC", StringComparison.Ordinal));
        Assert.Equal(isOutdated, Says(rows, "`baton operation promote-1 --json`"));
    }

    private static bool Says(string[] rows, string text) => Array.Exists(rows, row => row.Contains(text, StringComparison.Ordinal));

    private static PromotionReport ReportOf(TopicLoss loss) =>
        loss.AddTo(new PromotionReport(1, 0, 0, [], [new("b-ch0", 5, Then)], 1_000, 1, []), Now);

    private static string[] Before(PromotionReport report, bool keepsAll = false)
    {
        using var terminal = new Terminal();
        new PromotionText(terminal.Output, "b", "a") { KeepsAll = keepsAll }.PrintExpected(report, Now, PromotionText.PreviewRows);
        return terminal.Rows;
    }

    private static string[] After(PromotionReport report, bool keepsAll = false)
    {
        using var terminal = new Terminal();
        new PromotionText(terminal.Output, "b", "a") { KeepsAll = keepsAll }.PrintResult(new(UpdateOutcome.Applied, Promoted, report), Now);
        return terminal.Rows;
    }

    private static string[] Both(PromotionReport expected, PromotionReport result, bool isWitnessed = false, string? notMirrored = null)
    {
        using var terminal = new Terminal();
        var text = new PromotionText(terminal.Output, "b", "a") { IsWitnessed = isWitnessed, NotMirrored = notMirrored };
        text.PrintExpected(expected, Now, PromotionText.ResultRows);
        text.PrintResult(new(UpdateOutcome.Applied, Promoted, result, "promote-1"), Now);
        return terminal.Rows;
    }
}
