using System.Text.Json;
using Baton.Core.Http.Messages;
using Baton.Core.Pairs.Configuration;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Json;
using Baton.Functions.Promotion;
using Baton.Functions.Runtime;
using Baton.Functions.Runtime.Messaging;
using Baton.Functions.Tests.Harness;
using Baton.Functions.Tests.Monitoring;
using Configuration = Baton.Core.Pairs.Configuration.ReplicateConfiguration;

namespace Baton.Functions.Tests.Pairs;

/// <summary>Cluster b is the primary of a, and is asked to change places with it.</summary>
public sealed class PromotionVetoTests(ModelAccounts storage) : IClassFixture<ModelAccounts>
{
    [Fact]
    public async Task A_promotion_that_is_allowed_goes_on_and_the_hook_was_shown_it_signed()
    {
        await using var hook = await HookReceiver.StartAsync();
        await using var plane = await PrimaryAsync(hook);
        hook.Answer("""{"allow": true}""");

        var answer = await plane.UpdateAckedAsync(Clusters.AToB);

        Assert.Equal((200, ClusterRole.Secondary), (answer.Status, answer.Read<UpdateReplicateConfigurationResponse>().Meta.Role));
        var asked = Assert.Single(hook.Received);
        Assert.True(asked.IsSignedWith(HookReceiver.Secret));
        Assert.Equal(
            ("promotion.planned", "b", "a", false),
            (asked.Type,
                asked.Data.GetProperty("clusterId").GetString(),
                asked.Data.GetProperty("to").GetString(),
                asked.Data.GetProperty("dryRun").GetBoolean()));
    }

    [Fact]
    public async Task A_refusal_is_answered_with_its_reason_and_stands_on_the_timeline_and_nothing_has_begun()
    {
        await using var hook = await HookReceiver.StartAsync();
        await using var plane = await PrimaryAsync(hook);
        hook.Answer("""{"allow": false, "reason": "The sale ends\nat midnight."}""");
        var before = plane.Engine.InstanceIds.Count;

        var answer = await OrderAsync(plane);

        Assert.Equal((409, nameof(ApiErrorCode.Conflict)), (answer.Status, answer.Problem.Code));
        Assert.Matches(@"rejected.*: The sale ends at midnight\. .*skip", answer.Problem.Detail);
        Assert.Equal(before, plane.Engine.InstanceIds.Count);
        Assert.Contains("The sale ends at midnight.", Assert.Single(await VetoesAsync(plane)), StringComparison.Ordinal);

        var order = JsonSerializer.Serialize(new UpdateReplicateConfigurationRequest(Clusters.AToB), BatonJson.Options);
        Assert.Equal(409, (await plane.SendAsync("PUT replicate-configuration", order, (BatonHeaders.By, "anna"))).Status);
        Assert.Contains(await plane.TimelineAsync(), e => e.Kind == TimelineKinds.PromotionVeto && e.By == "the admin key (client: anna)");
    }

    [Theory]
    [InlineData(null, "did not respond within 0.3 s")]
    [InlineData("", "responded without \"allow\": true or false")]
    [InlineData("fine", "responded without \"allow\": true or false")]
    [InlineData("500", "returned HTTP 500")]
    public async Task No_answer_is_a_refusal_that_names_the_setting_and_the_way_round(string? body, string why)
    {
        await using var hook = await HookReceiver.StartAsync();
        await using var plane = await PrimaryAsync(hook, ("Hooks:TimeoutMs", "300"));
        switch (body)
        {
            case null:
                hook.Hang();
                break;
            case "500":
                hook.Answer(500);
                break;
            default:
                hook.Answer(body);
                break;
        }

        var answer = await OrderAsync(plane);

        Assert.Equal(409, answer.Status);
        Assert.Contains("Hooks:VetoUrl", answer.Problem.Detail, StringComparison.Ordinal);
        Assert.Contains(why, answer.Problem.Detail, StringComparison.Ordinal);
        Assert.Contains("\"ignoreVeto\": true", answer.Problem.Detail, StringComparison.Ordinal);
    }

    [Fact]
    public async Task An_order_may_go_round_the_hook_and_the_timeline_says_so()
    {
        await using var hook = await HookReceiver.StartAsync();
        await using var plane = await PrimaryAsync(hook);

        var answer = await plane.UpdateAckedAsync(new UpdateReplicateConfigurationRequest(Clusters.AToB) { IgnoreVeto = true });

        Assert.Equal(200, answer.Status);
        Assert.Empty(hook.Received);
        Assert.Contains("without calling the veto hook", Assert.Single(await VetoesAsync(plane)), StringComparison.Ordinal);
    }

    [Fact]
    public async Task A_long_answer_is_not_read_to_its_end()
    {
        await using var hook = await HookReceiver.StartAsync();
        await using var plane = await PrimaryAsync(hook);
        hook.Answer($$"""{"allow": true, "more": "{{new string('x', HookClient.MaxResponseBytes)}}"}""");

        Assert.Equal(409, (await OrderAsync(plane)).Status);
    }

    [Fact]
    public async Task A_dry_run_asks_too_says_what_was_answered_and_leaves_nothing_on_the_timeline()
    {
        await using var hook = await HookReceiver.StartAsync();
        await using var plane = await PrimaryAsync(hook);
        hook.Answer("""{"allow": true, "reason": "quiet hours"}""");
        hook.Answer("""{"allow": false}""");

        var allowed = await OrderAsync(plane, dryRun: true);
        var refused = await OrderAsync(plane, dryRun: true);

        var body = allowed.Read<UpdateReplicateConfigurationResponse>();
        Assert.Equal((UpdateOutcome.Validated, true, "quiet hours"), (body.Outcome, body.Hook!.Allow, body.Hook.Reason));
        Assert.Equal(409, refused.Status);
        Every.Item(hook.Received, r => Assert.True(r.Data.GetProperty("dryRun").GetBoolean()));
        Assert.Empty(await VetoesAsync(plane));
    }

    [Fact]
    public async Task Neither_a_forced_promotion_nor_any_other_change_asks()
    {
        await using var hook = await HookReceiver.StartAsync();
        await using var plane = await PrimaryAsync(hook);

        Assert.Equal(200, (await plane.UpdateAckedAsync(Clusters.BAlone)).Status);
        Assert.Equal(200, (await plane.UpdateAckedAsync(Clusters.AToB)).Status);
        Assert.Equal(200, (await plane.PromoteAckedAsync()).Status);

        Assert.Empty(hook.Received);
    }

    [Fact]
    public async Task Who_joins_a_promotion_that_is_under_way_does_not_ask_again()
    {
        await using var hook = await HookReceiver.StartAsync();
        await using var plane = await PrimaryAsync(hook);
        hook.Answer("""{"allow": true}""");
        var joined = new TaskCompletionSource();
        plane.Engine.BeforeActivity = _ => joined.Task;
        var first = await OrderAsync(plane, waitMs: 0);

        var second = await OrderAsync(plane, waitMs: 0);
        joined.SetResult();

        Assert.Equal((202, 202), (first.Status, second.Status));
        Assert.Equal(first.Read<OperationAccepted>().OperationId, second.Read<OperationAccepted>().OperationId);
        Assert.Single(hook.Received);
    }

    private async Task<ControlPlane> PrimaryAsync(HookReceiver hook, params (string Name, string Value)[] settings)
    {
        var plane = await HookScene.StartAsync(storage.NewAccount(), null, hook.Url, settings);
        await plane.WithTwoChannelsAsync();
        await plane.PutInForceAsync(Clusters.BToA);
        return plane;
    }

    private static Task<Answer> OrderAsync(ControlPlane plane, bool dryRun = false, int waitMs = 30_000)
    {
        Configuration places = Clusters.AToB;
        return plane.CallAsync<ReplicateConfigurationUpdate>(
            (f, r) => f.RunAsync(r, plane.Engine, default),
            new UpdateReplicateConfigurationRequest(places, WaitMs: waitMs, DryRun: dryRun));
    }

    private static async Task<IReadOnlyList<string>> VetoesAsync(ControlPlane plane) =>
        [.. (await plane.TimelineAsync()).Where(e => e.Kind == TimelineKinds.PromotionVeto).Select(e => e.Summary)];
}
