using Baton.Core.Runtime.Limits;

namespace Baton.Core.Tests.Runtime.Limits;

public sealed class ConnectionLimitTests
{
    [Theory]
    [InlineData(1_024, null, 640)]
    [InlineData(1_024, 0, 560)]
    [InlineData(1_024, 200, 440)]
    [InlineData(1_024, 5_000, 80)]
    [InlineData(4_096, 0, 2_688)]
    [InlineData(100, null, 64)]
    [InlineData(1_048_576, 0, 50_000)]
    [InlineData(long.MaxValue, 0, 50_000)]
    public void A_listener_gets_what_the_process_and_the_other_listener_leave(long descriptors, int? usedByOther, int expected) =>
        Assert.Equal(expected, ConnectionLimit.OfKafka(ConnectionLimit.DefaultMax).Within(descriptors, usedByOther).Max);

    [Fact]
    public void A_gateways_http_connection_counts_twice() => Assert.Equal(40, ConnectionLimit.OfGateway(100).Within(1_024, 560).Max);

    [Theory]
    [InlineData(640, "raise Node:MaxConnections")]
    [InlineData(641, "1,024 file descriptors (ulimit -n), too few for Node:MaxConnections")]
    public void The_fix_names_what_is_lower(int setting, string fix) =>
        Assert.Contains(fix, ConnectionLimit.OfNode(setting).Within(1_024, null).Fix, StringComparison.Ordinal);
}
