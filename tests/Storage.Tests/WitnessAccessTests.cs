using Baton.Core.Runtime.Errors;

namespace Baton.Storage.Tests;

/// <summary>Opening a witness makes no call, so these addresses are never contacted.</summary>
public sealed class WitnessAccessTests
{
    private static readonly BatonStorage WithIdentity = BatonStorage.Open(new StorageOptions
    {
        BlobServiceUri = new Uri("https://own.blob.example"),
        TableServiceUri = new Uri("https://own.table.example"),
    });

    [Theory]
    [InlineData("https://elsewhere.example/witness/pair")]
    [InlineData("https://third.blob.example.org/witness/pair")]
    [InlineData("https://thirdblob.example/witness/pair")]
    [InlineData("http://third.blob.example/witness/pair")]
    public void The_identity_is_used_only_in_the_domain_of_the_own_account(string uri)
    {
        Assert.NotNull(WithIdentity.OpenWitness("https://third.blob.example/witness/pair", signature: null, TestMachine.Time));

        var refusal = Assert.Throws<ApiException>(() => WithIdentity.OpenWitness(uri, signature: null, TestMachine.Time));

        Assert.Contains("needs a shared access signature", refusal.Message, StringComparison.Ordinal);
    }
}
