using Baton.Gateway.Failover.Forwarding;
using Microsoft.Extensions.Hosting.Internal;
using Microsoft.Extensions.Logging.Abstractions;

namespace Baton.Gateway.Tests.Failover.Forwarding;

public sealed class StoppingTests
{
    [Fact]
    public void Who_is_woken_by_the_stop_sees_when_it_began()
    {
        var lifetime = new ApplicationLifetime(NullLogger<ApplicationLifetime>.Instance);
        var stopping = new Stopping(lifetime, TestMachine.Time);
        long? seen = null;
        using var woken = stopping.Token.Register(() => seen = stopping.Since);

        lifetime.StopApplication();

        Assert.NotNull(seen);
        Assert.Equal(seen, stopping.Since);
    }
}
