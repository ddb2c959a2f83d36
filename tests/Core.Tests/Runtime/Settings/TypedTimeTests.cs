using System.Globalization;
using Baton.Core.Runtime.Settings;

namespace Baton.Core.Tests.Runtime.Settings;

/// <summary>It is 08:06:21 UTC on Monday, 4 January 2027, and the person is one hour east.</summary>
public sealed class TypedTimeTests
{
    private static readonly TimeContext Context =
        new(new DateTimeOffset(2027, 1, 4, 8, 6, 21, TimeSpan.Zero), TimeZoneInfo.Utc, TimeContext.ZoneAt(TimeSpan.FromHours(1)));

    [Theory]
    [InlineData("01-04 08:01:21", "5m|5m ago| 5 minutes  ago|-5m|now-5m|PT5M|300s|08:01:21|8:01:21Z|08:01:21 UTC|09:01:21 local")]
    [InlineData("01-04 08:01:21", "09:01:21+01:00|09:01:21 +0100|09:01:21 UTC+1|3:01:21 AM -05|today 08:01:21|22:01:21+14:00")]
    [InlineData("01-04 06:36:21", "1h30m|1H 30M|1.5 hours ago")]
    [InlineData("01-04 06:06:21", "2H|2 h")]
    [InlineData("01-04 08:06:21", "now|NOW|0s")]
    [InlineData("01-04 10:06:21", "in 2h|+2h|now + 2h")]
    [InlineData("01-03 23:50:00", "yesterday 23:50|Yesterday at 11:50 pm|23:50 yesterday|00:50+01:00|yesterday 23:50 UTC")]
    [InlineData("01-03 00:00:00", "yesterday|2027-01-03|2027-01-03Z|2027/01/03|3 Jan 2027|January 3, 2027|2027-01-03+00:00")]
    [InlineData("01-05 03:00:00", "tomorrow 3am|2027-01-05T3:00|2027-01-05 03:00|2027-01-05t03:00z|Jan 5 03:00|5 Jan 03:00:00")]
    [InlineData("01-04 08:01:21", "2027-01-04 08:01:21 +00:00|2027-01-04 08:01:21 UTC|2027-01-04 08:01:21Z|2027-01-04T09:01:21+01:00")]
    [InlineData("01-04 08:01:21", "Mon Jan  4 08:01:21 UTC 2027|1799049681|1799049681000|2027-01-04 08:01:21 +0000 UTC")]
    [InlineData("01-04 08:01:21", "1/4/2027 9:01:21\u202FAM +01:00")]
    [InlineData("01-04 08:01:21.123", "08:01:21.1234|2027-01-04T08:01:21.123Z+17|2027-01-04 08:01:21,123|2027-01-04T08:01:21.123456789Z")]
    [InlineData("09-04 08:01:21", "4 Sept 2027 08:01:21")]
    public void Every_spelling_of_a_moment_means_that_moment(string utc, string spellings) => Every.Item(
        spellings.Split('|'),
        text => Assert.Equal($"2027-{utc}", Parse(text).At.UtcDateTime.ToString("yyyy-MM-dd HH:mm:ss.FFF", CultureInfo.InvariantCulture)));

    [Theory]
    [InlineData("2026-12-24T08:00:15", "12/24/2026, 8:00:15 AM|12/24/2026, 8:00:15\u202FAM|12/24/2026,\u00A08:00:15\u00A0am")]
    [InlineData("2026-12-24T08:00:15", "24/12/2026, 08:00:15|24/12/2026 08:00:15|24.12.2026, 08:00:15|24-12-2026 09:00:15 +01:00")]
    [InlineData("2026-12-24T08:00:15", "24. 12. 2026 8:00:15|08:00:15 24.12.2026|\u200E12/\u200E24/\u200E2026 \u200F\u200E8:00:15 AM")]
    [InlineData("2027-01-13T20:00", "1/13/2027, 8:00 PM|13/1/2027 8pm|13.1.2027 21:00 local|Wednesday, 13/01/2027 20:00")]
    [InlineData("2026-12-24", "12/24/2026|12-24-2026|24.12.2026")]
    [InlineData("2027-01-01", "1/1/2027|01.01.2027, 00:00")]
    public void A_date_with_only_one_possible_order_is_read_in_that_order(string iso, string spellings) => Every.Item(
        spellings.Split('|'), text => Assert.Equal((Parse(iso).At, false), (Parse(text).At, Parse(text).IsRelative)));

    [Fact]
    public void What_dotnet_prints_is_read_back()
    {
        var at = new DateTimeOffset(2027, 1, 3, 15, 1, 21, TimeSpan.FromHours(-5));

        Every.Item(["", "o", "u", "R"], format => Assert.Equal(at, Parse(at.ToString(format, CultureInfo.InvariantCulture)).At));
        Every.Item(["", "s", "F"], format => Assert.Equal(at, Parse(at.UtcDateTime.ToString(format, CultureInfo.InvariantCulture)).At));
    }

    [Theory]
    [InlineData("|soon|5|1.5|2027|25:00|10:61|10:30 CET|10:30+15:00|yesterday 2027-01-04|5m agoo|0001-01-01T00:00+01:00", "give a time")]
    [InlineData("12/01/2026|12/01/2026 08:00|04.01.2027 08:01:21|4-1-2027", "day and month")]
    [InlineData("12/11/2026, 8:00:15\u202FAM|4. 1. 2027 8:01:21|08:00 04/01/2027|Monday, 04/01/2027", "day and month")]
    [InlineData("13/13/2026|31.02.2026|0/13/2026|24/12/20266", "give a time")]
    [InlineData("5M|5M ago", "minutes or months")]
    [InlineData("99999d", "too long")]
    public void A_doubtful_text_is_refused_with_what_to_type(string texts, string advice) => Every.Item(texts.Split('|'), text =>
    {
        Assert.False(TypedTime.TryParse(text, Context, out _, out var fix));
        Assert.Contains(advice, fix, StringComparison.Ordinal);
    });

    [Fact]
    public void A_caller_may_take_the_month_first() =>
        Assert.Equal(Parse("2026-12-01").At, Parse("12/01/2026", Context with { IsMonthFirst = true }).At);

    [Fact]
    public void A_time_without_a_zone_is_in_the_assumed_one_and_so_is_its_day()
    {
        var west = Context with { AssumedZone = TimeContext.ZoneAt(TimeSpan.FromHours(-10)) };

        Assert.Equal(Parse("2027-01-03T20:00-10:00").At, Parse("20:00", west).At);
        Assert.Equal(Parse("2027-01-04T20:00Z").At, Parse("20:00Z", west).At);
    }

    [Theory]
    [InlineData("5m", true, false, false)]
    [InlineData("10:30", true, true, true)]
    [InlineData("10:30Z", true, false, true)]
    [InlineData("yesterday 10:30", true, true, false)]
    [InlineData("2027-01-04 10:30", false, true, false)]
    [InlineData("2027-01-04 10:30 UTC", false, false, false)]
    public void It_tells_what_was_assumed(string text, bool isRelative, bool lacksZone, bool lacksDay)
    {
        var time = Parse(text);

        Assert.Equal((isRelative, lacksZone, lacksDay), (time.IsRelative, time.LacksZone, time.LacksDay));
    }

    private static TypedTime Parse(string text, TimeContext? context = null)
    {
        Assert.True(TypedTime.TryParse(text, context ?? Context, out var time, out var fix), $"{text}: {fix}");
        return time;
    }
}
