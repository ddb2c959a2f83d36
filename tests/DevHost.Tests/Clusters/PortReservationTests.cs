using System.Net;
using System.Net.Sockets;
using Baton.DevHost.Clusters;

namespace Baton.DevHost.Tests.Clusters;

public sealed class PortReservationTests
{
    [Fact]
    public void A_port_that_is_bound_or_reserved_by_another_cluster_cannot_be_reserved()
    {
        var port = HeldPort.Bind();
        using var listener = new TcpListener(IPAddress.Loopback, port);
        listener.Start();
        Assert.Null(WantedPort.TryReserve(port));
        listener.Stop();

        using (var first = WantedPort.TryReserve(port))
        {
            Assert.NotNull(first);
            Assert.Null(WantedPort.TryReserve(port));
        }

        using var again = WantedPort.TryReserve(port);
        Assert.NotNull(again);
    }
}
