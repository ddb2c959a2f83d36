using Baton.Cli.Runtime.Text;
using Baton.Cluster.Tests.Harness.Scenarios;
using Baton.Cluster.Tests.Restore;
using Baton.Core.Runtime.Errors;
using Baton.Core.Runtime.Settings;
using Baton.Core.Runtime.Text;

namespace Baton.Cluster.Tests.Commands;

/// <summary>Every option that takes a moment, and the status page, have the same parser.</summary>
public sealed class TypedTimeTests
{
    [Fact]
    public Task Every_option_says_which_moment_an_age_is_and_how_to_repeat_it() => Pair.RunAsync(Pair.Plan, async pair =>
    {
        var cluster = pair.Cluster;
        await Orders.CreateAsync(cluster);
        string[] commands =
        [
            "topics restore orders --as x --dry-run -c a --at", "groups reset billing --dry-run -c a --as-of", "verify a b --since",
            "groups reset billing --dry-run -c a --to-datetime", "topics tail orders -c a --since", "attach b --dry-run -c a --since",
        ];

        foreach (var command in commands)
        {
            var option = command.Split(' ')[^1];
            var lines = (await cluster.ExpectAsync($"{command} 2S")).Split('\n');
            var said = Assert.Single(lines, line => line.StartsWith($"{option} 2S is ", StringComparison.Ordinal));
            var exact = said.Split($"give {option} ")[1].Trim();
            var again = await cluster.ExpectAsync($"{command} {exact}", 0, said.Split(" is ")[1].Split(" To repeat")[0]);
            Assert.DoesNotContain("To repeat", again, StringComparison.Ordinal);
        }

        await cluster.ExpectAsync("groups reset billing --dry-run -c a --by-duration 2s", 0, "give --to-datetime 20");
        await cluster.ExpectAsync("switchover b --at 2h --yes -c a", 1, "'in 2h'");
        await cluster.ExpectAsync("switchover b --at +2h --yes -c a", 0, " UTC (local: ");
        await cluster.ExpectAsync("topics tail orders --since tomorrow -c a", 0, "in the future");
        await cluster.ExpectAsync("verify a b --since tomorrow", 2, "in the future");
    });

    [Theory]
    [InlineData("08:30", "give 2027-01-04T08:30:00+01:00.")]
    [InlineData("2027-01-04 08:30", "give 2027-01-04T08:30:00+01:00.")]
    [InlineData("23:50", "give 2027-01-03T23:50:00Z.")]
    [InlineData("23:50+01:00", "give 2027-01-03T23:50:00+01:00.")]
    [InlineData("2027-01-05", "without a zone is UTC")]
    public void A_time_in_the_future_gets_the_spelling_that_was_probably_meant(string text, string hint)
    {
        var now = new DateTimeOffset(2027, 1, 4, 8, 0, 0, TimeSpan.Zero);
        var inBerlin = new TimeContext(now, TimeZoneInfo.Utc, TimeContext.ZoneAt(TimeSpan.FromHours(1)));

        Assert.True(TypedTime.TryParse(text, inBerlin, out var time, out _));

        Assert.Contains(hint, TimeText.FutureHint(time, inBerlin), StringComparison.Ordinal);
    }

    [Fact]
    public Task The_gateway_parses_a_time_in_the_pages_zone() => KafkaScenario.RunAsync(async s =>
    {
        var local = (await s.Gateway.GetAsync<ParsedTime>("status/time?text=2999-01-01%2008:00&utcOffsetMinutes=-300")).Value;
        var age = (await s.Gateway.GetAsync<ParsedTime>("status/time?text=1h30m")).Value;

        Assert.Equal(new(new(2999, 1, 1, 13, 0, 0, TimeSpan.Zero), IsFuture: true, LacksDay: false, LacksZone: true), local);
        Assert.InRange((s.Cluster.Test.GetUtcNow() - age.At).TotalMinutes, 89, 91);
        (await s.Gateway.GetAsync<ParsedTime>("status/time?text=soon")).AssertProblem(ApiErrorCode.InvalidArgument);
    });
}
