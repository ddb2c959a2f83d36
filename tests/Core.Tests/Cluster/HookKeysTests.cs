using System.Text;
using Baton.Core.Cluster.Hooks;

namespace Baton.Core.Tests.Cluster;

public sealed class HookKeysTests
{
    private const string Secret = "whsec_MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw";

    // The example that the specification's own libraries are tested with.
    [Fact]
    public void A_signature_is_the_one_of_the_specification()
    {
        Assert.True(HookKeys.TryParse(Secret, out var keys));

        var signature = keys.Sign("msg_p5jXN8AQM9LWM0D4loKWxJek", 1614265330, Encoding.UTF8.GetBytes("""{"test": 2432232314}"""));

        Assert.Equal("v1,g0hM9SsE+OTPJTGt/tmIKtSyZlE3uFJELVlNIOLJ1OE=", signature);
    }

    [Fact]
    public void While_a_secret_is_changed_both_sign()
    {
        var next = $"whsec_{Convert.ToBase64String(new byte[32])}";
        Assert.True(HookKeys.TryParse($"{next} {Secret}", out var both));
        Assert.True(HookKeys.TryParse(next, out var one));
        Assert.True(HookKeys.TryParse(Secret, out var other));

        Assert.Equal($"{one.Sign("msg_1", 2, "3"u8)} {other.Sign("msg_1", 2, "3"u8)}", both.Sign("msg_1", 2, "3"u8));
    }

    [Theory]
    [InlineData("")]
    [InlineData(" ")]
    [InlineData("MfKQ9r8GKYqrTwjUPD8ILPZIo2LaLaSw")]
    [InlineData("whsec_c2hvcnQ=")]
    [InlineData("whsec_not base64 at all, not a bit")]
    [InlineData($"{Secret} whsec_")]
    public void What_is_no_secret_of_that_form_is_refused(string text) => Assert.False(HookKeys.TryParse(text, out _));

    [Theory]
    [InlineData(23, false)]
    [InlineData(24, true)]
    [InlineData(64, true)]
    [InlineData(65, false)]
    public void A_secret_has_24_to_64_bytes(int bytes, bool isTaken) =>
        Assert.Equal(isTaken, HookKeys.TryParse($"whsec_{Convert.ToBase64String(new byte[bytes])}", out _));
}
