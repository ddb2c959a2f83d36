using Baton.Edge.Settings;
using Baton.Functions.Runtime.Messaging;
using Microsoft.Extensions.Configuration;

namespace Baton.Functions.Tests.Runtime.Messaging;

public sealed class HookOptionsTests
{
    [Theory]
    [InlineData("https://hooks.example/baton?token=1")]
    [InlineData("http://127.0.0.1:8080/")]
    [InlineData("http://[::1]/")]
    [InlineData("http://localhost:8080/")]
    public void Https_and_this_machine_are_taken(string url) => Assert.Equal(new Uri(url), Read(url, HookReceiver.Secret).Url);

    [Theory]
    [InlineData("http://hooks.example/secret-path")]
    [InlineData("http://127.0.0.1.example/secret-path")]
    [InlineData("https://user:secret-path@hooks.example/")]
    [InlineData("ftp://hooks.example/secret-path")]
    [InlineData("/secret-path")]
    public void Any_other_address_is_refused_and_not_shown(string url)
    {
        var refusal = Assert.Throws<InvalidSettingException>(() => Read(url, HookReceiver.Secret));

        Assert.Contains("Hooks:Url", refusal.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("secret-path", refusal.Message, StringComparison.Ordinal);
    }

    [Theory]
    [InlineData(null)]
    [InlineData("whsec_tooshort")]
    public void An_address_needs_a_secret_of_the_specifications_form(string? secret)
    {
        var refusal = Assert.Throws<InvalidSettingException>(() => Read("https://hooks.example/", secret));

        Assert.Contains("Hooks:Secret", refusal.Message, StringComparison.Ordinal);
        Assert.DoesNotContain("tooshort", refusal.Message, StringComparison.Ordinal);
    }

    [Fact]
    public void Options_show_neither_secret_nor_path() => Assert.Equal(
        "events to hooks.example, veto requests to (none)", $"{Read("https://hooks.example/secret-path", HookReceiver.Secret)}");

    private static HookOptions Read(string? url, string? secret) => HookOptions.From(
        new ConfigurationBuilder().AddInMemoryCollection([new("Hooks:Url", url), new("Hooks:Secret", secret)]).Build());
}
