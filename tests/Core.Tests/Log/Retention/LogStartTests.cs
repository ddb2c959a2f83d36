using System.Text;
using Baton.Core.Log.Retention;
using Baton.Core.Promotion;

namespace Baton.Core.Tests.Log.Retention;

public sealed class LogStartTests
{
    [Fact]
    public void A_gap_has_the_field_that_the_previous_release_requires_and_is_read_without_it()
    {
        const string field = ",\"lastDeletedLsn\":4";
        var start = new LogStart(9, 4);
        var record = new LogGap(0, []) { Start = start }.ToRecord(afterLsn: 0, lsn: 8, timeTick: 1);
        var json = Encoding.UTF8.GetString(record.Payload.Span);
        var without = record with { Payload = Encoding.UTF8.GetBytes(json.Replace(field, "", StringComparison.Ordinal)) };

        Assert.Contains(field, json, StringComparison.Ordinal);
        Assert.Equal(start, LogGap.Of(record).Start);
        Assert.Equal(start, LogGap.Of(without).Start);
    }
}
