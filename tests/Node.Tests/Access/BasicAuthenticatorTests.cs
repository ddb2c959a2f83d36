using Baton.Core.Access;
using Baton.Core.Runtime.Errors;
using Baton.Edge.Access;
using static Baton.TestLibrary.TestUsers;

namespace Baton.Node.Tests.Access;

public sealed class BasicAuthenticatorTests
{
    private static readonly UserDirectory Users = new([Named("alice"), Named("jürgen", mechanism: ScramMechanism.Sha512)], []);

    [Theory]
    [InlineData("alice")]
    [InlineData("jürgen")]
    public async Task A_correct_password_is_derived_once_however_it_is_encoded_and_needs_no_refresh(string name)
    {
        using var authenticator = new BasicAuthenticator(TestMachine.Time);
        var headers = Enumerable.Range(0, 50).Select(i => Basic(name).Insert(10, new string(' ', i)));

        var users = await Task.WhenAll(headers.Select(header => Task.Run(async () =>
            await authenticator.AuthenticateAsync(header, Users, _ => throw new InvalidOperationException(), CancellationToken.None))));

        Every.Item(users, user => Assert.Equal(name, user.Name));
        Assert.Equal(1, authenticator.Checked);
    }

    [Fact]
    public async Task A_cached_password_is_accepted_during_a_rotation_and_rejected_after_it()
    {
        using var authenticator = new BasicAuthenticator(TestMachine.Time);
        var rotated = Users.Users["alice"].Verifiers[0].RotatedTo("new"u8);
        var during = new UserDirectory([new User("alice", [rotated])], []);
        var after = new UserDirectory([new User("alice", [rotated with { Previous = null }])], []);
        await LoginAsync(authenticator, Basic("alice"), Users);

        await LoginAsync(authenticator, Basic("alice"), during);
        await LoginAsync(authenticator, Basic("alice", "new"), during);
        await LoginAsync(authenticator, Basic("alice", "new"), after);

        Assert.Equal(2, authenticator.Checked);
        await FailsAsync(LoginAsync(authenticator, Basic("alice"), after), ApiErrorCode.Unauthorized);
        await FailsAsync(LoginAsync(authenticator, Basic("alice", "new"), UserDirectory.Empty), ApiErrorCode.Unauthorized);
    }

    [Fact]
    public async Task A_repeated_wrong_password_is_derived_once_and_is_accepted_as_soon_as_a_refresh_has_it()
    {
        using var authenticator = new BasicAuthenticator(TestMachine.Time);
        for (var i = 0; i < 5; i++)
        {
            await FailsAsync(LoginAsync(authenticator, Basic("bob"), Users), ApiErrorCode.Unauthorized);
        }

        Assert.Equal(1, authenticator.Checked);
        var user = await authenticator.AuthenticateAsync(
            Basic("bob"), Users, _ => Task.FromResult(new UserDirectory([Named("bob")], [])), CancellationToken.None);
        Assert.Equal("bob", user.Name);
    }

    [Theory]
    [InlineData("alice")]
    [InlineData("jürgen")]
    [InlineData("nobody")]
    public async Task A_rejection_has_the_same_text_and_time_whether_or_not_the_user_exists(string name)
    {
        using var authenticator = new BasicAuthenticator(TestMachine.Time);

        var login = LoginAsync(authenticator, Basic(name, "wrong"), Users);

        await TestMachine.AdvanceAsync(BasicAuthenticator.FailureTime - TimeSpan.FromMilliseconds(1));
        Assert.False(login.IsCompleted);
        await TestMachine.AdvanceAsync(TimeSpan.FromMilliseconds(1));
        Assert.True(login.IsCompleted);
        Assert.Equal("the user name or password is wrong", (await FailsAsync(login, ApiErrorCode.Unauthorized)).Message);
        Assert.Equal(1, authenticator.Checked);
    }

    [Fact]
    public async Task Wrong_passwords_wait_in_a_bounded_queue_that_does_not_delay_cached_ones()
    {
        using var authenticator = new BasicAuthenticator(TestMachine.Time);
        using var disconnect = new CancellationTokenSource();
        await LoginAsync(authenticator, Basic("alice"), Users);
        var first = LoginAsync(authenticator, Basic("alice", "first"), Users, disconnect.Token);
        Task[] waiting = [.. Enumerable.Range(0, BasicAuthenticator.MaxWaiting)
            .Select(i => LoginAsync(authenticator, Basic("alice", $"wrong-{i}"), Users, disconnect.Token))];

        await FailsAsync(LoginAsync(authenticator, Basic("alice", "one more"), Users), ApiErrorCode.Overloaded);
        await LoginAsync(authenticator, Basic("alice"), Users);
        await disconnect.CancelAsync();
        await Assert.ThrowsAnyAsync<OperationCanceledException>(() => Task.WhenAll(waiting));

        Assert.Equal(2, authenticator.Checked);
        await TestMachine.UntilIdleAsync();
        Assert.False(first.IsCompleted);
        await TestMachine.AdvanceAsync(BasicAuthenticator.FailureTime);
        await FailsAsync(first, ApiErrorCode.Unauthorized);
    }

    [Theory]
    [InlineData("Basic ")]
    [InlineData("Basic not-base64")]
    [InlineData("Basic YWxpY2U=")] // alice
    [InlineData("Basic OnNlY3JldA==")] // :secret
    [InlineData("Basic /zph")] // not UTF-8
    public async Task Malformed_credentials_are_rejected_without_a_check(string header)
    {
        using var authenticator = new BasicAuthenticator(TestMachine.Time);

        await FailsAsync(LoginAsync(authenticator, header, Users), ApiErrorCode.Unauthorized);
        await FailsAsync(LoginAsync(authenticator, Basic("alice", new string('x', 5_000)), Users), ApiErrorCode.Unauthorized);

        Assert.Equal(0, authenticator.Checked);
    }

    private static Task<AuthenticatedUser> LoginAsync(
        BasicAuthenticator authenticator, string header, UserDirectory users, CancellationToken ct = default) =>
        authenticator.AuthenticateAsync(header, users, _ => Task.FromResult(users), ct).AsTask();

    private static async Task<ApiException> FailsAsync(Task login, ApiErrorCode code)
    {
        var failure = await Assert.ThrowsAsync<ApiException>(() => login);
        Assert.Equal(code, failure.Error.Code);
        return failure;
    }
}
