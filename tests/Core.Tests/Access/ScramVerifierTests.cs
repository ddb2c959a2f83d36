using System.Security.Cryptography;
using System.Text;
using Baton.Core.Access;

namespace Baton.Core.Tests.Access;

public sealed class ScramVerifierTests
{
    [Fact]
    public void The_keys_check_the_proof_and_give_the_signature_of_RFC_7677()
    {
        const string Nonce = "rOprNGfwEbeRWgbNEkqO%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";
        const string Salt = "W22ZaJ0SNY7soEsUEjb6gQ==";
        var message = Encoding.UTF8.GetBytes($"n=user,r=rOprNGfwEbeRWgbNEkqO,r={Nonce},s={Salt},i=4096,c=biws,r={Nonce}");
        var proof = Convert.FromBase64String("dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=");

        var keys = ScramVerifier.Of(ScramMechanism.Sha256, "pencil"u8, Convert.FromBase64String(Salt)).Current;

        byte[] clientKey = [.. HMACSHA256.HashData(Convert.FromBase64String(keys.StoredKey), message).Zip(proof, (a, b) => (byte)(a ^ b))];
        Assert.Equal(keys.StoredKey, Convert.ToBase64String(SHA256.HashData(clientKey)));
        Assert.Equal(
            "6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4=",
            Convert.ToBase64String(HMACSHA256.HashData(Convert.FromBase64String(keys.ServerKey), message)));
    }

    // The expected keys are from Python's hashlib and hmac.
    [Fact]
    public void The_keys_of_SHA_512_are_those_of_another_implementation() => Assert.Equal(
        new ScramKeys(
            "/0HobAjy5SWocoXto9Y01mm66KtsLls+Ca0AFKaR+rnrJlVwYv+XjuAR2bI+a4dDffNmz3zUyHR9+Sd9Bn/TMA==",
            "oghwiUlz2cdgskC3qVBg8eY1ErXyG4HxXs/plsFjtkjRr0Ey6qLmOz6JtGuxWSvu5fU2wuEAWVRSHPNyeBmWKQ=="),
        ScramVerifier.Of(ScramMechanism.Sha512, "pencil"u8, "salt"u8).Current);

    [Theory]
    [InlineData(ScramMechanism.Sha256)]
    [InlineData(ScramMechanism.Sha512)]
    public void A_rotated_verifier_accepts_the_last_two_passwords_under_one_salt(ScramMechanism mechanism)
    {
        var first = ScramVerifier.Of(mechanism, "one"u8, "salt"u8);
        var second = first.RotatedTo("two"u8);

        Assert.Null(first.Match("two"u8));
        Assert.Equal((first.Current, second.Current, first.Salt), (second.Match("one"u8), second.Match("two"u8), second.Salt));
        Assert.Null(second.Match(""u8));
        Assert.Null(second.RotatedTo("three"u8).Match("one"u8));
    }

    [Fact]
    public void A_login_lasts_while_its_password_is_accepted()
    {
        var first = ScramVerifier.Of(ScramMechanism.Sha256, "one"u8, "salt"u8);
        var rotating = first.RotatedTo("two"u8);

        Assert.NotNull(With(rotating).RightsOf("ann", first.Current));
        Assert.Null(With(rotating with { Previous = null }).RightsOf("ann", first.Current));
        Assert.Null(With(first).RightsOf("Ann", first.Current));
        Assert.Null(UserDirectory.Empty.RightsOf("ann", first.Current));
    }

    [Fact]
    public void The_result_of_a_failed_match_gives_no_rights()
    {
        var verifier = ScramVerifier.Of(ScramMechanism.Sha256, "one"u8, "salt"u8);

        Assert.Throws<ArgumentNullException>(() => With(verifier).RightsOf("ann", verifier.Match("wrong"u8)!));
    }

    private static UserDirectory With(ScramVerifier verifier) => new([new User("ann", [verifier])], []);
}
