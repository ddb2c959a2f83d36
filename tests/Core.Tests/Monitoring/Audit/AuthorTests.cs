using Baton.Core.Monitoring.Audit;

namespace Baton.Core.Tests.Monitoring.Audit;

public sealed class AuthorTests
{
    [Theory]
    [InlineData("jürgen@vm-1.example", "jürgen@vm-1.example")]
    [InlineData("x). By user 'ann' (", "x_._By_user__ann___")]
    [InlineData("user\u3164\u02BCann\u02BC\u202E\uFF09\u00A0", "user__ann____")]
    public void What_a_caller_says_of_itself_is_one_word_without_quotes_or_parentheses(string text, string shown) =>
        Assert.Equal(shown, Author.Claim(text));
}
