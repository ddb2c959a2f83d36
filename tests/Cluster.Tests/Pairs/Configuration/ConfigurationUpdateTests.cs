using Baton.Cluster.Tests.Log.Broadcasts;
using Baton.Core.Http.Messages;
using Baton.Core.Log.Broadcasts;
using Baton.Core.Pairs.Configuration;

namespace Baton.Cluster.Tests.Pairs.Configuration;

public sealed class ConfigurationUpdateTests
{
    [Fact, Tier(Tier.Nightly)]
    public Task An_update_is_appended_to_every_channel_and_then_stored() => TwoChannels.StandaloneAsync(async a =>
    {
        var response = await a.ApplyAsync(new(TwoChannels.FromB));

        Assert.Equal((UpdateOutcome.Applied, ClusterRole.Secondary, 1L), (response.Outcome, response.Meta.Role, response.Meta.Version));
        var (id, records) = ((await a.StoredAsync()).OwnBroadcastId!.Value, await a.BroadcastRecordsAsync());
        Assert.Equal(("ch1_vcontrol ch2", 2), (records.VChannelsOf(id), records.Count));
        Every.Item(records, record => Assert.False(record.Change().Forced));
        Assert.Equal(BroadcastState.Tombstone, (await a.BroadcastRowAsync(id))!.State);
        Assert.Empty(await a.LocksAsync());
    });

    [Fact, Tier(Tier.Nightly)]
    public Task An_update_whose_attempt_is_lost_at_any_step_is_applied_once() => TwoChannels.StandaloneAsync(async a =>
    {
        (string Activity, bool After)[] losses =
        [
            ("BeginAlter", true), ("DeliverBroadcast", false), ("DeliverBroadcast", true), ("KeepAlterResult", true),
            ("FinishOperation", false),
        ];
        foreach (var (done, loss) in losses.Index())
        {
            var wanted = done % 2 == 0 ? TwoChannels.FromA : new ReplicateConfiguration([TwoChannels.A]);
            await a.UntilIdleAsync();
            a.Engine.LoseAt = new Loss(loss.Activity, loss.After, a.Engine.Runs(loss.Activity) + 1);

            var id = await a.BeginUpdateAsync(new(wanted));
            await a.Engine.EndOfAsync($"{id}-1");
            await a.SweepOperationsAsync();

            await a.UntilSucceededAsync(id);
            Assert.Contains($"{id}-2", a.Engine.InstanceIds);
            var (version, records) = ((await a.StoredAsync()).Meta.Version, (await a.BroadcastRecordsAsync()).Count);
            Assert.Equal((loss, done + 1, 2 * (done + 1)), (loss, version, records));
            Assert.Empty(await a.LocksAsync());
        }
    });

    [Fact]
    public Task No_input_or_output_of_an_orchestration_shows_a_token_in_an_update_or_a_promotion() => TwoChannels.SecondaryAsync(async a =>
    {
        Assert.Equal(TwoChannels.B.Token, (await a.ConfigurationAsync()).Find("b")!.Token);

        await a.PromoteAsync();

        Assert.Equal(TwoChannels.A.Token, (await a.ConfigurationAsync()).Find("a")!.Token);
        Assert.NotEmpty(a.Engine.Shown);
        Assert.DoesNotContain(a.Engine.Shown, text => text.Contains("the-token-of", StringComparison.Ordinal));
    });
}
