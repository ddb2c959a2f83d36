extern alias cli;

using Baton.Core.Access;
using cli::Baton.Cli.Kafka;

namespace Baton.Cli.Tests.Kafka;

public sealed class ScramClientTests
{
    private const string Nonce = "rOprNGfwEbeRWgbNEkqO", Nonces = $"r={Nonce}%hvYDpWUa2RaTCAfuxFIlj)hNlF$k0";
    private const string Salt = "s=W22ZaJ0SNY7soEsUEjb6gQ==";

    private readonly ScramClient _client = new(ScramMechanism.Sha256, "user", Nonce);

    [Fact]
    public void The_exchange_of_RFC_7677_is_reproduced_and_no_other_signature_is_accepted()
    {
        var last = _client.Prove($"{Nonces},{Salt},i=4096", "pencil");

        Assert.Equal($"n,,n=user,r={Nonce}", _client.First);
        Assert.Equal($"c=biws,{Nonces},p=dHzbZapWIk4jUhN+Ute9ytag9zjfMHgsqmmiz7AndVQ=", last);
        Assert.True(_client.IsSigned("v=6rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4="));
        Assert.False(_client.IsSigned("v=7rriTRBi23WpRR/wtup+mMhUZUn/dB5nLTJRsjl95G4="));
        Assert.False(_client.IsSigned(""));
    }

    [Theory]
    [InlineData($"r=another,{Salt},i=4096")]
    [InlineData($"{Nonces},{Salt},i=1")]
    [InlineData($"{Nonces},{Salt},i=2000000000")]
    [InlineData($"{Nonces},s=?,i=4096")]
    [InlineData("")]
    public void A_bad_challenge_gets_no_proof(string challenge) => Assert.Null(_client.Prove(challenge, "pencil"));
}
