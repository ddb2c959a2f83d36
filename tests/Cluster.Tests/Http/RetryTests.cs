using Baton.Cluster.Tests.Harness.Interception;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Core.Http.Messages;
using Baton.Core.Metadata;
using Baton.Core.Runtime.Errors;
using Baton.Gateway.Failover.Forwarding;
using Microsoft.AspNetCore.Http;
using Microsoft.Extensions.DependencyInjection;
using static Baton.Cluster.Tests.Harness.Interception.ResponseFaults;
using static Baton.Cluster.Tests.Http.HttpScenario;

namespace Baton.Cluster.Tests.Http;

/// <summary>Attempts that fail while the leader stays the same.</summary>
public sealed class RetryTests
{
    [Fact, Tier(Tier.Nightly)]
    public Task After_a_reset_an_append_is_retried_with_its_sequence_and_the_next_has_the_next() => RunAsync(nodes: 1, async s =>
    {
        var appends = new List<TappedRequest>();
        foreach (var fault in (Func<HttpContext, RequestDelegate, Task>[])[ResetBeforeResponseAsync, ResetInResponseAsync])
        {
            var tap = Tap.Intercept(s.Leader, Appends, First(1, fault));
            var written = await s.AppendAsync(fault.Method.Name);
            Assert.Equal([new Entry(written.FirstLsn, fault.Method.Name)], await s.Client.ReadAsync("ch", written.FirstLsn));
            appends.AddRange(tap.Requests);
        }

        Assert.Equal(["1", "1", "2", "2"], appends.Select(r => r.Sequence()));
        Assert.Single(appends.DistinctBy(r => r.ProducerId()));
        Assert.Equal(2, (await s.Client.ReadAsync("ch")).Count);
        await s.AssertRetriedAsync("reset");
    });

    [Fact]
    public Task An_append_that_may_be_written_gets_503_and_not_429_if_its_retry_finds_the_leader_overloaded() =>
        RunAsync(nodes: 1, async s =>
        {
            var attempts = 0;
            Tap.Intercept(s.Leader, Appends, (http, next) =>
                attempts++ == 0 ? ResetBeforeResponseAsync(http, next) : RejectAsync(http, ApiErrorCode.Overloaded));

            await s.FailAppendAsync(ApiErrorCode.Unavailable, text: "written");
            await s.FailAppendAsync(ApiErrorCode.Overloaded, text: "rejected");

            Assert.Equal("written", Assert.Single(await s.Client.ReadAsync("ch")).Text);
        });

    [Fact]
    public Task An_append_that_may_be_written_gets_503_and_not_429_if_it_cannot_be_held() =>
        RunAsync(nodes: 1, ["Gateway:MaxHeldRequests=1"], async s =>
        {
            var held = s.Gateway.Services.GetRequiredService<HeldRequests>();
            held.Enter();
            Tap.Intercept(s.Leader, Appends, ResetBeforeResponseAsync);

            var problem = await s.FailAppendAsync(ApiErrorCode.Unavailable);

            Assert.Contains("Gateway:MaxHeldRequests", problem.Detail, StringComparison.Ordinal);
            held.Leave();
            Assert.Single(await s.Client.ReadAsync("ch"));
        });

    [Fact]
    public Task A_read_that_breaks_off_is_retried_and_the_client_sees_none_of_the_first_response() => RunAsync(nodes: 1, async s =>
    {
        var text = new string('x', 750_000);
        await s.AppendAsync(text);
        var reads = Tap.Intercept(s.Leader, Reads, First(1, ResetInResponseAsync));

        var page = (await s.CallAsync<ReadResponse>("channels/ch/messages")).Value;

        Assert.Equal(text, Assert.Single(Entry.Of(page)).Text);
        Assert.Equal(2, reads.Count);
    });

    [Fact]
    public Task Transactions_and_metadata_commands_are_retried_when_their_outcome_is_unknown() => RunAsync(nodes: 1, async s =>
    {
        foreach (var end in (string[])["commit", "rollback"])
        {
            var begins = Tap.Intercept(s.Leader, "POST /transactions", First(1, ResetBeforeResponseAsync));
            var ends = Tap.Intercept(s.Leader, $"POST /{end}", First(1, ResetBeforeResponseAsync));

            var id = (await s.CallAsync<BeginTransactionResponse>("channels/ch/transactions", new BeginTransactionRequest())).Value.TxnId;
            var ended = await s.CallAsync<object>($"channels/ch/transactions/{id}/{end}", new { });

            Assert.Equal((end, true, 2, 2), (end, ended.IsSuccess, begins.Count, ends.Count));
        }

        var commands = Tap.Intercept(s.Leader, "POST /metadata/commands", First(2, ResetBeforeResponseAsync));

        _ = (await s.CallAsync<object>("metadata/commands", new MetadataCommandsRequest([new CreateTopic("t", 1, 1)]))).Value;

        Assert.Equal(3, commands.Count);
        Assert.NotNull(Assert.Single(commands.Requests.Select(r => r.Producer()).Distinct()));
    });

    [Fact]
    public Task An_attempt_that_meets_a_silent_node_or_gets_503_is_retried_with_its_sequence_and_nobody_is_reported() =>
        RunAsync(nodes: 1, ["Gateway:AttemptTimeoutMs=200"], async s =>
        {
            s.Leader.Pause(TimeSpan.FromMilliseconds(500));
            var rejected = Tap.Intercept(s.Leader, Appends, First(4, (http, _) => RejectAsync(http, ApiErrorCode.Unavailable)));

            await s.AppendAsync();

            Assert.InRange(rejected.Count, 5, 6);
            Assert.Single(rejected.Requests.DistinctBy(r => r.Producer()));
            Assert.Equal("m", await s.Client.TextsAsync("ch"));
            await s.AssertRetriedAsync("unavailable");
            await s.AssertRetriedAsync("attemptTimeout");
            await s.AssertNoReportAsync();
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_leader_that_is_reachable_again_gets_what_was_held_without_a_new_route() =>
        RunAsync(nodes: 1, ["Gateway:ConnectTimeoutMs=200"], async s =>
        {
            var (appends, route) = (Tap.Watch(s.Leader, Appends), s.Route);
            s.Cluster.Network.Cut((from, to) => from == s.Gateway.Process && to == s.Leader.Process, TimeSpan.FromSeconds(2));

            var append = s.AppendAsync();
            await s.UntilHeldAsync(1);
            await append;

            Assert.Single(appends.Requests);
            Assert.Equal(route, s.Route);
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_silent_node_uses_up_the_hold_time_and_the_503_says_what_was_waited_for() =>
        RunAsync(nodes: 1, ["Gateway:HoldMs=300"], async s =>
        {
            Tap.Intercept(s.Leader, Appends, LoseRequestAsync);
            var began = s.Cluster.Now;
            s.Leader.Pause(TimeSpan.FromMilliseconds(400));

            var silent = await s.FailAppendAsync(ApiErrorCode.Unavailable);

            Assert.InRange((s.Cluster.Now - began).TotalMilliseconds, 300, 400);
            Assert.Contains($": the request to node {s.Leader} timed out;", silent.Detail, StringComparison.Ordinal);
            await s.AssertRetriedAsync("holdOver");
            await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(1));

            // The last attempt is cut short, and must not hide why the one before it failed.
            Tap.Intercept(s.Leader, Appends, First(1, (http, _) => RejectAsync(http, ApiErrorCode.Unavailable)));

            Assert.Matches(
                $": node {s.Leader}: rejected by the test.* {s.Leader} timed out",
                (await s.FailAppendAsync(ApiErrorCode.Unavailable)).Detail);
        });

    [Fact, Tier(Tier.Nightly)]
    public Task A_long_poll_may_outlast_the_attempt_timeout_and_the_hold_time() =>
        RunAsync(nodes: 1, ["Gateway:AttemptTimeoutMs=100", "Gateway:HoldMs=100"], async s =>
        {
            var (reads, next) = (Tap.Watch(s.Leader, Reads), await s.NextLsnAsync());
            var read = s.CallAsync<ReadResponse>($"channels/ch/messages?from={next}&waitMs=60000");
            await s.Cluster.AdvanceAsync(TimeSpan.FromSeconds(1));

            _ = (await s.Client.AppendOnceAsync("ch", "late", s.Leader.Host)).Value;

            Assert.Equal("late", Assert.Single(Entry.Of((await read).Value)).Text);
            Assert.Single(reads.Requests, r => r.Query.Contains("waitMs", StringComparison.Ordinal));
        });
}
