using System.Net;
using Baton.Edge.Connections;

namespace Baton.DevHost.Tests.Surroundings;

public sealed class LoopbackBypassTests
{
    [Theory]
    [InlineData("http://127.0.0.1:7071", true)]
    [InlineData("https://LOCALHOST", true)]
    [InlineData("http://127.0.0.2", true)]
    [InlineData("http://[::1]:7200", true)]
    [InlineData("https://excepted.example", true)]
    [InlineData("https://localhost.example", false)]
    public void Only_loopback_is_added_to_the_exceptions_of_a_proxy(string address, bool isDirect)
    {
        var company = new WebProxy("http://proxy.example", BypassOnLocal: false, ["excepted"]);
        var proxy = new LoopbackBypass(company);

        Assert.Equal(isDirect, proxy.IsBypassed(new Uri(address)));
        Assert.Equal(isDirect, proxy.GetProxy(new Uri(address)) != company.Address);
    }

    [Theory]
    [InlineData(null, "")]
    [InlineData("localhost", "")]
    [InlineData("*", "*,")]
    [InlineData(".example, localhost,", ".example,")]
    public void NO_PROXY_keeps_the_users_hosts(string? given, string kept) =>
        Assert.Equal($"{kept}localhost,127.0.0.1,[::1]", LoopbackBypass.AddTo(given));
}
