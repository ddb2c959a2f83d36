using System.Text.Json;
using Baton.Core.Api;
using Baton.Core.Mirror;
using Microsoft.AspNetCore.Http;

namespace Baton.Cli.Tests.Verify;

/// <summary><c>verify</c> against two scripted clusters whose channel names and chunk sizes differ.</summary>
public sealed class VerifyClustersTests : IAsyncLifetime
{
    private const long Gap = 1L << 31;
    private const string Bounds = "through=0";

    private readonly ScriptedTopics _a = new(generation: 1, chunkRecords: 7);
    private readonly ScriptedTopics _b = new(generation: 2, chunkRecords: 5);
    private ScriptedPair _pair = null!;

    public async Task InitializeAsync()
    {
        _pair = await ScriptedPair.StartAsync(selfAsGateway: true);
        (_pair.A.Handler, _pair.B.Handler) = (_a.Respond, _b.Respond);
        Attach(TopicFilter.All);
    }

    public async Task DisposeAsync() => await _pair.DisposeAsync();

    [Theory]
    [InlineData("b --cluster a")]
    [InlineData("a b")]
    [InlineData("--cluster a")]
    public async Task Equal_logs_with_a_gap_are_equal_however_the_clusters_are_named(string arguments)
    {
        (_a.Log[Gap], _b.Log[Gap]) = ("new", "new");

        var run = await VerifyAsync(arguments);

        Assert.Equal((0, ""), (run.ExitCode, run.Error));
        Assert.Equal(
            "Not compared. Channels without a topic, whose LSNs differ by design: a-ch0, b-ch0.\n"
            + "a and b are equal: 1 topic, 1 partition, 1 group, 21 records.\n",
            run.Output);
    }

    [Theory]
    [InlineData("topic", "orders - only a has the topic")]
    [InlineData("identity", "orders - two topics of one name: created in a at 1970-01-01 00:00:00Z on a, created in b at")]
    [InlineData("partitions", "orders - partitions: 1 on a, 2 on b")]
    [InlineData("config", @"orders - config retention.ms: not set on a, '[red]\u000A' on b")]
    [InlineData("start", "orders 0 log start offset: 0 on a, 3 on b")]
    [InlineData("end", "orders 0 log end offset: 20 on a, 19 on b")]
    [InlineData("record", "orders 0 records differ at offset 11")]
    [InlineData("records", "orders 0 records differ within offsets 2 to 16")]
    [InlineData("commit", "orders 0 committed offset of group billing: 4 on a, 3 on b")]
    [InlineData("group", "orders 0 committed offset of group billing: 4 on a, none on b")]
    public async Task A_difference_that_stays_is_named(string fault, string row)
    {
        Action plant = fault switch
        {
            "topic" => () => _b.Origin = null,
            "identity" => () => _b.Origin = _b.Origin! with { ClusterId = "b" },
            "partitions" => () => _b.Partitions = 2,
            "config" => () => _b.Config["retention.ms"] = "[red]\n",
            "start" => () => _b.StartLsn = 4,
            "end" => () => _b.Log.Remove(20),
            "record" => () => _b.Log[12] = "other",
            "records" => () => (_b.Log[3], _b.Log[17]) = ("other", "other"),
            "commit" => () => _b.Committed = 4,
            _ => () => _b.Committed = 0,
        };
        plant();

        var run = await VerifyAsync("a b --wait 1");

        Assert.Equal((1, ""), (run.ExitCode, run.Error));
        Assert.StartsWith(row, Assert.Single(run.Rows, r => r.StartsWith("orders", StringComparison.Ordinal)), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_tail_inside_the_gap_of_a_cluster_that_is_not_attached_is_found_without_waiting()
    {
        ScriptedPair.Show(_pair.B, "b", null, "b-ch0");
        (_a.Log[21], _a.Log[22], _b.Log[Gap]) = ("stale", "stale", "new");

        var run = await VerifyAsync("a b --json --wait 3600");

        using var json = JsonDocument.Parse(run.Output);
        var found = json.RootElement.GetProperty("comparisons")[0].GetProperty("differences").EnumerateArray()
            .Select(d => $"{d.GetProperty("kind")} {d.GetProperty("firstOffset")}-{d.GetProperty("lastOffset")}");
        Assert.Equal((1, $"endOffset 22-{Gap - 1}, records 20-21"), (run.ExitCode, string.Join(", ", found)));
    }

    [Fact]
    public async Task A_secondary_that_is_always_a_little_behind_moving_offsets_is_equal()
    {
        _b.Log.Remove(20);
        _b.Log.Remove(19);
        (_a.Log[19], _a.Log[20], _b.Committed) = ("more", "more", 2);
        foreach (var cluster in new[] { _a, _b })
        {
            cluster.Meanwhile = path =>
            {
                cluster.Append();
                cluster.Committed += path.EndsWith("billing", StringComparison.Ordinal) ? 2 : 0;
            };
        }

        var run = await VerifyAsync("a b --wait 60");

        Assert.Equal((0, ""), (run.ExitCode, run.Error));
    }

    [Fact]
    public async Task Records_that_retention_deletes_meanwhile_are_no_difference()
    {
        _a.Meanwhile = path => _a.StartLsn = IsChunk(path) ? 9 : _a.StartLsn;

        var run = await VerifyAsync("a b");

        Assert.Equal(0, run.ExitCode);
        Assert.EndsWith("12 records.", run.Lines[^1], StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_topic_that_is_deleted_meanwhile_is_no_difference()
    {
        _a.Meanwhile = path => _a.Origin = IsChunk(path) ? null : _a.Origin;

        var run = await VerifyAsync("a b");

        Assert.Equal(0, run.ExitCode);
        Assert.Contains("deleted during the comparison: orders", run.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_topic_that_the_patterns_leave_out_is_no_difference()
    {
        Attach(new TopicFilter(["*"], ["ord*"]));
        _b.Origin = null;

        var run = await VerifyAsync("a b");

        Assert.Equal(0, run.ExitCode);
        Assert.Contains("(all except ord*) leave out: orders", run.Output, StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_thousand_differing_partitions_take_few_requests_each_and_few_lines()
    {
        var requests = 0;
        (_a.Partitions, _b.Partitions, _a.StartLsn, _b.StartLsn, _b.Log[20]) = (1_000, 1_000, 17, 17, "other");
        _b.Meanwhile = _ => requests++;

        var run = await VerifyAsync("a b");

        Assert.Equal(1, run.ExitCode);
        Assert.Contains("and 960 more; --json lists all", run.Lines, StringComparer.Ordinal);
        Assert.InRange(requests, 2_000, 2_300);
    }

    [Theory]
    [InlineData(503, ApiErrorCode.Unavailable)]
    [InlineData(400, ApiErrorCode.InvalidArgument)]
    public async Task A_read_that_fails_is_not_a_difference(int status, ApiErrorCode code)
    {
        _pair.B.Handler = request => request.Path.StartsWithSegments("/channels", StringComparison.Ordinal)
            ? Results.Json(Problem.From(new ApiError(code, "not now")), BatonJson.Options, statusCode: status)
            : _b.Respond(request);

        var run = await VerifyAsync("a b");

        Assert.Equal((2, ""), (run.ExitCode, run.Output));
        Assert.Contains("not now", run.Error, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData("a --cluster a", "with itself")]
    [InlineData("a nobody", "nobody")]
    [InlineData("a b --cluster c", "Leave it out")]
    public async Task Names_that_make_no_pair_are_rejected(string arguments, string error)
    {
        var run = await VerifyAsync(arguments);

        Assert.Equal(2, run.ExitCode);
        Assert.Contains(error, run.Error, StringComparison.Ordinal);
    }

    private static bool IsChunk(string path) =>
        path.Contains("checksum", StringComparison.Ordinal) && !path.EndsWith(Bounds, StringComparison.Ordinal);

    private void Attach(TopicFilter topics)
    {
        ScriptedPair.Show(_pair.A, "a", _pair.Attached(topics), "a-ch0");
        ScriptedPair.Show(_pair.B, "b", _pair.Attached(topics), "b-ch0");
    }

    private Task<BatonRun> VerifyAsync(string arguments) => _pair.Operator.RunAsync(["verify", .. arguments.Split(' ')]);
}
