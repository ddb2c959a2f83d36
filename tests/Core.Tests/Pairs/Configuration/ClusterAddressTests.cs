using Baton.Core.Pairs.Configuration;

namespace Baton.Core.Tests.Pairs.Configuration;

public sealed class ClusterAddressTests
{
    [Theory]
    [InlineData("https://b/", "https://b")]
    [InlineData("HTTPS://B:443", "https://b")]
    [InlineData("b:443", "https://b")]
    [InlineData("HTTP://127.0.0.1:9", "http://127.0.0.1:9")]
    [InlineData("http://b:7071/Baton/", "http://b:7071/Baton")]
    [InlineData("http://b:7071", "http://b:7071")]
    [InlineData("x y", "x y")]
    [InlineData("", "")]
    [InlineData(null, null)]
    public void An_address_is_one_text_however_it_is_written(string? address, string? normal) =>
        Assert.Equal(normal, ClusterAddress.Normal(address));
}
