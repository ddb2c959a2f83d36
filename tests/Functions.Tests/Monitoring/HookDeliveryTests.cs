using System.Globalization;
using Azure;
using Azure.Data.Tables;
using Baton.Core.Cluster.Hooks;
using Baton.Core.Http.Messages;
using Baton.Functions.Runtime;
using Baton.Functions.Tests.Failover;
using Baton.Functions.Tests.Harness;
using Baton.Functions.Tests.Pairs;
using Baton.Functions.Tests.Recovery;
using Baton.Storage.Status;
using Microsoft.AspNetCore.Http;

namespace Baton.Functions.Tests.Monitoring;

/// <summary>Events on their way to a receiver that takes them, or does not, and what a crash at each step leaves.</summary>
public sealed class HookDeliveryTests(ModelAccounts storage) : IClassFixture<ModelAccounts>
{
    [Fact]
    public async Task A_forced_promotion_is_told_once_and_signed_and_does_not_wait_for_that()
    {
        await using var receiver = await HookReceiver.StartAsync();
        await using var plane = await FollowingAsync(receiver);
        await plane.TurnAsync();
        receiver.Received.Clear();
        await plane.WithTwoChannelsAsync();
        var promoted = await plane.PromoteAckedAsync();
        await SayWhoOrderedAsync(plane, promoted.Read<UpdateReplicateConfigurationResponse>().OperationId!);
        Assert.Empty(receiver.Received);

        await plane.TurnAsync();
        var sentAt = plane.Time.GetUtcNow();
        await plane.TurnAsync();
        await plane.FiveMinutesLaterAsync();

        var hook = Assert.Single(receiver.Received);
        Assert.True(hook.IsSignedWith(HookReceiver.Secret));
        Assert.Equal(sentAt.ToUnixTimeSeconds(), long.Parse(hook.Timestamp, CultureInfo.InvariantCulture));
        Assert.Equal(("cluster.standalone", hook.Id), (hook.Type, hook.Json.GetProperty("id").GetString()));
        var data = hook.Data;
        Assert.Equal(
            ("b", "secondary", "a", "standalone", 2, true),
            (data.GetProperty("clusterId").GetString(),
                data.GetProperty("was").GetProperty("role").GetString(),
                data.GetProperty("was").GetProperty("source").GetString(),
                data.GetProperty("is").GetProperty("role").GetString(),
                data.GetProperty("version").GetInt32(),
                data.GetProperty("forced").GetBoolean()));
        Assert.Equal(("Kim", "region lost"), (data.GetProperty("by").GetString(), data.GetProperty("reason").GetString()));
        Assert.StartsWith("promote-1-", data.GetProperty("operationId").GetString(), StringComparison.Ordinal);
        Assert.DoesNotContain(plane.Engine.Shown, text => text.Contains("whsec_", StringComparison.Ordinal));
    }

    [Fact]
    public async Task Without_an_address_nothing_is_written_sent_or_read()
    {
        await using var plane = await HookScene.StartAsync(storage.NewAccount(), url: null);
        await plane.AsSecondaryAsync();
        await plane.PromoteAckedAsync();
        await plane.HandleAsync(UrgentQueue.Report("n1"));
        Assert.Empty(plane.Wakes());
        Assert.Null((await plane.StateAsync()).Failovers);
        plane.Storage.Clear();

        await plane.AskAsync("""{"eventId": "hooks", "reason": "left over", "requestedAt": "2026-01-02T03:04:05Z", "hooks": true}""");

        Assert.Empty(plane.Storage.Calls);
    }

    [Fact]
    public async Task What_is_not_taken_comes_again_under_the_same_id_after_growing_pauses()
    {
        await using var receiver = await HookReceiver.StartAsync();
        receiver.Answer(500);
        receiver.Answer(500);
        await using var plane = await FollowingAsync(receiver);

        await plane.TurnAsync();
        Assert.InRange(plane.Wakes()[^1].Delay, HookScene.After(1) - TimeSpan.FromSeconds(10), HookScene.After(1));
        await plane.AskAsync(plane.Wakes()[^1].Text);
        Assert.Single(receiver.Received);

        await plane.TurnAsync();
        Assert.InRange(plane.Wakes()[^1].Delay, HookScene.After(2) - TimeSpan.FromSeconds(10), HookScene.After(2));
        await plane.TurnAsync();
        await plane.FiveMinutesLaterAsync();

        Assert.Equal(3, receiver.Received.Count);
        Assert.Single(receiver.Received.Select(r => (r.Id, r.Body)).Distinct());
        Assert.Equal(3, receiver.Received.Select(r => r.Timestamp).Distinct(StringComparer.Ordinal).Count());
        Every.Item(receiver.Received, r => Assert.True(r.IsSignedWith(HookReceiver.Secret)));
    }

    [Fact]
    public async Task One_that_is_refused_does_not_hold_up_the_next()
    {
        await using var receiver = await HookReceiver.StartAsync();
        receiver.Answer(400);
        await using var plane = await FollowingAsync(receiver);
        await TestMachine.AdvanceAsync(TimeSpan.FromMilliseconds(1));
        await plane.PutInForceAsync(Clusters.BToA);

        await plane.TurnAsync();

        Assert.Equal(["cluster.secondary", "cluster.primary"], receiver.Received.Select(r => r.Type));
    }

    [Fact]
    public async Task After_twelve_tries_it_is_given_up_and_the_timeline_has_said_so_early()
    {
        await using var receiver = await HookReceiver.StartAsync();
        for (var i = 0; i < 20; i++)
        {
            receiver.Answer(503);
        }

        await using var plane = await FollowingAsync(receiver);
        for (var i = 0; i < HookTries.BeforeWarning; i++)
        {
            await plane.TurnAsync();
        }

        Assert.Matches("HTTP 503.*retried.* 8 more", Assert.Single(await FailuresAsync(plane)));
        for (var i = 0; i < 12; i++)
        {
            await plane.TurnAsync();
        }

        await plane.FiveMinutesLaterAsync();

        Assert.Equal(HookTries.Most, receiver.Received.Count);
        var failures = await FailuresAsync(plane);
        Assert.Equal(2, failures.Count);
        Assert.Contains("was dropped after 12 attempts", failures[0], StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_receiver_that_hangs_is_left_alone_after_the_time_that_it_has()
    {
        await using var receiver = await HookReceiver.StartAsync();
        receiver.Hang();
        await using var plane = await FollowingAsync(receiver, ("Hooks:TimeoutMs", "100"));

        await plane.TurnAsync();
        await plane.TurnAsync();

        Assert.Equal(2, receiver.Received.Count);
    }

    [Fact]
    public async Task One_that_is_not_there_is_tried_again()
    {
        var receiver = await HookReceiver.StartAsync();
        await using var plane = await FollowingAsync(receiver);
        await receiver.DisposeAsync();

        await plane.TurnAsync();

        Assert.InRange(plane.Wakes()[^1].Delay, HookScene.After(1) - TimeSpan.FromSeconds(10), HookScene.After(1));
    }

    [Fact]
    public async Task Nobody_is_followed_to_another_address()
    {
        await using var receiver = await HookReceiver.StartAsync();
        receiver.Answers.Enqueue(http =>
        {
            http.Response.Redirect("/elsewhere");
            return Task.CompletedTask;
        });
        await using var plane = await FollowingAsync(receiver);

        await plane.TurnAsync();
        Assert.Single(receiver.Received);
        await plane.TurnAsync();

        Assert.Equal(["/hook", "/hook"], receiver.Received.Select(r => r.Path));
    }

    [Fact]
    public async Task An_answer_without_an_end_counts_by_its_status_alone()
    {
        await using var receiver = await HookReceiver.StartAsync();
        receiver.Answers.Enqueue(async http =>
        {
            await http.Response.WriteAsync("so far");
            await http.Response.Body.FlushAsync();
            await Task.Delay(Timeout.InfiniteTimeSpan, TestMachine.Time, http.RequestAborted)
                .ConfigureAwait(ConfigureAwaitOptions.SuppressThrowing);
        });
        await using var plane = await FollowingAsync(receiver);

        await plane.TurnAsync();
        await plane.FiveMinutesLaterAsync();

        Assert.Single(receiver.Received);
    }

    [Fact]
    public async Task A_change_whose_message_was_lost_is_told_by_the_timer_of_another_process()
    {
        await using var receiver = await HookReceiver.StartAsync();
        var account = storage.NewAccount();
        await using (var dying = await HookScene.StartAsync(account, receiver.Url))
        {
            dying.Sent.Away = true;
            await dying.PutInForceAsync(Clusters.AToB);
        }

        await using var next = await HookScene.StartAsync(account, receiver.Url);
        await next.FiveMinutesLaterAsync();

        Assert.Equal("cluster.secondary", Assert.Single(receiver.Received).Type);
    }

    [Fact]
    public async Task A_delivery_whose_end_could_not_be_written_comes_once_more_under_its_id()
    {
        await using var receiver = await HookReceiver.StartAsync();
        await using var plane = await FollowingAsync(receiver);
        plane.Storage.Refuse = call => call.StartsWith("DELETE", StringComparison.Ordinal) ? 403 : null;
        await Assert.ThrowsAnyAsync<Exception>(plane.TurnAsync);
        plane.Storage.Refuse = _ => null;

        await plane.FiveMinutesLaterAsync();
        await plane.FiveMinutesLaterAsync();

        Assert.Equal(2, receiver.Received.Count);
        Assert.Single(receiver.Received.Select(r => r.Id).Distinct(StringComparer.Ordinal));
    }

    [Fact]
    public async Task A_failover_is_told_with_who_lost_what_to_whom_also_where_its_handler_died_behind_the_write()
    {
        await using var receiver = await HookReceiver.StartAsync();
        await using var plane = await HookScene.StartAsync(storage.NewAccount(), receiver.Url);
        await plane.WithTwoChannelsAsync();
        plane.ClearCalls();
        plane.Sent.Away = true;
        await Assert.ThrowsAnyAsync<Exception>(() => plane.HandleAsync(UrgentQueue.Report("n1")));
        Assert.Equal(["GET ClusterState", "PUT ClusterState", "POST Timeline"], plane.Storage.Calls);
        plane.Sent.Away = false;

        await plane.FiveMinutesLaterAsync();
        await plane.FiveMinutesLaterAsync();

        var hook = Assert.Single(receiver.Received, r => r.Type == "node.failover");
        var data = hook.Data;
        Assert.Equal(
            ("n1", "suspicion", "connection refused"),
            (data.GetProperty("nodeId").GetString(), data.GetProperty("cause").GetString(), data.GetProperty("reason").GetString()));
        Assert.Equal(data.GetProperty("channels").GetInt32(), data.GetProperty("moves").GetArrayLength());
        Every.Item(data.GetProperty("moves").EnumerateArray(), m => Assert.Equal("n2", m.GetProperty("to").GetString()));
    }

    [Fact]
    public async Task A_failover_is_told_soon_and_not_at_all_where_the_setting_says_so()
    {
        await using var receiver = await HookReceiver.StartAsync();
        await using var plane = await HookScene.StartAsync(storage.NewAccount(), receiver.Url);
        await using var silent = await HookScene.StartAsync(storage.NewAccount(), receiver.Url, null, ("Hooks:Failovers", "false"));
        foreach (var one in new[] { silent, plane })
        {
            await one.WithTwoChannelsAsync();
            var handled = await one.HandleAsync(UrgentQueue.Report("n1"));
            await one.AskAsync(handled.Reconcile);
            await one.PassIsOverAsync();
            await one.TurnAsync();
        }

        Assert.Equal("node.failover", Assert.Single(receiver.Received).Type);
    }

    private static async Task SayWhoOrderedAsync(ControlPlane plane, string operationId) =>
        await plane.Get<ControlPlaneTables>().Operations.UpdateEntityAsync(
            new TableEntity(OperationRow.Heads, operationId) { ["By"] = "Kim", ["Reason"] = "region lost" },
            ETag.All,
            TableUpdateMode.Merge);

    /// <summary>Its cluster has become a secondary, which is to be told.</summary>
    private async Task<ControlPlane> FollowingAsync(HookReceiver receiver, params (string Name, string Value)[] settings)
    {
        var plane = await HookScene.StartAsync(storage.NewAccount(), receiver.Url, null, settings);
        await plane.PutInForceAsync(Clusters.AToB);
        return plane;
    }

    private static async Task<IReadOnlyList<string>> FailuresAsync(ControlPlane plane) =>
        [.. (await plane.TimelineAsync()).Where(e => e.Kind == TimelineKinds.HookFailed).Select(e => e.Summary)];
}
