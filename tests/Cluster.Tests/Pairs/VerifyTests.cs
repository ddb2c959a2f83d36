using System.Globalization;
using System.Text.Json;
using Baton.Cluster.Tests.Cluster;
using Baton.Cluster.Tests.Harness.Clients;
using Baton.Cluster.Tests.Harness.Clusters;
using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Kafka;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Pairs.Status;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Kafka;
using Baton.Kafka.Messages;
using Microsoft.AspNetCore.Http;

namespace Baton.Cluster.Tests.Pairs;

/// <summary><c>baton verify</c>. Damage, which no cluster does to itself, is planted in the responses of b.</summary>
public sealed class VerifyTests
{
    private const string Checksums = "GET /checksum";
    private const string CompactsSoon = "max.compaction.lag.ms";
    private const long Gap = 1L << 31;

    private TestCluster _cluster = null!;
    private KafkaConnection _client = null!;
    private int _written;

    private Server GatewayOfA => _cluster.A.Gateways[0];

    private Server GatewayOfB => _cluster.B.Gateways[0];

    [Fact, Tier(Tier.Nightly)]
    public Task Equal_logs_with_a_gap_are_equal_however_clusters_and_channels_are_named_and_chunks_are_cut() => RunAsync(async () =>
    {
        await BatonAsync("create a-ch0 -c a", "topics create orders -c b", "topics delete orders -c b --yes");
        await StartMirroringAsync();
        await _cluster.Pair.SupersedeAsync();
        _client = await _cluster.ConnectAsync(_cluster.B);
        await WriteAsync("orders", 1);
        await BatonAsync("attach a -c b --yes", "verify a b");
        var ofB = Tap.Watch(GatewayOfB, "GET /channels/orders-0-g2/checksum");
        Tap.Intercept(GatewayOfB, Checksums, (http, next) =>
        {
            var (from, through) = RangeOf(http.Request);
            http.Request.QueryString = new($"?from={from}&through={(from < 20 ? Math.Min(through, from + 4) : through)}");
            return next(http);
        });

        foreach (var arguments in (string[])["b --cluster a", "a b", "--cluster a"])
        {
            var run = await VerifyAsync(arguments);
            Assert.Equal((0, ""), (run.ExitCode, run.Error));
            Assert.Collection(
                run.Printed.Split('\n'),
                line => Assert.Matches(@"^Not compared\..*members.*transactional ids.*sequences", line),
                line => Assert.Equal("a and b are equal: 1 topic, 1 partition, 1 group, 21 records.", line));
        }

        Assert.NotEmpty(ofB.Requests);
    });

    [Fact]
    public Task What_a_secondary_has_missed_is_named() => RunAsync(async () =>
    {
        foreach (var topic in (string[])["altered", "grown", "trimmed", "written"])
        {
            await BatonAsync($"topics create {topic} -c a");
            await WriteAsync(topic, 4);
        }

        await StartMirroringAsync();
        StopMirroring();
        await BatonAsync("topics create new -c a", "topics alter grown --partitions 2 -c a");
        await BatonAsync("topics alter altered --config retention.ms=9000000 -c a");
        await WriteAsync("written", 1);
        await CommitAsync("billing", 5);
        await CommitAsync("shipping", 4);
        await DeleteRecordsAsync("trimmed", 3);

        await AssertDifferencesAsync(
            "altered - config retention.ms: '9000000' on a, not set on b",
            "grown - partitions: 2 on a, 1 on b",
            "new - only a has the topic",
            "orders 0 committed offset of group billing: 5 on a, 4 on b",
            "orders 0 committed offset of group shipping: 4 on a, none on b",
            "trimmed 0 log start offset: 3 on a, 0 on b",
            "written 0 log end offset: 5 on a, 4 on b");
    });

    [Fact, Tier(Tier.Gate)]
    public Task Users_passwords_and_ACLs_are_compared() => RunAsync(async () =>
    {
        await BatonAsync("users add same -c a", "users add app -c a", "users add leaver -c a");
        await _cluster.Pair.AttachAndVerifyAsync();
        StopMirroring();
        var acl = new CreateAclsRequest([new(2, "orders", 3, "User:app", "*", 3, 3)]);
        Assert.Empty(await _client.ErrorsAsync(acl));
        await BatonAsync("users rotate app --immediately -c a", "users remove leaver -c a --yes");

        await AssertDifferencesAsync(
            "- - only a has the ACL: allow app Read on Topic orders (Literal)",
            "- - only b has user leaver",
            "- - the password verifiers of user app differ");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Two_topics_of_one_name_differ_and_a_config_cannot_write_to_the_terminal() => RunAsync(async () =>
    {
        await BatonAsync("topics create orders -c a", "topics create orders -c b");
        var hostile = new Dictionary<string, string> { ["retention.ms"] = "[red]\n" };
        Tap.Rewrite<MetadataAnswer>(
            GatewayOfB, "GET /metadata/topics", (_, list) => list with { Topics = [list.Topics![0] with { Config = hostile }] });

        var run = await VerifyAsync("a b");

        Assert.Equal(1, run.ExitCode);
        Assert.Matches("^orders - two topics of one name: created in a at 2030-01-01 [0-9:]+Z on a, created in b at", run.Rows[1]);
        Assert.Equal(@"orders - config retention.ms: not set on a, '[red]\u000A' on b", run.Rows[2]);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Damaged_records_are_located() => RunAsync(async () =>
    {
        await StartMirroringAsync();

        var damage = Damage(12);
        await AssertDifferencesAsync("orders 0 records differ at offset 11");

        damage.Remove();
        Damage(3, 17);
        await AssertDifferencesAsync("orders 0 records differ within offsets 2 to 16");
    });

    [Fact, Tier(Tier.Gate)]
    public Task The_last_record_of_each_key_is_compared_however_far_each_cluster_has_compacted() => RunAsync(async () =>
    {
        await CompactAsync(onB: 6, onA: 20);
        Assert.EndsWith("equal: 1 topic, 1 partition, 0 groups, 3 records.", (await VerifyAsync("a b")).Output, StringComparison.Ordinal);

        Tap.Rewrite<ChannelChecksum>(GatewayOfB, Checksums, (_, chunk) => chunk with
        {
            Keys = chunk.Keys?.Select(key => key.Lsn == 19 ? key with { Value = key.Value + 1 } : key).ToList(),
        });
        await AssertDifferencesAsync("orders 0 compacted records differ at offset 18");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Keys_that_compaction_replaces_meanwhile_are_no_difference() => RunAsync(async () =>
    {
        await CompactAsync(onB: 6, onA: 10);
        await BatonAsync($"topics alter orders --delete-config {CompactsSoon} -c a");
        await WriteAsync("orders", 10);
        var compacting = BeforeFirstChunk(request => request.Query.ContainsKey("keys"), async () =>
        {
            await BatonAsync($"topics alter orders --config {CompactsSoon}=500 --yes -c a");
            await UntilCompactedAsync(_cluster.A);
        });

        Assert.Equal(0, (await VerifyAsync("a b")).ExitCode);
        Assert.True(compacting.IsCompletedSuccessfully);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task The_cut_of_a_secondary_must_include_the_compared_records() => RunAsync(async () =>
    {
        await StartMirroringAsync();
        var nextOffset = 22;
        Tap.Rewrite<MirrorStatus>(_cluster.B.ControlPlane, "GET /api/mirror", (_, status) => status with
        {
            Partitions = [status.Partitions![0] with { NextOffset = nextOffset, SetAside = 2 }],
        });
        Assert.EndsWith("equal: 1 topic, 1 partition, 1 group, 20 records.", (await VerifyAsync("a b")).Output, StringComparison.Ordinal);

        nextOffset = 20;
        await AssertDifferencesAsync("orders 0 a promotion of b would set aside offsets 18 to 19");
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_tail_inside_the_gap_of_a_cluster_that_is_not_attached_is_found_without_waiting() => RunAsync(async () =>
    {
        await StartMirroringAsync();
        var superseding = _cluster.Pair.SupersedeAsync();
        await WriteAsync("orders", 2);
        await superseding;
        _client = await _cluster.ConnectAsync(_cluster.B);
        await WriteAsync("orders", 1);

        var run = await VerifyAsync("a b --json --wait 3600");

        using var json = JsonDocument.Parse(run.Output);
        var found = json.RootElement.GetProperty("comparisons")[0].GetProperty("differences").EnumerateArray()
            .Select(d => $"{d.GetProperty("kind")} {d.GetProperty("firstOffset")}-{d.GetProperty("lastOffset")}");
        Assert.Equal((1, $"endOffset 22-{Gap + 20}, records 20-21"), (run.ExitCode, string.Join(", ", found)));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_secondary_that_is_always_a_little_behind_moving_offsets_is_equal() => RunAsync(async () =>
    {
        await StartMirroringAsync();
        var committed = 4;
        Tap.Intercept(GatewayOfA, Checksums, async (http, next) =>
        {
            await WriteAsync("orders", 1);
            await next(http);
        });
        Tap.Intercept(GatewayOfA, "GET /billing", async (http, next) =>
        {
            await CommitAsync("billing", ++committed);
            await next(http);
        });

        Assert.Equal(0, (await VerifyAsync("a b --wait 60")).ExitCode);
        Assert.InRange(committed, 6, 20);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Records_and_topics_that_are_deleted_meanwhile_are_no_difference() => RunAsync(async () =>
    {
        await StartMirroringAsync();

        _ = BeforeFirstChunk(HasRecords, () => DeleteRecordsAsync("orders", 8));
        var trimmed = await VerifyAsync("a b");
        _ = BeforeFirstChunk(HasRecords, async () =>
        {
            await BatonAsync("topics delete orders -c a --yes");
            await _cluster.UntilAsync("its channel is closed", () => !_cluster.A.Nodes[0].Leads("orders-0"));
        });
        var deleted = await VerifyAsync("a b");

        Assert.Equal((0, 0), (trimmed.ExitCode, deleted.ExitCode));
        Assert.EndsWith("12 records.", trimmed.Output, StringComparison.Ordinal);
        Assert.Contains("deleted during the comparison: orders", deleted.Output, StringComparison.Ordinal);

        static bool HasRecords(HttpRequest request) => RangeOf(request).Through > 0;
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_topic_that_the_patterns_leave_out_is_no_difference() => RunAsync(async () =>
    {
        await BatonAsync("topics create orders -c a", "attach b --exclude ord* -c a --yes");

        var run = await VerifyAsync("a b");

        Assert.Equal(0, run.ExitCode);
        Assert.Contains("(all except ord*) leave out: orders", run.Output, StringComparison.Ordinal);
    });

    [Fact, Tier(Tier.Nightly)]
    public Task Many_differing_partitions_take_few_requests_each_and_few_lines() => RunAsync(async () =>
    {
        const int partitions = 100, narrowed = 32, requestsToNarrow = 6;
        await BatonAsync($"topics create orders --partitions {partitions} -c a");
        var batch = Batches.Write([new(-1, "k", "v")], _cluster.Clock.Now, producer: null, sequence: 0, isTransactional: false);
        ProducePartition[] all = [.. Enumerable.Range(0, partitions).Select(index => new ProducePartition(index, batch))];
        for (var round = 0; round < 4; round++)
        {
            Assert.Empty(await _client.ErrorsAsync(new ProduceRequest(null, -1, 30_000, [new("orders", all)])));
        }

        await _cluster.Pair.AttachAndVerifyAsync();
        var requests = Damage(4);

        var run = await VerifyAsync("a b");

        Assert.Equal(1, run.ExitCode);
        Assert.Contains("and 60 more; --json lists all", run.Rows, StringComparer.Ordinal);
        Assert.InRange(requests.Count, 2 * partitions, (2 * partitions) + (narrowed * requestsToNarrow));
    });

    [Fact, Tier(Tier.Nightly)]
    public Task A_read_that_fails_is_not_a_difference() => RunAsync(async () =>
    {
        await StartMirroringAsync();
        foreach (var code in (ApiErrorCode[])[ApiErrorCode.Unavailable, ApiErrorCode.InvalidArgument])
        {
            var failure = Results.Json(Problem.From(new ApiError(code, "not now")), BatonJson.Options, statusCode: code.Status());
            Tap.Intercept(GatewayOfB, Checksums, (http, _) => failure.ExecuteAsync(http));

            var run = await VerifyAsync("a b");

            Assert.Equal((2, ""), (run.ExitCode, run.Printed));
            Assert.Contains("not now", run.Error, StringComparison.Ordinal);
        }
    });

    [Fact]
    public Task Names_that_make_no_pair_are_rejected() => RunAsync(async () =>
    {
        (string, string)[] mistakes = [("a --cluster a", "with itself"), ("a nobody", "nobody"), ("a b --cluster c", "Leave it out")];
        foreach (var (arguments, error) in mistakes)
        {
            var run = await VerifyAsync(arguments);

            Assert.Equal(2, run.ExitCode);
            Assert.Contains(error, run.Error, StringComparison.Ordinal);
        }
    });

    private static (long From, long Through) RangeOf(HttpRequest request) => (
        long.Parse(request.Query["from"]!, CultureInfo.InvariantCulture),
        long.Parse(request.Query["through"]!, CultureInfo.InvariantCulture));

    private Task<CommandResult> VerifyAsync(string arguments) => _cluster.Operator.RunAsync($"verify {arguments}");

    private async Task AssertDifferencesAsync(params string[] expected)
    {
        var run = await VerifyAsync("a b --wait 1");

        Assert.True(run is { ExitCode: 1, Error: "" }, run.Output);
        var table = run.Rows.SkipWhile(row => row != "TOPIC PARTITION DIFFERENCE").Skip(1);
        Assert.Equal(expected, table.TakeWhile(row => !row.StartsWith("Not compared.", StringComparison.Ordinal)));
    }

    private async Task BatonAsync(params string[] commands)
    {
        foreach (var command in commands)
        {
            await _cluster.Operator.InsistAsync(command);
        }
    }

    // One batch for each message, with three keys in turn.
    private async Task WriteAsync(string topic, int messages)
    {
        for (var i = 0; i < messages; i++)
        {
            Assert.Equal(KafkaError.None, await _client.ProduceAsync(topic, $"m{++_written}", $"k{_written % 3}"));
        }
    }

    private async Task CommitAsync(string group, long offset) =>
        Assert.Empty(await _client.ErrorsAsync(new OffsetCommitRequest(group, -1, "", null, -1, [new("orders", [new(0, offset)])])));

    private async Task DeleteRecordsAsync(string topic, long before) =>
        Assert.Empty(await _client.ErrorsAsync(new DeleteRecordsRequest([new(topic, [new(0, before)])], 30_000)));

    /// <summary>Both clusters get <c>orders</c> with 20 records, and the group <c>billing</c> at offset 4.</summary>
    private async Task StartMirroringAsync()
    {
        await BatonAsync("topics create orders -c a");
        await WriteAsync("orders", 20);
        await CommitAsync("billing", 4);
        await _cluster.Pair.AttachAndVerifyAsync();
    }

    private void StopMirroring() => _cluster.Network.Cut((from, to) => (from.Region, to.Region) is ("a", "b"), TimeSpan.FromHours(1));

    /// <summary>Writes a compacted topic. Cluster b stops compacting at the first number of records, and a goes on to the second.</summary>
    private async Task CompactAsync(int onB, int onA)
    {
        await BatonAsync($"topics create orders --config cleanup.policy=compact --config {CompactsSoon}=500 -c a");
        await _cluster.Pair.AttachAndVerifyAsync();
        await WriteAsync("orders", onB);
        await UntilCompactedAsync(_cluster.B);
        _cluster.B.Nodes[0].Settings.Add("Node:CleanupIntervalMs=3600000");
        await _cluster.B.Nodes[0].RestartAsync();
        await WriteAsync("orders", onA - onB);
        await UntilCompactedAsync(_cluster.A);
    }

    private async Task UntilCompactedAsync(Region region)
    {
        const string bounds = "channels/orders-0/checksum?from=1&through=0";
        while ((await region.Nodes[0].GetAsync<ChannelChecksum>(bounds)).Value.CompactedLsn != _written)
        {
            await _cluster.AdvanceAsync(TimeSpan.FromMilliseconds(200));
        }
    }

    /// <summary>Changes each checksum of b that covers one of these LSNs.</summary>
    private Tap Damage(params long[] lsns) => Tap.Rewrite<ChannelChecksum>(GatewayOfB, Checksums, (request, chunk) =>
        lsns.Any(lsn => lsn >= RangeOf(request).From && lsn <= chunk.ThroughLsn) ? chunk with { Checksum = "damaged" } : chunk);

    /// <summary>Does what a client might, just before a serves the first such checksum. Completes when that is done.</summary>
    private Task BeforeFirstChunk(Func<HttpRequest, bool> selects, Func<Task> meanwhile)
    {
        var done = new TaskCompletionSource();
        Tap.Intercept(GatewayOfA, Checksums, async (http, next) =>
        {
            if (!done.Task.IsCompleted && selects(http.Request))
            {
                await meanwhile();
                done.SetResult();
            }

            await next(http);
        });
        return done.Task;
    }

    private Task RunAsync(Func<Task> test) =>
        TestCluster.RunAsync(Pair.Plan with { Settings = ["Node:CleanupIntervalMs=500"] }, async cluster =>
        {
            (_cluster, _client) = (cluster, await cluster.ConnectAsync(cluster.A));
            await test();
        });
}
