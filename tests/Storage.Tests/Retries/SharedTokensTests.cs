using Azure.Core;
using Baton.Storage.Retries;

namespace Baton.Storage.Tests.Retries;

public sealed class SharedTokensTests
{
    private static readonly string[] Scopes = ["https://storage.azure.com/.default"];

    private readonly SharedTokens _tokens;
    private bool _isSilent;
    private int _calls;

    public SharedTokensTests() =>
        _tokens = new(DelegatedTokenCredential.Create((_, _) => throw new NotSupportedException(), IssueAsync), TestMachine.Time);

    [Fact]
    public async Task A_valid_token_is_used_while_its_renewal_hangs_and_replaced_by_the_next_one()
    {
        await GetAsync();
        _isSilent = true;
        await TestMachine.AdvanceAsync(TimeSpan.FromMinutes(56));

        Assert.Equal(["1", "1"], await Task.WhenAll(GetAsync(), GetAsync()));
        await TestMachine.AdvanceAsync(TimeSpan.FromMinutes(1));
        _isSilent = false;
        Assert.Equal("1", await GetAsync());
        await TestMachine.UntilIdleAsync();

        Assert.Equal("3", await GetAsync());
    }

    [Fact]
    public async Task An_expired_token_is_not_used()
    {
        await GetAsync();
        await TestMachine.AdvanceAsync(TimeSpan.FromHours(1));

        Assert.Equal("2", await GetAsync());
    }

    [Fact]
    public async Task A_challenge_gets_a_new_token()
    {
        await GetAsync();

        Assert.Equal("2", await GetAsync(claims: "{}"));
    }

    private async Task<string> GetAsync(string? claims = null) =>
        (await _tokens.GetTokenAsync(new TokenRequestContext(Scopes, parentRequestId: null, claims), default)).Token;

    private async ValueTask<AccessToken> IssueAsync(TokenRequestContext request, CancellationToken ct)
    {
        var call = ++_calls;
        await Task.Delay(_isSilent ? Timeout.InfiniteTimeSpan : TimeSpan.Zero, TestMachine.Time, ct);
        return new AccessToken($"{call}", TestMachine.Time.GetUtcNow().AddHours(1));
    }
}
