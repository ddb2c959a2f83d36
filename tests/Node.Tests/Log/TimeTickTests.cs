using Baton.Core.Http.Messages;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Time;
using Baton.Node.Runtime;
using Baton.Node.Tests.Harness;
using Microsoft.Extensions.DependencyInjection;

namespace Baton.Node.Tests.Log;

/// <summary>
/// Time ticks rise within a channel whatever clocks do and follow the date that most of them show, and what a client was told of an expiry
/// holds.
/// </summary>
public sealed class TimeTickTests(AzureNodeFixture fixture) : IClassFixture<AzureNodeFixture>
{
    private const long HourMs = 3_600_000;

    [Fact]
    public async Task They_rise_through_steps_of_the_clock_a_restart_and_a_takeover_by_a_node_that_is_an_hour_behind()
    {
        var channel = NodeFixture.NewChannel();
        await using var plane = await TestControlPlane.StartAsync(fixture);
        var (clock, latest) = (TestMachine.NewProcess(), 0L);
        await using (var node = await LeadingAsync(plane, channel, 1, "node-1", clock))
        {
            foreach (var step in new[] { 0, -HourMs, 1, 2 * HourMs, -1, -3 * HourMs })
            {
                clock.Skew += TimeSpan.FromMilliseconds(step);
                latest = Math.Max(latest, clock.GetUtcNow().ToUnixTimeMilliseconds());
                await node.AppendAsync(channel, "one", "two");
            }
        }

        await using (var again = await LeadingAsync(plane, channel, 2, "node-1", clock))
        {
            await again.AppendAsync(channel, "restarted");
        }

        clock.Skew = TimeSpan.FromHours(-1);
        await using var behind = await LeadingAsync(plane, channel, 3, "node-2", clock);
        var last = await behind.AppendAsync(channel, "taken over");

        var ticks = (await behind.ReadAsync(channel, "all")).Messages.Select(m => m.TimeTick).ToArray();
        Assert.Equal(14, ticks.Length);
        Assert.Equal(ticks.Distinct().Order(), ticks);
        Every.Item(ticks, t => Assert.InRange(t, 1, (1L << 53) - 1));
        Assert.Equal(last.TimeTick, ticks[^1]);
        Assert.Equal(latest, TimeTicks.ToInstant(last.TimeTick).ToUnixTimeMilliseconds());
    }

    [Fact]
    public async Task They_follow_a_date_that_jumps_forward_and_stand_while_it_is_back()
    {
        var channel = NodeFixture.NewChannel();
        await using var plane = await TestControlPlane.StartAsync(fixture);
        var clock = TestMachine.NewProcess();
        await using var node = await LeadingAsync(plane, channel, 1, "node-1", clock);
        clock.Skew += TimeSpan.FromMilliseconds(HourMs);
        var aheadMs = clock.GetUtcNow().ToUnixTimeMilliseconds();
        var ahead = await node.AppendAsync(channel, "ahead");
        clock.Skew -= TimeSpan.FromMilliseconds(2 * HourMs);

        Assert.Equal(aheadMs * TimeTicks.PerMillisecond, ahead.TimeTick);
        Assert.Equal(ahead.TimeTick + 1, (await node.AppendAsync(channel, "back")).TimeTick);
    }

    [Theory]
    [InlineData(-HourMs)]
    [InlineData(HourMs)]
    public async Task A_transaction_lives_until_the_instant_that_its_begin_was_answered_with_and_no_longer(long step)
    {
        var channel = NodeFixture.NewChannel();
        await using var plane = await TestControlPlane.StartAsync(fixture);
        var clock = TestMachine.NewProcess();
        await using var node = await LeadingAsync(plane, channel, 1, "node-1", clock);
        await node.AppendAsync(channel, "before the step");
        clock.Skew += TimeSpan.FromMilliseconds(step);
        var (kept, late) = (await BeginAsync(node, channel), await BeginAsync(node, channel));

        Assert.Equal(clock.GetUtcNow().ToUnixTimeMilliseconds() + 1_000, kept.ExpiresAt.ToUnixTimeMilliseconds());
        await clock.PauseAsync(TimeSpan.FromMilliseconds(998));
        await TestNode.OkAsync<AppendResponse>(node.PostRawAsync($"channels/{channel}/transactions/{kept.TxnId}/commit", ""));
        await clock.PauseAsync(TimeSpan.FromMilliseconds(4));
        await TestNode.ProblemAsync(node.PostRawAsync($"channels/{channel}/transactions/{late.TxnId}/commit", ""), ApiErrorCode.Conflict);
    }

    /// <summary>Against the dates of storage and control plane.</summary>
    [Theory, Tier(Tier.Gate)]
    [InlineData(1)]
    [InlineData(-1)]
    public async Task A_leader_whose_clock_is_a_day_off_from_the_start_or_for_a_moment_stamps_by_the_others(int days)
    {
        var (channel, wrong) = (NodeFixture.NewChannel(), TestMachine.NewProcess());
        wrong.Skew = TimeSpan.FromDays(days);
        await using var plane = await TestControlPlane.StartAsync(fixture);
        plane.Assign("node-1", term: 1, channel);
        await using var node = await TestNode.StartAsync(
            fixture, plane, "node-1", builder => builder.Services.AddSingleton(new AgreedTime(wrong)));
        await node.LeadsAsync(channel, 1);

        foreach (var off in new[] { days, 0, -days })
        {
            wrong.Skew = TimeSpan.FromDays(off);
            IsOfThisHour(TimeTicks.ToInstant((await node.AppendAsync(channel, "m")).TimeTick));
        }

        IsOfThisHour((await BeginAsync(node, channel)).ExpiresAt);

        static void IsOfThisHour(DateTimeOffset date) =>
            Assert.True((date - TestMachine.Time.GetUtcNow()).Duration() < TimeSpan.FromHours(1), $"{date}");
    }

    private static Task<BeginTransactionResponse> BeginAsync(TestNode node, string channel) =>
        TestNode.OkAsync<BeginTransactionResponse>(node.PostAsync($"channels/{channel}/transactions", new BeginTransactionRequest(1_000)));

    private async Task<TestNode> LeadingAsync(TestControlPlane plane, string channel, long term, string id, VirtualProcess clock)
    {
        plane.Assign(id, term, channel);
        var node = await TestNode.StartAsync(fixture, plane, id, builder => builder.Services.AddSingleton<TimeProvider>(clock));
        await node.LeadsAsync(channel, term);
        return node;
    }
}
